/**
 * What large witnesses cost a node in memory. A real node process settles four blocks with the
 * stand-in prover, which reads each witness file. The peak is compared with that for tiny files.
 */
import { Effect } from "effect"
import { readdirSync, statSync } from "node:fs"
import { join } from "node:path"
import { type Bar, type BenchOptions, type Measurements, median } from "../Report.ts"
import { withFile } from "../rig/LargeWitness.ts"
import { startRig } from "../rig/Rig.ts"

const blocks = 4
const tinyBytes = 1_000
const allowedMiB = 100

interface Cost {
  readonly peakMiB: number
  readonly cpuSeconds: number
  /** All that the node's data folder has afterwards. */
  readonly storedBytes: number
}

const bytesIn = (folder: string): number =>
  readdirSync(folder, { recursive: true, encoding: "utf8" })
    .reduce((sum, name) => sum + statSync(join(folder, name)).size, 0)

const settleWith = Effect.fnUntraced(function*(seed: number, size: number) {
  const rollup = { checkpointInterval: blocks, settling: { blocksPerUpdate: blocks, maxBlocks: blocks } }
  const rig = yield* startRig({ rollup })
  const node = (yield* rig.startNodes(1))[0]!
  yield* rig.addBlocks(blocks, (block) => withFile(`${seed}/${block}`, size))
  yield* rig.settled(blocks, "15 minutes")
  const cost: Cost = {
    peakMiB: yield* node.peakMiB,
    cpuSeconds: yield* node.cpuSeconds,
    storedBytes: bytesIn(node.data)
  }
  return cost
}, Effect.scoped)

/** @param megabytes the sizes of the witnesses. A run needs five times the largest as free disk space. */
export const measureWitnesses = Effect.fnUntraced(function*(
  { progress, runs, seed }: Pick<BenchOptions, "progress" | "runs" | "seed">,
  megabytes: ReadonlyArray<number> = [60, 600]
): Effect.fn.Return<Measurements> {
  const costOf = Effect.fnUntraced(function*(size: number) {
    progress(`${blocks} witnesses of ${size} bytes`)
    const costs = yield* Effect.replicateEffect(settleWith(seed, size), runs)
    const of = (figure: keyof Cost) => median(costs.map((cost) => cost[figure]))
    return { witnessBytes: size, peakMiB: of("peakMiB"), cpuSeconds: of("cpuSeconds"), storedBytes: of("storedBytes") }
  })
  const tiny = yield* costOf(tinyBytes)
  const large = yield* Effect.forEach(megabytes, (size) => costOf(size * 1e6))
  const bars = large.map(({ peakMiB, witnessBytes }): Bar => ({
    id: `peak-memory-added-by-witnesses-of-${witnessBytes / 1e6}-MB`,
    value: peakMiB - tiny.peakMiB,
    unit: "MiB",
    atMost: allowedMiB
  }))
  return { bars, details: { witnesses: [tiny, ...large] } }
})
