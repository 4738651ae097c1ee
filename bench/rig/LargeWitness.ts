/**
 * Blocks with witness files of any size, for the stand-in prover.
 */
import { Stream } from "effect"
import { createCipheriv, createHash } from "node:crypto"
import type { BlockContent } from "./SyntheticLedger.ts"

const chunkSize = 2 ** 20

/** Bytes that do not compress, and that follow from the seed. They are made as they are read. */
export const noise = (seed: string, size: number): Stream.Stream<Uint8Array> =>
  Stream.suspend(() => {
    const cipher = createCipheriv("aes-256-ctr", createHash("sha256").update(seed).digest(), Buffer.alloc(16))
    return Stream.map(
      Stream.range(0, Math.floor(size / chunkSize), 1),
      (index) => cipher.update(Buffer.alloc(Math.min(chunkSize, size - index * chunkSize)))
    )
  })

/** A block that the stand-in proves only after it has read a file of this size. */
export const withFile = (seed: string, size: number): BlockContent => ({
  data: { fileBytes: size },
  file: noise(seed, size)
})
