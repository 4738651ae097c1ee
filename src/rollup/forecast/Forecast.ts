/**
 * The one forecast of a rollup, which `configure`, `deploy`, `terms` and `simulate` all print: its batches, its wait,
 * what a day costs, and whether the daily limits allow that. Pure.
 */
import { Duration } from "effect"
import { ProverPrice } from "../../domain/Amount.ts"
import { hasFund, rulesOf } from "../../domain/contracts/MarketRules.ts"
import { ether } from "../../domain/Ether.ts"
import { callGasOf } from "../../domain/fees/CallGas.ts"
import { type CostTerms, type DailyCost, dailyCost, type DailyLoad } from "../../domain/fees/DailyCost.ts"
import { type L1Fork, newestFork } from "../../domain/fees/ForkGas.ts"
import { atPaceOf, maxHonestDayCost, type Pace } from "../../domain/fees/HonestDay.ts"
import type { ReceiptGas } from "../../domain/fees/ReceiptGas.ts"
import type { GasMarket } from "../../domain/outbox/GasPolicy.ts"
import { overdueAfter } from "../../domain/source/Pause.ts"
import { type ProofSpeed, forecast, type Workload } from "../../domain/source/Sizing.ts"
import type { GasSchedule } from "../../domain/source/Surcharge.ts"
import type { TermChange } from "../../domain/source/Terms.ts"
import { day } from "../../domain/SpanText.ts"
import type { Fact } from "../config/Fact.ts"
import { patienceOf } from "../config/MarketTerms.ts"
import type { RollupFile } from "../config/RollupFile.ts"
import type { RollupTerms } from "../config/RollupTerms.ts"
import { reviewSizes, type SizingReview } from "../config/SizingReview.ts"
import { sizesOf, speedFact, wishesOf } from "../config/Workload.ts"
import { checkpointTermsOf } from "../config/Vintage.ts"
import { costFacts } from "./CostFacts.ts"
import { limitFacts, limitsOn, limitWarnings } from "./DailyLimits.ts"
import { forecastRedundancy, type Provers } from "./Redundancy.ts"
import { reviewRuns } from "./Runs.ts"
import { absenceFacts } from "./Sharing.ts"
import { reviewWorstCase } from "./WorstFacts.ts"

/** The input of a forecast: a rollup's terms, its traffic and L1's gas price. */
export interface Plan {
  /** The terms, with complete market rules. */
  readonly terms: RollupTerms
  readonly account: Pick<RollupFile["l1"], "dailyBudget" | "dailyPayments">
  readonly hasSource: boolean
  readonly schedule?: GasSchedule | undefined
  /** The sizes of the deployment, if the terms have changed. */
  readonly first?: Pace
  /** Undefined unless the traffic of a source is known. The forecast then counts half-full blocks. */
  readonly workload: Workload | undefined
  /** The gas of calls, if there is no `workload`. Default: that of Groth16. */
  readonly gas?: ReceiptGas
  readonly provers?: Provers
  readonly gasPrice: GasMarket
  /** Default: the newest fork, as an assumption. */
  readonly fork?: L1Fork
  readonly isForkAssumed?: boolean
  /** Whether to warn of sizes that waste gas. */
  readonly mindsGas: boolean
  /** The figures of the workload's speed that are not assumed. With them, the forecast says where the speed is from. */
  readonly speed?: Partial<ProofSpeed>
}

export interface RollupForecast {
  readonly cost: DailyCost
  readonly sizing: SizingReview | undefined
  /** The part of all updates that get a redundant proof, from 0 to 1. */
  readonly redundantShare: number
  readonly facts: ReadonlyArray<Fact>
  /**
   * Warnings of the daily limits that the cost exceeds, of led runs, and of batches that exceed the witness cap or the
   * proving timeouts. Warnings about the sizes are in `sizing`.
   */
  readonly warnings: ReadonlyArray<string>
}

/** Applies a change from `terms.json` to a plan. The contracts keep their rules. */
export const changedBy = (plan: Plan, change: TermChange | undefined): Plan => {
  if (change === undefined) return plan
  const { blockGas, blockTime, ceiling, floor, schedule } = change
  const bound = ceiling !== undefined && { ceiling: ProverPrice.make(ceiling) }
  const price = { ...plan.terms.price, floor: ProverPrice.make(floor), ...bound }
  return { first: plan.terms, ...plan, schedule, terms: { ...plan.terms, blockGas, blockTime, price } }
}

/** Estimates the blocks, checkpoints, updates and prover gas of one day. */
export const loadOf = (plan: Plan): DailyLoad => {
  const { terms, workload } = plan
  const usual = workload && forecast(workload, sizesOf(terms))
  const { gas, time } = usual?.batch ?? { gas: terms.blockGas / 2, time: Duration.toMillis(terms.blockTime) }
  const blocks = day / time
  const { blockTime, checkpointInterval, settling: { blocksPerUpdate } } = terms
  // A chain that is slower than planned gets early checkpoints, and small updates (CP-6).
  const inTime = Math.floor(overdueAfter({ blockTime, blocksPerUpdate, checkpointInterval }) / time) + 1
  const checkpoints = blocks / Math.min(inTime, checkpointInterval)
  const full = usual?.updatesADay ?? blocks / blocksPerUpdate
  const small = Math.min(checkpoints, day / patienceOf(terms))
  const updates = inTime < blocksPerUpdate ? Math.max(small, full) : full
  return { blocks, checkpoints, updates, proverGas: blocks * gas }
}

/** Extracts the price floor, market rules, checkpoint interval and L1 fork, from which a day's cost follows. */
export const costTermsOf = ({ fork = newestFork, terms }: Plan): CostTerms => {
  const { checkpointInterval, parameters, price } = terms
  const { signers, ...vintage } = checkpointTermsOf(terms)
  return { price: price.floor, rules: { ...rulesOf(parameters), ...vintage }, checkpointInterval, fork, signers }
}

/** Estimates what one day costs the rollup at a base fee. */
export const costOf = (plan: Plan, baseFee: bigint = plan.gasPrice.baseFee): DailyCost => {
  return dailyCost(loadOf(plan), costTermsOf(plan), { ...plan.gasPrice, baseFee })
}

/** Yields the row with the default `l1.dailyPayments`, unless the file sets it. */
function* defaultLimitFacts(plan: Plan): Generator<Fact> {
  const { account, first, hasSource, terms } = plan
  if (account.dailyPayments !== undefined) return
  const limit = maxHonestDayCost(atPaceOf({ ...terms, ...terms.price, hasSource }, loadOf(plan).blocks), first)
  yield ["l1.dailyPayments", ether(limit), "by default: no honest day costs more"]
}

/** Forecasts a rollup's daily cost, settlement latency and redundancy, with the rows and warnings to print. */
export const forecastRollup = (plan: Plan): RollupForecast => {
  const { account, gasPrice, hasSource, mindsGas, terms, workload } = plan
  const sizing = workload && reviewSizes(workload, sizesOf(terms), wishesOf(terms, mindsGas))
  const cost = costOf(plan)
  const inSpike = hasFund(terms.parameters) ? costOf(plan, rulesOf(terms.parameters).refundMaxBaseFee) : undefined
  const limits = limitsOn({ ...account, ...terms.price })
  const assumed = {
    costTerms: costTermsOf(plan),
    ceiling: terms.price.ceiling,
    gasPrice,
    load: loadOf(plan),
    isMeasured: sizing !== undefined
  }
  const costs = costFacts({ ...assumed, cost, hasSource, inSpike, isForkAssumed: plan.isForkAssumed ?? true })
  const { first: { blockGas: firstBlockGas } = terms, schedule } = plan
  const worst = workload && reviewWorstCase(workload, { blockGas: terms.blockGas, firstBlockGas, schedule })
  const redundancy = forecastRedundancy({
    parameters: terms.parameters,
    load: assumed.load,
    cost,
    gas: workload?.gas ?? plan.gas ?? callGasOf("groth16"),
    gasPrice,
    work: workload && sizing && { workload, usual: sizing.usual },
    provers: plan.provers
  })
  const pace = [...sizing?.facts ?? [], ...redundancy.facts, ...absenceFacts(terms.parameters, sizing?.usual.wait)]
  const runs = workload && reviewRuns(terms, workload)
  return {
    cost,
    sizing,
    redundantShare: redundancy.share,
    facts: [
      ...pace,
      ...sizing && plan.speed ? [speedFact(plan.speed)] : [],
      ...runs?.facts ?? [],
      ...worst?.facts ?? [],
      ...costs,
      ...limitFacts(limits, cost, inSpike),
      ...defaultLimitFacts(plan)
    ],
    warnings: [...limitWarnings(limits, cost), ...runs?.warnings ?? [], ...worst?.warnings ?? []]
  }
}
