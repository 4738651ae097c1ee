/**
 * Whether spreading workers over hosts costs latency: eight hosts with one worker each, against one host with eight.
 * Whole nodes prove, merge and settle in virtual time. SQLite with the heartbeats of a cluster stands in for Postgres.
 */
import { Clock, Context, Duration, Effect, Exit, Layer, Logger, Stream } from "effect"
import { defaultParameters } from "../src/domain/contracts/ProtocolParameters.ts"
import { ModelChain } from "../src/laboratory/ModelChain.ts"
import * as Simulation from "../src/laboratory/Simulation.ts"
import { runVirtual } from "../src/laboratory/VirtualTime.ts"
import { RoleFibers } from "../src/platform/process/RoleFibers.ts"
import { LeaseTerms } from "../src/prover/jobs/Jobs.ts"
import { ProvingHost, ProvingWorker } from "../src/prover/jobs/ProvingWorker.ts"
import { openTables } from "../src/prover/node/EmbeddedStore.ts"
import { Purchases } from "../src/prover/store/Purchases.ts"
import { Workers } from "./cluster/Workers.ts"
import { type Bench, median } from "./Report.ts"

const workers = 8
const blocks = 48

/** In seconds. Each proof takes up to a fifth longer, by chance. */
const times = { block: 60, merge: 12, forL1: 40 }

/** Seconds between blocks. At half load, the workers prove and merge during half of their time. */
export const loads = { "half-load": 20, backlog: 0.1 }

const terms = { heartbeat: 3_000, expiry: 15_000, isShared: true }

const optionsOf = (seed: string, name: string, capacity: number): Simulation.OperatorOptions => ({
  name,
  account: Simulation.simulatedAccount(1),
  programs: new Workers(capacity).around,
  settling: { redundancy: false, blocksPerUpdate: 8 },
  proofs: {
    seed,
    capacity,
    jitter: 0.2,
    system: "ultrahonk",
    blockTime: () => Duration.seconds(times.block),
    mergeTime: Duration.seconds(times.merge),
    submissionTime: Duration.seconds(times.forL1)
  }
})

const addHost = Effect.fnUntraced(function*({ ports }: Simulation.Operator, options: Simulation.OperatorOptions) {
  const own = Context.merge(ports, yield* Simulation.proofsOf(options)).pipe(
    Context.add(Layer.CurrentMemoMap, Layer.makeMemoMapUnsafe()),
    Context.add(Purchases, undefined),
    Context.add(ProvingHost, { name: options.name, sizes: ["small", "big"], cores: 2, memory: 1_000_000 })
  )
  const tables = yield* Effect.provideContext(openTables, own)
  yield* Effect.provideContext(
    Layer.build(Layer.provide(ProvingWorker.layer, RoleFibers.layer)),
    Context.merge(own, tables)
  )
})

const settle = Effect.fnUntraced(function*(seed: string, hosts: number, blockTime: number) {
  const operator = yield* Simulation.makeOperator(optionsOf(seed, "host-1", workers / hosts))
  for (let host = 2; host <= hosts; host++) yield* addHost(operator, optionsOf(seed, `host-${host}`, workers / hosts))
  yield* operator.start
  const chain = yield* ModelChain
  const latencies: Array<number> = []
  const hear = Effect.gen(function*() {
    const now = (yield* Clock.currentTimeMillis) / 1_000
    const { tip } = (yield* chain.head).state
    while (latencies.length < tip.number) latencies.push(now - (latencies.length + 1) * blockTime)
    return tip.number < blocks
  })
  yield* Effect.timeout(Stream.runForEachWhile(chain.changes, () => hear), "6 hours")
  return latencies.reduce((sum, latency) => sum + latency) / blocks
})

/** The mean time from a block to its settlement, in seconds. */
export const latencyOf = async (seed: string, hosts: number, blockTime: number): Promise<number> => {
  const ledger = {
    hashing: "keccak256",
    blockTime: Duration.seconds(blockTime),
    checkpointInterval: 8,
    length: blocks
  } as const
  const program = Effect.scoped(settle(seed, hosts, blockTime)).pipe(
    Effect.provide([
      Simulation.layer({
        seed,
        parameters: defaultParameters,
        ledger,
        funds: 10n ** 24n,
        chain: { proofSystems: ["ultrahonk"] }
      }),
      Logger.layer([])
    ]),
    Effect.provideService(LeaseTerms, { sqlite: terms, postgres: terms })
  )
  const exit = await runVirtual(program, { seed })
  return Exit.isSuccess(exit) ? exit.value : Effect.runPromise(exit)
}

export const bench: Bench = {
  runs: 3,
  measure: async ({ progress, runs, seed }) => {
    const seconds: Record<string, Array<Record<"spread" | "single", number>>> = {}
    for (const [load, blockTime] of Object.entries(loads)) {
      seconds[load] = []
      for (let run = seed; run < seed + runs; run++) {
        const single = Math.round(await latencyOf(String(run), 1, blockTime))
        const spread = Math.round(await latencyOf(String(run), workers, blockTime))
        seconds[load].push({ single, spread })
        progress(`${load}, seed ${run}: ${spread} s on ${workers} hosts, and ${single} s on one`)
      }
    }
    const bars = Object.entries(seconds).map(([id, pairs]) => {
      return {
        id,
        value: median(pairs.map(({ single, spread }) => spread / single)),
        unit: "times one host's latency",
        atMost: 1.1
      }
    })
    return { bars, details: { seconds } }
  }
}
