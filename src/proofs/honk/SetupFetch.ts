/**
 * Downloads the canonical setup's points, which merges need, and checks them. Nothing is downloaded unless the operator
 * asks for it.
 *
 * The file has 32 bytes for each point: x, and in the highest bit whether y is odd.
 */
import { Effect, Schema } from "effect"
import { copyFile, open, readFile, rename, stat } from "node:fs/promises"
import path from "node:path"
import { type Curve, curves } from "snarkjs"
import { gzipFetch } from "../../platform/net/GzipFetch.ts"
import { compressedLength, pointLength, setupFiles, trustedSetup } from "./Setup.ts"
import { makeFolderSync, passToOwner } from "../../platform/files/Ownership.ts"

/** Where the points are published. */
export const publishedPoints = "https://crs.aztec-cdn.foundation/g1_compressed.dat"

/** Points that are unpacked and checked in one step. */
const chunk = 2 ** 14

/**
 * The points could not be downloaded, or are not those of the canonical setup. What was downloaded is kept if it can be
 * continued.
 */
export class SetupNotFetched
  extends Schema.TaggedError<SetupNotFetched>()("SetupNotFetched", { reason: Schema.String })
{
  override get message() {
    return `the setup was not downloaded: ${this.reason}`
  }
}

export interface FetchOptions {
  /** The folder to write to. */
  readonly directory: string
  /** Number of points. */
  readonly points: number
  /** Address of the compressed points. */
  readonly from: string
  /** Folder with the point of G2 that the points must belong to. Default: the canonical one. */
  readonly trusted?: string
  readonly onProgress: (stage: "downloading" | "checking", fraction: number) => void
}

/** Returns a file's size in bytes, or 0 if the file is missing or inaccessible. */
const sizeOf = (file: string) => stat(file).then(({ size }) => size, () => 0)

/** Downloads what is missing of the file. */
const download = async (
  file: string,
  length: number,
  { from, onProgress }: FetchOptions,
  signal: AbortSignal
): Promise<void> => {
  let written = await sizeOf(file)
  if (written >= length) return
  const headers = { "accept-encoding": "identity", "range": `bytes=${written}-${length - 1}` }
  const response = await gzipFetch(from, { headers, signal })
  if (response.body === null || !(response.status === 206 || (response.status === 200 && written === 0))) {
    throw new Error(`${from} answered with status ${response.status}`)
  }
  const target = await open(file, "a")
  passToOwner(file)
  try {
    for await (const bytes of response.body) {
      const wanted = bytes.subarray(0, length - written)
      await target.write(wanted)
      written += wanted.length
      onProgress("downloading", written / length)
      if (written === length) return
    }
  } finally {
    await target.close()
  }
  throw new Error(`the connection ended after ${written} of ${length} bytes: run the command again to continue`)
}

/** Reads the 32-byte big-endian field element at byte offset `at`. */
const fieldAt = (bytes: Uint8Array, at: number): bigint => BigInt(`0x${bytes.subarray(at, at + 32).toHex()}`)

/** Unpacks points to x and y, 32 bytes each. */
const unpack = async ({ q, tm }: Curve, compressed: Uint8Array): Promise<Buffer> => {
  const count = compressed.length / compressedLength
  const plain = Buffer.from(compressed)
  for (let i = 0; i < count; i++) plain[i * compressedLength]! &= 0x3f
  const [unpacked] = await tm.queueAction([
    { cmd: "ALLOCSET", var: 0, buff: plain },
    { cmd: "ALLOC", var: 1, len: count * pointLength },
    { cmd: "CALL", fnName: "g1m_batchCtoLEM", params: [{ var: 0 }, { val: count }, { var: 1 }] },
    { cmd: "CALL", fnName: "g1m_batchLEMtoU", params: [{ var: 1 }, { val: count }, { var: 1 }] },
    { cmd: "GET", out: 0, var: 1, len: count * pointLength }
  ])
  const points = Buffer.from(unpacked!)
  for (let i = 0; i < count; i++) {
    const isOdd = compressed[i * compressedLength]! >> 7
    const y = i * pointLength + 32
    if ((points[y + 31]! & 1) !== isOdd) points.write((q - fieldAt(points, y)).toString(16).padStart(64, "0"), y, "hex")
  }
  return points
}

/**
 * Checks that each point is the one before times the secret of the point in G2. The sum of all these equations, with
 * random coefficients, holds by accident in one of 2^128 cases.
 */
const areConsecutive = async (curve: Curve, points: Buffer, g2: Buffer): Promise<boolean> => {
  const { G1, G2, pairingEq, tm } = curve
  const count = points.length / pointLength
  const [affine] = await tm.queueAction([
    { cmd: "ALLOCSET", var: 0, buff: points },
    { cmd: "CALL", fnName: "g1m_batchUtoLEM", params: [{ var: 0 }, { val: count }, { var: 0 }] },
    { cmd: "GET", out: 0, var: 0, len: points.length }
  ])
  const scalars = new Uint8Array((count - 1) * 32)
  for (let i = 0; i < count - 1; i++) crypto.getRandomValues(scalars.subarray(i * 32, i * 32 + 16))
  const earlier = await G1.multiExpAffine(affine!.slice(0, -pointLength), scalars)
  const later = await G1.multiExpAffine(affine!.slice(pointLength), scalars)
  const secret = G2.fromObject([[fieldAt(g2, 0), fieldAt(g2, 32)], [fieldAt(g2, 64), fieldAt(g2, 96)], [1n, 0n]])
  return pairingEq(G1.neg(later), G2.one, earlier, secret)
}

/** Unpacks and checks the points, and writes them as `bb` reads them fastest. */
const check = async (
  compressed: string,
  { directory, onProgress, points, trusted = trustedSetup }: FetchOptions,
  signal: AbortSignal
): Promise<void> => {
  const g2 = await readFile(path.join(trusted, setupFiles.g2))
  const unfinished = path.join(directory, `${setupFiles.g1}.part`)
  const source = await open(compressed)
  const target = await open(unfinished, "w")
  const curve = await curves.getCurveFromName("bn128", { singleThread: true })
  try {
    // The first point is the generator, and each step begins with the last point of the one before.
    let last = Buffer.alloc(0)
    for (let from = 0; from < points; from += chunk) {
      signal.throwIfAborted()
      const count = Math.min(chunk, points - from)
      const { buffer } = await source.read(
        Buffer.alloc(count * compressedLength),
        0,
        count * compressedLength,
        from * compressedLength
      )
      const unpacked = await unpack(curve, buffer)
      const beginsRight = from > 0 || (fieldAt(unpacked, 0) === 1n && fieldAt(unpacked, 32) === 2n)
      if (!beginsRight || !(await areConsecutive(curve, Buffer.concat([last, unpacked]), g2))) {
        throw new Error(
          `the points are not those of the canonical setup: delete ${compressed}, and try another address`
        )
      }
      last = Buffer.from(unpacked.subarray(-pointLength))
      await target.write(unpacked)
      onProgress("checking", (from + count) / points)
    }
  } finally {
    await Promise.all([source.close(), target.close(), curve.terminate()])
  }
  await copyFile(path.join(trusted, setupFiles.g2), path.join(directory, setupFiles.g2))
  passToOwner(path.join(directory, setupFiles.g2))
  passToOwner(unfinished)
  await rename(unfinished, path.join(directory, setupFiles.g1))
}

/** Downloads and checks the points, unless the folder has them. An interrupted download continues. */
export const fetchSetup = Effect.fn("fetchSetup")((options: FetchOptions) =>
  Effect.tryPromise({
    try: async (signal) => {
      const { directory, points } = options
      if ((await sizeOf(path.join(directory, setupFiles.g1))) >= points * pointLength) return
      makeFolderSync(directory)
      const compressed = path.join(directory, setupFiles.compressedG1)
      await download(compressed, points * compressedLength, options, signal)
      await check(compressed, options, signal)
    },
    catch: (error) => new SetupNotFetched({ reason: error instanceof Error ? error.message : String(error) })
  })
)
