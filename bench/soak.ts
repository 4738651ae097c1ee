/**
 * Three whole nodes through a day of faults in virtual time: a role fails every ten minutes, L1 refuses one request in 50, and every hour L1
 * takes blocks back. No block may be lost, no alarm raised, and a block must cost as much CPU in the evening as in the morning.
 */
import { Context, Duration, Effect, Exit, Layer, Logger, Random, Redacted, Stream } from "effect"
import { pad } from "viem"
import { privateKeyToAddress } from "viem/accounts"
import { explainDifference } from "../src/domain/contracts/Audit.ts"
import { toAddress } from "../src/domain/Hash.ts"
import { HintSigner, makeHintSigner } from "../src/prover/gossip/HintSignature.ts"
import { layerNetwork, MemoryNetwork } from "../src/laboratory/MemoryGossip.ts"
import { ProofGossip } from "../src/prover/gossip/ProofGossip.ts"
import { type L1, L1Unavailable } from "../src/chains/l1/L1.ts"
import { RewardAuditor } from "../src/prover/roles/auditor/RewardAuditor.ts"
import { roleNames } from "../src/prover/rpc/RoleTransport.ts"
import { ModelChain } from "../src/laboratory/ModelChain.ts"
import { ModelLedger } from "../src/laboratory/ModelLedger.ts"
import { makeOperator } from "../test/laboratory/simulation/EagerOperator.ts"
import { layer, type Operator } from "../src/laboratory/Simulation.ts"
import { runVirtual } from "../src/laboratory/VirtualTime.ts"
import { type Bench, type BenchOptions, cpuTime, type Measurements, median } from "./Report.ts"
import { yardstick } from "./Yardstick.ts"

export interface SoakOptions {
  readonly hours: number
  readonly blockTime: Duration.Duration
}

const domain = { chainId: 1n, stateUpdate: toAddress(pad("0x77", { size: 20 })) }
const keys = (["0x01", "0x02", "0x03"] as const).map((key) => pad(key, { size: 32 }))
const accounts = keys.map((key) => toAddress(privateKeyToAddress(key)))

/** One request in so many is refused. */
const refusedOneIn = 50

const refusal = new L1Unavailable({ operation: "any", reason: "too many requests" })
const flaky = <A, E>(ask: Effect.Effect<A, E>): Effect.Effect<A, E | L1Unavailable> =>
  Effect.flatMap(Random.nextIntBetween(1, refusedOneIn), (drawn): Effect.Effect<A, E | L1Unavailable> => drawn === 1 ? Effect.fail(refusal) : ask)

/** A provider that refuses some requests of every kind. */
const flakyProvider = (l1: L1["Service"]): L1["Service"] => ({
  ...l1,
  latest: flaky(l1.latest),
  block: (number) => flaky(l1.block(number)),
  events: (from, to) => flaky(l1.events(from, to)),
  factsAt: (block, question) => flaky(l1.factsAt!(block, question)),
  turn: flaky(l1.turn),
  gasMarket: flaky(l1.gasMarket),
  nextNonce: flaky(l1.nextNonce),
  dryRun: (call) => flaky(l1.dryRun(call)),
  dryRunSigned: (transaction) => flaky(l1.dryRunSigned(transaction)),
  knows: (hash) => flaky(l1.knows(hash)),
  send: (transaction) => flaky(l1.send(transaction)),
  receipt: (hash) => flaky(l1.receipt(hash))
})

const start = Effect.fnUntraced(function*(index: number, blockTime: Duration.Duration) {
  const { join } = yield* MemoryNetwork
  const name = `prover-${index + 1}`
  const operator = yield* makeOperator({
    name,
    account: accounts[index]!,
    provider: flakyProvider,
    // Two of them keep up with the chain, and none does alone.
    proofs: { blockTime: () => Duration.times(blockTime, 1.5), jitter: 0.3 },
    settling: { blocksPerUpdate: 8, headStart: "15 seconds" }
  })
  yield* operator.start.pipe(
    Effect.provideService(ProofGossip, yield* join(name)),
    Effect.provideService(HintSigner, makeHintSigner(domain, Redacted.make(keys[index]!)))
  )
  return operator
})

const auditOf = ({ roles }: Operator) =>
  Context.get(roles, RewardAuditor).changes().pipe(Stream.filter(({ compared }) => compared), Stream.runHead, Effect.flatMap(Effect.fromOption))

/** Plays it once, and answers what came of it. */
export const soak = async ({ blockTime, hours }: SoakOptions, seed: string, progress: BenchOptions["progress"]) => {
  const blocksAnHour = Math.round(Duration.toSeconds("1 hour") / Duration.toSeconds(blockTime))
  const world = Layer.merge(
    layer({
      seed,
      provers: accounts,
      ledger: { blockTime, checkpointInterval: 4, length: blocksAnHour * hours },
      chain: { gasPrice: 10_000_000n }
    }),
    layerNetwork()
  )
  const program = Effect.gen(function*() {
    const chain = yield* ModelChain
    const operators = yield* Effect.forEach(accounts, (_, index) => start(index, blockTime))
    const alarms = new Set<string>()
    for (const { alarms: { changes }, name } of operators) {
      yield* Effect.forkScoped(
        Stream.runForEach(changes, (on) => Effect.sync(() => on.forEach(({ cause, message }) => alarms.add(`${name}: ${cause._tag}: ${message}`))))
      )
    }
    /** CPU of all nodes for a block, in yardsticks, hour by hour. */
    const cpu: Array<number> = []
    for (let hour = 0; hour < hours; hour++) {
      const before = cpuTime()
      let measure = 0
      for (let part = 0; part < 6; part++) {
        yield* Effect.sleep("10 minutes")
        measure += yardstick()
        const [operator, role] = [yield* Random.nextIntBetween(1, operators.length), yield* Random.nextIntBetween(1, roleNames.length)]
        yield* operators[operator - 1]!.crash(roleNames[role - 1]!)
      }
      yield* chain.reorg(yield* Random.nextIntBetween(1, 3), () => false)
      const spent = cpuTime() - before - measure
      cpu.push(6 * spent / measure / blocksAnHour)
      progress(
        `hour ${hour + 1} of ${hours}: ${(spent / blocksAnHour).toFixed(1)} ms of CPU a block, ${cpu.at(-1)!.toFixed(2)} yardsticks, tip ${
          (yield* chain.head).state.tip.number
        }`
      )
    }
    // What is under way comes to its end.
    yield* Effect.sleep("1 hour")
    const { state: { tip } } = yield* chain.head
    const blocks = yield* chain.blocks
    const updates = blocks.flatMap(({ events }) => events.filter((event) => event._tag === "StateUpdated"))
    const audits = yield* Effect.forEach(operators, auditOf)
    const status = yield* Effect.forEach(operators, ({ supervisor }) => Effect.flatMap(Effect.flatMap(supervisor, Effect.fromOption), ({ status }) => status))
    return {
      blocks: (yield* (yield* ModelLedger).rollup).blocks.length - 1,
      settled: tip.number,
      updates: updates.length,
      brokenUpdates: updates.filter(({ from }, i) => i > 0 && from.hash !== updates[i - 1]!.to.hash).length,
      failedTransactions: blocks.flatMap(({ transactions }) => transactions.flatMap(({ error }) => error ?? [])),
      differences: audits.flatMap(({ differences }) => differences.map(explainDifference)),
      restarts: status.flat().reduce((sum, { restarts }) => sum + restarts, 0),
      alarms: [...alarms],
      cpu
    }
  })
  const exit = await runVirtual(Effect.scoped(program).pipe(Effect.provide(world), Effect.provide(Logger.layer([]))), { seed })
  if (Exit.isFailure(exit)) throw new Error(String(exit.cause))
  return exit.value
}

const day: SoakOptions = { hours: 24, blockTime: Duration.seconds(30) }

export const bench: Bench = {
  runs: 1,
  measure: async ({ progress, runs, seed }): Promise<Measurements> => {
    const days: Array<Awaited<ReturnType<typeof soak>>> = []
    for (let run = 0; run < runs; run++) days.push(await soak(day, `${seed}/${run}`, progress))
    const quarter = day.hours / 4
    const most = (of: (one: (typeof days)[number]) => number) => Math.max(...days.map(of))
    return {
      bars: [
        { id: "blocks that were not settled", value: most(({ blocks, settled }) => blocks - settled), unit: "blocks", atMost: 8 },
        { id: "updates that do not continue the one before", value: most(({ brokenUpdates }) => brokenUpdates), unit: "updates", atMost: 0 },
        { id: "differences that auditors found", value: most(({ differences }) => differences.length), unit: "differences", atMost: 0 },
        { id: "alarms without a cause", value: most(({ alarms }) => alarms.length), unit: "alarms", atMost: 0 },
        {
          id: "CPU a block, last quarter over second",
          value: median(days.map(({ cpu }) => median(cpu.slice(-quarter)) / median(cpu.slice(quarter, 2 * quarter)))),
          unit: "x",
          atMost: 1.1
        }
      ],
      details: { days }
    }
  }
}
