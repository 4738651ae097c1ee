/**
 * The setup of UltraHonk proofs: powers of a secret number as points of a curve. Proofs of all circuits use the same
 * setup.
 *
 * The canonical setup comes from a public ceremony of 176 people. Proofs can be forged only if all of them kept their
 * secrets. lignum brings its first points, which are enough for blocks of up to 2^15 gates.
 */
import { Effect, Schema } from "effect"
import { existsSync, realpathSync } from "node:fs"
import { open, readFile } from "node:fs/promises"
import path from "node:path"
import { fileURLToPath } from "node:url"
import { systemFault } from "../../platform/errors/SystemFault.ts"

/** Folder of the points that come with lignum. */
export const trustedSetup = fileURLToPath(new URL("../../../circuits/crs", import.meta.url))

/** Files of a setup: the points of both groups, and for a development setup the `bb` that verifies under it. */
export const setupFiles = {
  g1: "bn254_g1.dat",
  compressedG1: "bn254_g1_compressed.dat",
  g2: "bn254_g2.dat",
  program: "bb"
}

/** Bytes of a point of G1 in its file. */
export const pointLength = 64
export const compressedLength = 32

/** The second point of G1 in the canonical setup, which `bb` also holds. */
export const secondPoint = Buffer.from(
  "2d360628289ff943ff6bd1a87bbe4e62abe7fb61ba83effd266f22bdcf31e6f9" +
    "26b92a79e563c3f48252cce7feeca2f0f8d33dcb4ef7b0643bf07bd405700aaa",
  "hex"
)

/** A file of the setup is missing or incomplete. */
export class SetupUnusable
  extends Schema.TaggedError<SetupUnusable>()("SetupUnusable", { path: Schema.String, reason: Schema.String })
{
  override get message() {
    return `the setup of UltraHonk proofs cannot be used: ${this.path}: ${this.reason}`
  }
}

export interface Setup {
  readonly folder: string
  /** The name of its file with the points of G1. */
  readonly g1File: string
  /** Number of points of G1: the gates of the largest circuit. */
  readonly points: number
  /** Whether it is the canonical setup. Under any other one, its maker can forge proofs. */
  readonly isCanonical: boolean
  /** Puts this setup's point of G2 into a generated contract, in place of the canonical one. */
  readonly inContract: (source: string) => string
}

/** Splits bytes into 32-byte words, each in hexadecimal without 0x. */
const words = (bytes: Uint8Array): ReadonlyArray<string> =>
  Array.from({ length: bytes.length / 32 }, (_, i) => bytes.subarray(32 * i, 32 * (i + 1)).toHex())

/** Runs a read of a setup file, and fails with `SetupUnusable` for that file if the read throws. */
const reading = <A>(file: string, read: () => Promise<A>) =>
  Effect.tryPromise({
    try: read,
    catch: (error) => new SetupUnusable({ path: file, reason: systemFault(error)?.reason ?? String(error) })
  })

/**
 * Whether a folder is the setup that comes with lignum. It compares real paths, because pnpm reaches a package through
 * a link.
 */
export const isPackaged = (folder: string): boolean =>
  existsSync(folder) && realpathSync(folder) === realpathSync(trustedSetup)

/**
 * Reads a setup's size and whether it is the canonical one. It checks that both files of points exist, because `bb`
 * would download missing points.
 */
export const readSetup = Effect.fn("readSetup")(function*(folder: string): Effect.fn.Return<Setup, SetupUnusable> {
  // The package has only compressed points. In another folder, they may be an unchecked download.
  const isCompressed = isPackaged(folder) && !existsSync(path.join(folder, setupFiles.g1))
  const g1File = isCompressed ? setupFiles.compressedG1 : setupFiles.g1
  const g1 = path.join(folder, g1File)
  const g2 = path.join(folder, setupFiles.g2)
  const size = yield* reading(g1, async () => {
    const file = await open(g1)
    try {
      return (await file.stat()).size
    } finally {
      await file.close()
    }
  })
  const point = yield* reading(g2, () => readFile(g2))
  const canonicalFile = path.join(trustedSetup, setupFiles.g2)
  const canonical = yield* reading(canonicalFile, () => readFile(canonicalFile))
  if (point.length !== canonical.length)
    return yield* new SetupUnusable({ path: g2, reason: `it has ${point.length} bytes, not ${canonical.length}` })
  return {
    folder,
    g1File,
    points: Math.floor(size / (isCompressed ? compressedLength : pointLength)),
    isCanonical: point.equals(canonical),
    inContract: (source) => words(canonical).reduce((text, word, i) => text.replaceAll(word, words(point)[i]!), source)
  }
})
