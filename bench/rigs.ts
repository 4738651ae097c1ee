/**
 * Six provers keep up with Ethereum: each is a quarter as fast as the machine of a trace, and a block comes
 * every 12 s.
 *
 * Real: the node processes, their gossip, the contracts and anvil. Replayed: each block's gas, proving time and
 * proof size. The proofs are STAND-INS that prove nothing. Redundancy turns are off, because they prove twice
 * on purpose.
 *
 * One factor shortens all times of the trace, and the nodes' configurable times that a run reaches. The nodes'
 * own work, and the times in `notScaled`, stay as they are, so they weigh more than in real time. With
 * `--uplink`, four nodes are behind NAT, and the same factor makes all lines faster and their delays shorter.
 *
 * The stand-ins have the sizes of Ethereum's proofs. Their times are fitted to 499 blocks from
 * eth-act/zkevm-benchmark-runs, as proven by reth on eight RTX 5090. `--trace FILE` replays recorded times instead. The
 * factor is 10. On a busy machine, pass `--factor 5`.
 */
import { Clock, Effect, References } from "effect"
import { whyNoInternet } from "../test/support/internet/needs.ts"
import { quantile } from "./BlockStream.ts"
import { BadInput, type Bench, type BenchOptions, type Measurements, median, wholeNumber } from "./Report.ts"
import { type Rig, startRig } from "./rig/Rig.ts"
import type { RigNode } from "./rig/RigNode.ts"
import { linesOf, startBehindLines } from "./rigs/Homes.ts"
import { centralLags, wastedPart } from "./rigs/Score.ts"
import { fittedTrace, readTrace, type TracedBlock } from "./rigs/Trace.ts"

const rigs = 6
/** A rig takes so many times as long as the trace's machine. */
const slowness = 4
/** In milliseconds. */
const blockTime = 12_000
const blocksPerUpdate = 16

const notScaled = [
  "the planner's tick (1 s) and its pause between plans (0.25 s)",
  "the pace (2 s), repetition (10 s) and lifetime (30 s) of hints",
  "the least time before a peer is overdue (15 s)",
  "the settler's tick (1 s), the pauses between fetches, and all timeouts"
]

const rounded = (value: number): number => Number(value.toPrecision(4))

const startRigs = Effect.fnUntraced(function*(trace: ReadonlyArray<TracedBlock>, factor: number, uplink?: number) {
  const scaled = (millis: number) => `${Math.max(Math.round(millis / factor), 1)} millis`
  const rig = yield* startRig({
    prover: { proofBytes: Math.max(...trace.map(({ proofBytes }) => proofBytes)) },
    rollup: {
      blockTime: scaled(blockTime),
      checkpointInterval: blocksPerUpdate,
      settling: { blocksPerUpdate, maxBlocks: blocksPerUpdate }
    }
  })
  const config = {
    l1: { pollInterval: scaled(2_000) },
    work: { grace: scaled(2_000) },
    settling: { headStart: scaled(3_000), patience: scaled(120_000), replaceAfter: scaled(60_000), redundancy: false }
  }
  const nodes = uplink === undefined
    ? yield* rig.startNodes(rigs, { config })
    : yield* startBehindLines(rig, linesOf(rigs, uplink), factor, config)
  yield* rig.acquainted
  return { rig, nodes }
})

/** Makes the blocks at their times. Returns when each one was begun, and its work. */
const replay = Effect.fnUntraced(function*(rig: Rig, trace: ReadonlyArray<TracedBlock>, factor: number) {
  const start = yield* Clock.currentTimeMillis
  return yield* Effect.forEach(
    trace,
    Effect.fnUntraced(function*({ gas, proofBytes, provingMillis }, i) {
      const arrivesAt = start + i * blockTime / factor
      const work = slowness * provingMillis / factor
      yield* Effect.sleep(Math.max(arrivesAt - (yield* Clock.currentTimeMillis), 0))
      yield* rig.addBlock({ gas: BigInt(gas), data: { seconds: work / 1_000, proofBytes } })
      return { arrivesAt, work }
    })
  )
})

/** When a node first had each block's proof, verified and stored, by the block's number. */
const provenAt = (nodes: ReadonlyArray<RigNode>): ReadonlyMap<number, number> => {
  const times = new Map<number, number>()
  for (const { code, facts, time } of nodes.flatMap(({ log }) => log)) {
    const block = Number(/^the proof of (?:block|batch) (\d+)$/.exec(String(facts?.["subject"]))?.[1])
    if (code === "ProofMade" && block > 0) times.set(block, Math.min(times.get(block) ?? Infinity, Date.parse(time)))
  }
  return times
}

const runOnce = Effect.fnUntraced(function*(trace: ReadonlyArray<TracedBlock>, factor: number, uplink?: number) {
  const { nodes, rig } = yield* startRigs(trace, factor, uplink)
  const cpu = Effect.map(Effect.forEach(nodes, (node) => node.cpuSeconds), (all) => all.reduce((sum, one) => sum + one))
  const cpuBefore = yield* cpu
  const jobs = yield* replay(rig, trace, factor)
  const central = centralLags(jobs, rigs)
  const patience = 60_000 + 10 * Math.max(...central)
  yield* rig.until("all blocks are proven", Effect.sync(() => provenAt(nodes).size === trace.length), patience)
  const waste = wastedPart(yield* rig.requests, yield* Clock.currentTimeMillis)
  // The last blocks have no checkpoint yet.
  yield* rig.settled(trace.length - trace.length % blocksPerUpdate)

  const proven = provenAt(nodes)
  const lags = jobs.map(({ arrivesAt }, i) => proven.get(i + 1)! - arrivesAt)
  const inTraceSeconds = (all: ReadonlyArray<number>, part: number) => rounded(quantile(all, part) * factor / 1_000)
  const summary = (all: ReadonlyArray<number>) => ({ median: inTraceSeconds(all, 0.5), p99: inTraceSeconds(all, 0.99) })
  const peers = (yield* Effect.forEach(nodes, (node) => node.gossip)).flatMap(({ peers }) => peers)
  const uploaded = yield* Effect.all(nodes.flatMap(({ host }) => host ? [host.uploaded] : []))
  return {
    wastePercent: rounded(100 * waste),
    lagRatio: rounded(quantile(lags, 0.99) / quantile(central, 0.99)),
    lagSeconds: { nodes: summary(lags), centralQueue: summary(central) },
    settledBlocks: yield* rig.tip,
    nodeCpuMillisPerBlock: rounded(1_000 * ((yield* cpu) - cpuBefore) / rigs / trace.length),
    peakMiB: Math.max(...yield* Effect.forEach(nodes, (node) => node.peakMiB)),
    ...(uplink && { uploadedMBPerBlock: uploaded.map((bytes) => rounded(bytes / 1e6 / trace.length)) }),
    lowestPeerScore: rounded(Math.min(...peers.map(({ score }) => score)))
  }
}, Effect.scoped)

const measure = async ({ flags, progress, runs, seed }: BenchOptions): Promise<Measurements> => {
  const { blocks, client, trace: file } = flags
  const factor = wholeNumber("factor", flags["factor"], 10, 1)
  const uplink = flags["uplink"] === undefined ? undefined : wholeNumber("uplink", flags["uplink"], 0, 1)
  const obstacle = uplink && whyNoInternet()
  if (obstacle) throw new BadInput(obstacle)
  const whole = file === undefined ? fittedTrace(seed) : await readTrace(file, client)
  const trace = whole.slice(0, wholeNumber("blocks", blocks, whole.length, 1))
  const results = []
  for (let run = 1; run <= runs; run++) {
    progress(
      `run ${run} of ${runs}: ${trace.length} blocks in ${Math.round(trace.length * blockTime / factor / 1_000)} s`
    )
    results.push(
      await Effect.runPromise(
        Effect.provideService(runOnce(trace, factor, uplink), References.MinimumLogLevel, "Error")
      )
    )
  }
  const work = trace.reduce((sum, { provingMillis }) => sum + slowness * provingMillis, 0)
  return {
    bars: [
      { id: "wasted proving", value: median(results.map((one) => one.wastePercent)), unit: "%", atMost: 5 },
      {
        id: "p99 lag / central first-come queue",
        value: median(results.map((one) => one.lagRatio)),
        unit: "x",
        atMost: 1.25
      }
    ],
    details: {
      trace: file ?? "a fitted distribution",
      proofs: "stand-ins with replayed sizes and times",
      blocks: trace.length,
      load: rounded(work / (rigs * trace.length * blockTime)),
      factor,
      ...(uplink && { lines: linesOf(rigs, uplink) }),
      notScaled,
      results
    }
  }
}

export const bench: Bench = {
  runs: 1,
  flags: {
    trace: "a CSV file with the columns block, gas_used, proving_ms and proof_bytes (default: a fitted distribution)",
    client: "the rows to use, by the beginning of the column client (default: reth)",
    factor: "divide all times by this (default: 10)",
    uplink: "put four nodes behind NAT, with uplinks of so many Mbit/s (default: all on loopback)",
    blocks: "replay only so many blocks"
  },
  measure
}
