/**
 * Three nodes settle 48 blocks in updates of 16, with large STAND-IN proofs and with small ones.
 */
import { Effect } from "effect"
import { type Bar, type BenchOptions, type Measurements, median } from "../Report.ts"
import { startRig } from "../rig/Rig.ts"
import type { RigNode } from "../rig/RigNode.ts"

const blocks = 48
const perUpdate = 16
const smallBytes = 256

const sum = (values: ReadonlyArray<number>): number => values.reduce((total, value) => total + value, 0)

const cpuOf = (nodes: ReadonlyArray<RigNode>) => Effect.map(Effect.forEach(nodes, (node) => node.cpuSeconds), sum)

const settle = Effect.fnUntraced(function*(database: "sqlite" | "postgres", proofBytes: number) {
  const rig = yield* startRig({
    prover: { proofBytes, seconds: { prove: 0.5 } },
    rollup: { checkpointInterval: perUpdate, settling: { blocksPerUpdate: perUpdate, maxBlocks: perUpdate } }
  })
  // The runs on SQLite compare CPU times, and a redundancy turn would add proofs to only one of them.
  const nodes = yield* rig.startNodes(3, { database, config: { settling: { redundancy: database === "postgres" } } })
  yield* rig.acquainted
  const before = yield* cpuOf(nodes)
  yield* rig.addBlocks(blocks)
  yield* rig.settled(blocks)
  return {
    cpuPerProof: ((yield* cpuOf(nodes)) - before) / nodes.length / blocks,
    peakMiB: Math.max(...yield* Effect.forEach(nodes, (node) => node.peakMiB)),
    pointsLost: sum(yield* Effect.forEach(nodes, (node) => Effect.map(node.gossip, ({ pointsLost }) => pointsLost!))),
    fullUpdates: (yield* rig.updates).filter(({ from, to }) => to - from === perUpdate).length
  }
}, Effect.scoped)

type Run = Effect.Success<ReturnType<typeof settle>>

const barsOf = (database: string, runs: ReadonlyArray<Run>): ReadonlyArray<Bar> => {
  const of = (figure: keyof Run) => median(runs.map((run) => run[figure]))
  return [
    {
      id: `updates of ${perUpdate} blocks, ${database}`,
      value: of("fullUpdates"),
      unit: "updates",
      atLeast: blocks / perUpdate
    },
    { id: `points that honest peers lose, ${database}`, value: of("pointsLost"), unit: "points", atMost: 0 },
    { id: `peak memory of a node, ${database}`, value: of("peakMiB"), unit: "MiB", atMost: 500 }
  ]
}

export const measureSettling = Effect.fnUntraced(function*(
  { runs }: BenchOptions,
  proofBytes: number
): Effect.fn.Return<Measurements> {
  const small = yield* Effect.replicateEffect(settle("sqlite", smallBytes), runs)
  const sqlite = yield* Effect.replicateEffect(settle("sqlite", proofBytes), runs)
  const postgres = yield* Effect.replicateEffect(settle("postgres", proofBytes), runs)
  const cpu = (all: ReadonlyArray<Run>) => median(all.map(({ cpuPerProof }) => cpuPerProof))
  const id = `a node's CPU for a large proof, over that for ${smallBytes} bytes`
  return {
    bars: [...barsOf("SQLite", sqlite), ...barsOf("Postgres", postgres), {
      id,
      value: cpu(sqlite) / cpu(small),
      unit: "times",
      atMost: 3
    }],
    details: { cpuSecondsPerProof: { small: cpu(small), sqlite: cpu(sqlite), postgres: cpu(postgres) } }
  }
})
