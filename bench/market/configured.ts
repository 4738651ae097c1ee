/**
 * A chain like Base with the values that `lignum configure` writes: whether its batches settle when proving becomes
 * dearer.
 */
import { Duration, Effect, Schema } from "effect"
import { ProverPrice } from "../../src/domain/Amount.ts"
import { usualReserveDays } from "../../src/domain/fees/CostRise.ts"
import { usualMarket } from "../../src/domain/fees/Liveness.ts"
import { assumedSpeed, deriveSizes, forecast, type ProofSpeed } from "../../src/domain/source/Sizing.ts"
import type { Traffic } from "../../src/domain/source/Traffic.ts"
import type { Outcome } from "../../src/laboratory/market/Books.ts"
import { hour, inWei, provers, run, type Trial, trial, withRelay } from "../../src/laboratory/market/Experiments.ts"
import { type Group, type Market, marketOf, type Setting } from "../../src/laboratory/market/Market.ts"
import { nodeEngine } from "../../src/laboratory/market/NodeEngine.ts"
import { pureEngine } from "../../src/laboratory/market/PureEngine.ts"
import { withDefaults } from "../../src/rollup/config/Defaults.ts"
import { withExpectedRules } from "../../src/rollup/config/MarketTerms.ts"
import { RollupTerms } from "../../src/rollup/config/RollupTerms.ts"
import { sizesJson } from "../../src/rollup/config/SizingReview.ts"
import { workloadOf } from "../../src/rollup/config/Workload.ts"
import { proposeRise, withRise } from "../../src/rollup/forecast/Reserve.ts"
import { ledRunFields } from "../../src/rollup/forecast/Runs.ts"
import { proposeIdle, withIdle } from "../../src/rollup/forecast/VoteTime.ts"
import { priceForWorkers } from "../../src/rollup/forecast/WorkerPrice.ts"
import type { Bar } from "../Report.ts"
import { type Part, withoutBar } from "./Part.ts"

export interface Chain {
  readonly traffic: Traffic
  /** The most batches in an update. */
  readonly maxBlocks: number
  /** Default: an hour. */
  readonly settleWithin?: string
  /** Whether the lead follows the length of a run, as in a file without `market.patience` and `market.leaderProofTime`. */
  readonly hasShortRuns?: boolean
}

export const likeBase: Chain = { traffic: { blockTime: 2_000, gas: [45e6] }, maxBlocks: 64 }

/** The chain of `docs/rollup/costs.md`, and the limit of its proof system. */
export const sampleChain: Chain = { traffic: { blockTime: 2_000, gas: [15e6] }, maxBlocks: 128 }
export const sampleSpeed: Partial<ProofSpeed> = { maxBlockGas: 95e6 }

const termsOf = (json: object): RollupTerms => withDefaults(2, Schema.decodeUnknownSync(RollupTerms)(json), { ...json, source: {} })

/** The team has answered with the scenario's cost of a worker. Each of three provers has the printed workers. */
export const configured = (usual: Setting, ledRuns: boolean, speed: Partial<ProofSpeed> = {}, chain: Chain = likeBase): Setting => {
  const { hasShortRuns, maxBlocks, settleWithin = "1 hour" } = chain
  const traffic = { ...chain.traffic, carryOverflow: !hasShortRuns }
  const system = { id: "sp1", merges: true, maxBlocks }
  const { etherPrice, l1: { fork }, provers: [{ costPerHour }] } = usual.scenario
  const anySizes = { blockGas: 2, blockTime: "1 second", checkpointInterval: 1 }
  const market = { highestBaseFee: "100 gwei", verifierGas: { update: 280_000 } }
  const draft = termsOf({ market: { ...market, ledRuns }, settleWithin, ...anySizes })
  const target = Duration.toMillis(draft.settleWithin!)
  const led = ledRuns && !hasShortRuns ? ledRunFields(workloadOf(draft, traffic, system, speed), target) : undefined
  const json = { ...led, market: { ...market, ...ledRuns && { ledRuns }, ...led?.market }, settleWithin }
  const unsized = termsOf({ ...json, ...anySizes })
  const workload = workloadOf(unsized, traffic, system, speed, fork)
  const sizes = deriveSizes(workloadOf(unsized, traffic, system, speed), target)!
  const sized = termsOf({ ...json, ...sizesJson(sizes) })
  const floor = priceForWorkers(BigInt(Math.round(1e18 * costPerHour / etherPrice)), assumedSpeed, sizes.blockGas, sized.parameters.shares)
  const priced = { ...sized, price: { ...sized.price, floor: ProverPrice.make(floor) } }
  const plan = { account: {}, hasSource: true, workload, fork, gasPrice: usualMarket(inWei(1)), mindsGas: true }
  const expected = withExpectedRules(priced, system, fork)
  const rise = proposeRise({ ...plan, terms: expected }, usualReserveDays)
  const group = provers(usual, 3, { workers: Math.ceil(forecast(workload, sizes).workers / (ledRuns ? 2 : 3)) })
  return withRelay({
    ...usual,
    system,
    terms: withIdle(withRise(priced, rise), proposeIdle(expected.parameters, speed.encodeTime)),
    hasSource: true,
    source: { traffic, speed },
    scenario: { ...usual.scenario, provers: [group] }
  })
}

/** They have saved their cost, as the guide says. Others make second proofs at a loss, which takes nearly all profit at this price. */
export const thrifty = { flags: true, skipsLosses: true }

/** Proving becomes five times as costly after six hours. That is nearly the most that the ceiling covers. */
export const afterRise = (setting: Setting, hours: number, change: Partial<Trial> = {}): Setting =>
  trial(setting, {
    hours,
    baseFee: 1,
    provers: [provers(setting, 3, thrifty)],
    demand: { spread: 0.3 },
    shocks: [{ at: "6 hours", provingCost: 5 }],
    ...change
  })

const riseRows = (id: string, { longestWait, provers: [first] }: Outcome): ReadonlyArray<Bar> => [
  { id: `${id}: longest wait`, value: longestWait / 60, unit: "min", atMost: 120 },
  { id: `${id}: an honest prover's profit a day`, value: Number(first!.profitPerDay) / 1e18, unit: "ETH", atLeast: 0 }
]

/** The minutes from a rise in cost until a header's price pays for a block's own proof. */
export const foundAfter = ({ groups, rollup, seconds }: Market, { samples }: Outcome, risenAt: number): number => {
  const cost = Number(groups[0].reservationPrice(seconds)) / Number(rollup.price.floor)
  const found = samples.find(({ price, second }) => second > risenAt && price * rollup.parameters.shares.leaf / 10_000 >= cost)
  return ((found?.second ?? Infinity) - risenAt) / 60
}

const foundRow = (id: string, market: Market, outcome: Outcome, risenAtHour: number): Bar => {
  return { id: `${id}: in the headers after`, value: foundAfter(market, outcome, risenAtHour * hour), unit: "min", atMost: 120 }
}

const withOldCost = (group: Group): Group => ({
  ...group,
  costOf: (work) => group.costOf(work, 0),
  reservationPrice: () => group.reservationPrice(0),
  flagPolicy: () => group.flagPolicy(0)
})

/** A known limit, so it has no bars. The small prover's cost stays, and its updates restart the idle clock. */
const besideSmallProver = Effect.fnUntraced(function*(setting: Setting): Effect.fn.Return<ReadonlyArray<Bar>> {
  const id = "cost x5, led runs, beside a small prover"
  const small = provers(setting, 1, { ...thrifty, name: "small", workers: 2 })
  const market = marketOf(afterRise(setting, 24, { provers: [provers(setting, 3, thrifty), small] }))
  const outcome = yield* pureEngine({ ...market, groups: [market.groups[0], withOldCost(market.groups[1]!)] })
  return [foundRow(id, market, outcome, 6), ...riseRows(id, outcome)].map(withoutBar)
})

export const costRise: Part = Effect.fnUntraced(function*(usual) {
  const rows: Array<Bar> = []
  for (const [rule, ledRuns] of [["open race", false], ["led runs", true]] as const) {
    const setting = configured(usual, ledRuns)
    const refusing = provers(setting, 2, { ...thrifty, name: "refusing", unblocksAtLoss: false })
    const withOne = afterRise(setting, 24, { provers: [provers(setting, 1, thrifty), refusing] })
    const market = marketOf(afterRise(setting, 24))
    const outcome = yield* pureEngine(market)
    rows.push(
      withoutBar(foundRow(`cost x5, ${rule}`, market, outcome, 6)),
      ...riseRows(`cost x5, ${rule}`, outcome),
      ...riseRows(`cost x5, ${rule}, only one takes losses`, yield* run(withOne)).map(withoutBar)
    )
  }
  return [...rows, ...yield* besideSmallProver(configured(usual, true))]
})

/** Whole nodes are slow, so the rise comes early, and the run ends six hours after it. */
export const costRiseAmongNodes: Part = (usual) => {
  const id = "cost x5, led runs, whole nodes"
  const market = marketOf(afterRise(configured(usual, true), 8, { shocks: [{ at: "2 hours", provingCost: 5 }] }))
  return Effect.map(nodeEngine(market), (outcome) => [foundRow(id, market, outcome, 2), ...riseRows(id, outcome)])
}
