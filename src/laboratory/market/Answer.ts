/**
 * Runs the cases of a study, and answers a rollup's team: where the rollup is live, and what to change where it is not.
 */
import { Effect, Struct } from "effect"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { type L1Fork, registrationGas } from "../../domain/fees/ForkGas.ts"
import { type LiveLimit, liveUpTo, paysUpTo, usualMarket } from "../../domain/fees/Liveness.ts"
import type { SizingReview } from "../../rollup/config/SizingReview.ts"
import { sharingWarnings } from "../../rollup/deploy/MarketSummary.ts"
import { forecastRollup, type RollupForecast } from "../../rollup/forecast/Forecast.ts"
import type { Provers } from "../../rollup/forecast/Redundancy.ts"
import { adviceOn, allowedWait, type Change, hourlyFees, isLate, losesMoney, meanOf } from "./Advice.ts"
import type { Outcome, Sample } from "./Books.ts"
import { costAndRefund, gasSourceOf, livenessTermsOf, marketOf, racerCount, usualSize } from "./Market.ts"
import type { GasSource, Market, Setting } from "./Market.ts"
import { obstacleOf } from "./Obstacles.ts"
import type { Engine } from "./PureEngine.ts"
import type { Case, OwnSetting, Study } from "./Study.ts"

/** The rollup of a run, with the values that `deploy` derives. Those of the fund are 0 if it has none. */
export interface Values {
  readonly highestBaseFee: bigint
  readonly minPot: bigint
  readonly advance: bigint
  readonly reserve: bigint
  readonly floor: bigint
  readonly checkpointInterval: number
  readonly blocksPerUpdate: number
  /** The gas of the most expensive usual update, and the gas that the fund refunds for it. */
  readonly gas: { readonly cost: bigint; readonly refund: bigint }
}

export interface Verdict extends Omit<Outcome, "samples"> {
  readonly isLate: boolean
  readonly losesMoney: boolean
  /** A longer wait is late. */
  readonly allowedWait: number
  readonly values: Values
}

export interface CaseAnswer extends Verdict {
  readonly name: string
  readonly changes: ReadonlyArray<Change>
  /** The same case with those changes. */
  readonly changed: Verdict | null
}

/** Amounts are in wei, and times in seconds. */
export interface Answer extends Pick<Study, "notes" | "read" | "warnings"> {
  readonly system: string
  readonly seconds: number
  readonly seed: number
  readonly etherPrice: number
  /** The time and the cost of proving a block at the target, for the first provers. */
  readonly provingTime: number
  readonly provingCost: bigint
  readonly fork: L1Fork
  /** The gas of registering a checkpoint. */
  readonly checkpointGas: number
  readonly gasSource: GasSource
  readonly seesPending: boolean
  readonly hasRelay: boolean
  readonly tips?: NonNullable<Market["tips"]>
  /** What stalls the rollup at any base fee. */
  readonly obstacle: string | null
  /** With a source: what its sizes lead to, as `deploy` prints it. */
  readonly sizing?: Pick<SizingReview, "facts" | "warnings">
  /** Why the rule that divides the work would not work well, as `deploy` warns. */
  readonly sharingWarnings: ReadonlyArray<string>
  /** As `deploy` would print it at the mean base fee of the first case. */
  readonly forecast: Omit<RollupForecast, "sizing">
  /** With two L1 providers for each node, as in the runs, and with one. */
  readonly liveUpTo: LiveLimit
  readonly liveWithOneProvider: LiveLimit
  /** The base fee up to which provers earn more than they pay at the floor. */
  readonly paysUpTo: bigint
  readonly cases: ReadonlyArray<CaseAnswer>
}

/** Hears which run goes on, and the part of it that is done. */
export type OnProgress = (stage: string, done: number) => void

/** A case over time, before and after its changes. */
export interface Course {
  readonly samples: ReadonlyArray<Sample>
  readonly changed: ReadonlyArray<Sample> | undefined
}

export interface Findings {
  readonly answer: Answer
  /** One for each case. */
  readonly courses: ReadonlyArray<Course>
}

const valuesOf = (market: Market): Values => {
  const { advance, reserve, rollup: { checkpointInterval, parameters, price: { floor } } } = market
  const { minPot, refundMaxBaseFee: highestBaseFee } = rulesOf(parameters)
  const updates = { blocksPerUpdate: usualSize(market), gas: costAndRefund(market) }
  return { highestBaseFee, minPot, advance, reserve, floor, checkpointInterval, ...updates }
}

const verdictOn = (market: Market, outcome: Outcome): Verdict => ({
  ...Struct.omit(outcome, ["samples"]),
  isLate: isLate(market, outcome),
  losesMoney: losesMoney(outcome),
  allowedWait: allowedWait(market),
  values: valuesOf(market)
})

/** The forecast has one kind of prover, so the first group stands for all. */
export const proversOf = ({ groups }: Market): Provers => {
  const [{ flagPolicy, reservationPrice }] = groups
  const count = groups.reduce((sum, { accounts }) => sum + accounts.length, 0)
  return { count, costPerGas: flagPolicy(0)?.costPerGas ?? reservationPrice(0) }
}

const forecastFor = ({ draft }: OwnSetting, market: Market): Answer["forecast"] => {
  const { terms, workload } = market
  const gasPrice = usualMarket(meanOf(hourlyFees(market)), market.tips?.suggested)
  const account = draft.stated.l1 ?? {}
  const assumed = {
    gasPrice,
    gas: market.gas,
    fork: market.gas.fork,
    isForkAssumed: true,
    provers: proversOf(market)
  }
  const forecast = forecastRollup({
    ...assumed,
    terms,
    account,
    hasSource: workload !== undefined,
    workload,
    mindsGas: true
  })
  return Struct.omit(forecast, ["sizing"])
}

const runCase = Effect.fnUntraced(function*({ name, setting }: Case, engine: Engine, onProgress: OnProgress) {
  const judge = Effect.fnUntraced(function*(judged: Setting, stage: string) {
    const market = marketOf(judged)
    onProgress(stage, 0)
    const outcome = yield* engine(market, (done) => onProgress(stage, done))
    return { outcome, verdict: verdictOn(market, outcome) }
  })
  const { outcome, verdict } = yield* judge(setting, name)
  const { changes, setting: advised } = adviceOn(setting, outcome)
  const changed = changes.length === 0 ? undefined : yield* judge(advised, `${name}, with changes`)
  return {
    result: { name, ...verdict, changes, changed: changed?.verdict ?? null },
    course: { samples: outcome.samples, changed: changed?.outcome.samples }
  }
})

export const runStudy = Effect.fnUntraced(function*(
  { cases, notes, read, warnings }: Study,
  engine: Engine,
  onProgress: OnProgress
): Effect.fn.Return<Findings> {
  const { setting } = cases[0]!
  const market = marketOf(setting)
  const terms = livenessTermsOf(market)
  const racers = racerCount(market)
  const [{ costOf, speed }] = market.groups
  const provingCost = costOf(market.usualTime + market.mergeTime, 0)
  const obstacle = obstacleOf(market) ?? null
  const encodeTime = 1_000 * (market.encodeTime ?? 0)
  const limitWith = (confirmsEarnings: boolean): LiveLimit => {
    return { ...liveUpTo({ ...terms, confirmsEarnings }, racers), ...obstacle === null ? {} : { baseFee: 0n } }
  }
  const runs = yield* Effect.forEach(cases, (each) => runCase(each, engine, onProgress))
  const answer: Answer = {
    system: market.system.id,
    seconds: market.seconds,
    seed: market.seed,
    etherPrice: setting.scenario.etherPrice,
    provingTime: market.usualTime / speed,
    provingCost,
    checkpointGas: Number(registrationGas(market.gas.fork, rulesOf(market.rollup.parameters))),
    fork: market.gas.fork,
    gasSource: gasSourceOf(setting),
    seesPending: market.seesPending,
    hasRelay: market.hasRelay,
    ...market.tips && { tips: market.tips },
    obstacle,
    ...market.sizing && { sizing: Struct.pick(market.sizing, ["facts", "warnings"]) },
    sharingWarnings: sharingWarnings({ ...setting.terms, parameters: market.rollup.parameters }, encodeTime),
    forecast: forecastFor(setting, market),
    liveUpTo: limitWith(true),
    liveWithOneProvider: limitWith(false),
    paysUpTo: paysUpTo(terms, racers, provingCost),
    cases: runs.map(({ result }) => result),
    read,
    notes,
    warnings
  }
  return { answer, courses: runs.map(({ course }) => course) }
})
