/**
 * A setup for development: made in seconds, and without any security, because its secret is public.
 *
 * Merges need two million points of the canonical setup, a download of 46 MB. Here the secret is 2, so each point is
 * twice the one before. Anyone can forge proofs under this setup. Barretenberg verifies under the canonical setup only,
 * so a changed copy of it verifies here.
 */
import { Effect } from "effect"
import { createHash } from "node:crypto"
import { chmod, mkdir, open, readFile, rename, rm, writeFile } from "node:fs/promises"
import path from "node:path"
import { curves } from "snarkjs"
import { buildFolder } from "../../platform/process/Folders.ts"
import { onceOnMachine } from "../../platform/process/MachineLock.ts"
import { bbMissing, findBbBinary } from "./BbBinary.ts"
import { pointLength, secondPoint, setupFiles, trustedSetup } from "./Setup.ts"

const secret = 2n

/** Points that are made in one step. */
const chunk = 8_192

/** Bytes of a point as the curve computes with it. The files have affine points. */
const jacobianSize = 96
const affineSize = pointLength

/** Encodes a number as 32 big-endian bytes. */
const word = (value: bigint): Buffer => Buffer.from(value.toString(16).padStart(64, "0"), "hex")

/** Writes the points 1, 2, 4, 8, … times the generator of G1, and twice the generator of G2. */
const writePoints = async (folder: string, count: number): Promise<void> => {
  const { G1, G2, terminate, tm } = await curves.getCurveFromName("bn128", { singleThread: true })
  const file = await open(path.join(folder, setupFiles.g1), "w")
  try {
    let first = G1.one
    for (let made = 0; made < count; made += chunk) {
      const [points, next] = await tm.queueAction([
        { cmd: "ALLOC", var: 0, len: chunk * jacobianSize },
        { cmd: "SET", var: 0, buff: first },
        ...Array.from(
          { length: chunk - 1 },
          (_, i) =>
            ({
              cmd: "CALL",
              fnName: "g1m_double",
              params: [{ var: 0, offset: i * jacobianSize }, { var: 0, offset: (i + 1) * jacobianSize }]
            }) as const
        ),
        { cmd: "ALLOC", var: 1, len: jacobianSize },
        { cmd: "CALL", fnName: "g1m_double", params: [{ var: 0, offset: (chunk - 1) * jacobianSize }, { var: 1 }] },
        { cmd: "ALLOC", var: 2, len: chunk * affineSize },
        { cmd: "CALL", fnName: "g1m_batchToAffine", params: [{ var: 0 }, { val: chunk }, { var: 2 }] },
        { cmd: "CALL", fnName: "g1m_batchLEMtoU", params: [{ var: 2 }, { val: chunk }, { var: 2 }] },
        { cmd: "GET", out: 0, var: 2, len: chunk * affineSize },
        { cmd: "GET", out: 1, var: 1, len: jacobianSize }
      ])
      await file.write(points!.subarray(0, Math.min(chunk, count - made) * affineSize))
      first = next!
    }
    const [x, y] = G2.toObject(G2.toAffine(G2.timesScalar(G2.one, secret)))
    await writeFile(path.join(folder, setupFiles.g2), Buffer.concat([...x, ...y].map(word)))
  } finally {
    await file.close()
    await terminate()
  }
}

/**
 * Writes a copy of `bb` that verifies under another setup: it holds the second point of G1, the point of G2 and its
 * hash.
 */
const writeProgram = async (folder: string): Promise<void> => {
  const original = await findBbBinary()
  if (original === null) throw new Error(bbMissing)
  const constantsOf = async (setup: string) => {
    const g1 = setup === trustedSetup
      ? secondPoint
      : (await readFile(path.join(setup, setupFiles.g1))).subarray(affineSize, 2 * affineSize)
    const g2 = await readFile(path.join(setup, setupFiles.g2))
    return [g1, g2, createHash("sha256").update(g2).digest()]
  }
  const program = await readFile(original)
  const canonical = await constantsOf(trustedSetup)
  const development = await constantsOf(folder)
  for (const [i, constant] of canonical.entries()) {
    let at = program.indexOf(constant)
    if (at < 0) throw new Error("this version of bb holds the canonical setup in another form")
    for (; at >= 0; at = program.indexOf(constant, at + 1)) program.set(development[i]!, at)
  }
  await writeFile(path.join(folder, setupFiles.program), program)
  await chmod(path.join(folder, setupFiles.program), 0o755)
}

/** Folder of development setups. */
const setupsDirectory = path.join(buildFolder, "development-setup")

/**
 * Makes a development setup in the build folder, or finds it there. Nothing that is proven under it is true.
 *
 * @param count the number of points, at least the number of gates of the largest circuit
 * @returns its folder
 */
export const developmentSetup = Effect.fn("developmentSetup")(function*(count: number) {
  const folder = path.join(setupsDirectory, String(count))
  yield* onceOnMachine(
    folder,
    "setup",
    Effect.promise(async () => {
      const unfinished = `${folder}.${process.pid}`
      await rm(unfinished, { recursive: true, force: true })
      await mkdir(unfinished, { recursive: true })
      await writePoints(unfinished, count)
      await writeProgram(unfinished)
      await rename(unfinished, folder)
    })
  )
  return folder
})
