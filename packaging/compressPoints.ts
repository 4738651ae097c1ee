import { compressedLength, pointLength } from "../src/proofs/honk/Setup.ts"

/** Halves points of G1 as `bb` reads them: x alone, whose top bit says whether y is odd. */
export const compressPoints = (points: Uint8Array): Uint8Array => {
  const compressed = new Uint8Array(points.length / pointLength * compressedLength)
  for (let from = 0, to = 0; from < points.length; from += pointLength, to += compressedLength) {
    compressed.set(points.subarray(from, from + compressedLength), to)
    compressed[to]! |= (points[from + pointLength - 1]! & 1) << 7
  }
  return compressed
}
