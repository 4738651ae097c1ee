/**
 * Proposes the lead of a new rollup's runs, and says what the length of its runs leads to. Times are in milliseconds.
 */
import { Array, Duration, Order } from "effect"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { leadTimeFor, patienceWithin } from "../../domain/fees/MarketSizing.ts"
import { gasText } from "../../domain/Gas.ts"
import { absenceFor, holdInBacklog, leaderProofTimeFor, leadsFor, longestProof } from "../../domain/source/LongRuns.ts"
import * as Sizing from "../../domain/source/Sizing.ts"
import { day, minute, minutesText, secondsText, spanText, toWholeMinutes } from "../../domain/SpanText.ts"
import type { Fact } from "../config/Fact.ts"
import { leadName } from "../config/MarketTerms.ts"
import type { RollupTerms } from "../config/RollupTerms.ts"
import { sizesOf, workloadOf } from "../config/Workload.ts"
import { keptTime } from "./Sharing.ts"

/** The factor by which a fixed lead may raise the gas, so that a short target is met although a leader is absent. */
const maxGasFactor = 1.5

/** Returns a copy of a workload for each candidate lead time, with the patience that fits that lead. */
const withEachLead = (led: Sizing.Workload): ReadonlyArray<Sizing.Workload> => {
  return leadsFor(led.speed.encodeTime).map((lead) => ({ ...led, lead, patience: patienceWithin(lead) }))
}

/**
 * Returns the workload with the cheapest fixed lead that meets the target although a leader is absent.
 *
 * @param led whose lead follows the length of a run. It stays if no fixed lead meets the target at a fair price
 */
export const withBestLead = (
  led: Sizing.Workload,
  target: number,
  stated: Partial<Sizing.Sizes> = {}
): Sizing.Workload => {
  const gasOf = (workload: Sizing.Workload): number => Sizing.cheapest(workload, target, stated)?.gasADay ?? Infinity
  const [best = led] = Array.sortWith(withEachLead(led), gasOf, Order.Number)
  return gasOf(best) < maxGasFactor * gasOf(led) ? best : led
}

interface Runs extends Sizing.Forecast, Pick<Sizing.Workload, "patience"> {
  readonly lead: number
}

/** Returns the runs that a new rollup gets for a latency target. Undefined if no sizes meet the target. */
const runsFor = (led: Sizing.Workload, target: number): Runs | undefined => {
  const workload = withBestLead(led, target)
  const sizes = Sizing.deriveSizes(workload, target)
  if (sizes === undefined) return undefined
  const lead = leadTimeFor(sizes.settling.blocksPerUpdate, sizes.blockTime)
  return { lead, ...workload, ...Sizing.forecast(workload, sizes) }
}

/** Proposes the `leaderProofTime` of led runs. The market rules must be complete. */
export const proposeLeaderProofTime = (terms: RollupTerms, workload: Sizing.Workload): number => {
  const { speed } = workload
  const planned = Sizing.provingTime(speed, Sizing.forecast(workload, sizesOf(terms)).batch.gas)
  return leaderProofTimeFor(planned, 1_000 * rulesOf(terms.parameters).leadTime!, speed.encodeTime)
}

/**
 * Returns the row on the delay that consecutive absent leaders add.
 *
 * @param busyRun the length of a run at twice the traffic
 */
const crowdFact = (hold: number, busyRun: number): Fact => {
  const why = `at twice the traffic: each holds a backlog for ${spanText(hold)}, ` +
    `and a run fills in ${spanText(busyRun)}`
  return ["  many in a row", hold <= busyRun ? "add no more" : `add ${spanText(hold - busyRun)} each`, why]
}

/**
 * Yields the row with the lowest daily gas that a longer latency target allows. Yields none unless the lead is fixed.
 */
function* targetFacts(workload: Sizing.Workload, gasADay: number): Generator<Fact> {
  if (workload.lead === undefined) return
  const choices = withEachLead(workload).flatMap((each) => Sizing.cheapest(each, day) ?? [])
  const [least] = Array.sortWith(choices, (each) => each.gasADay, Order.Number)
  if (least === undefined) return
  const wait = spanText(toWholeMinutes(least.wait))
  const note = `a day for a new rollup with a \`settleWithin\` of ${wait}. A still longer one saves no more`
  yield least.gasADay < 0.99 * gasADay
    ? ["a longer target", gasText(least.gasADay), note]
    : ["a longer target", "saves no gas", "because runs can grow no further"]
}

const longestSearched = 120 * minute

/** The next longer target, up to two hours, for which a new rollup gets runs that allow for an absent leader. */
export const targetWithAbsence = (led: Sizing.Workload, from: number): number | undefined => {
  for (let target = toWholeMinutes(from); target <= longestSearched; target += minute) {
    const runs = runsFor(led, target)
    if (runs !== undefined && runs.wait + absenceFor(runs.lead) <= target) return target
  }
  return undefined
}

/**
 * Warns if an absent leader makes its run miss the latency target.
 * `SizingReview.ts` judges the latency without an absent leader, and that with a fixed lead, because sizes fix those.
 */
function* absenceWarnings(terms: RollupTerms, workload: Sizing.Workload, wait: number): Generator<string> {
  const target = Duration.toMillis(terms.settleWithin ?? Duration.infinity)
  const absent = wait + keptTime(terms.parameters)
  if (absent <= target || wait > target || workload.lead !== undefined) return
  // A new rollup gets the sizes for the newest fork's gas, even if its L1 still has the fork before.
  const { gas } = workloadOf(terms, workload.traffic, workload.system, workload.speed)
  const longer = targetWithAbsence({ ...workload, gas }, target) ??
    (target > longestSearched && absent <= day ? absent : undefined)
  const anew = longer === undefined ? "`market.ledRuns` to false" : `\`settleWithin\` to "${minutesText(longer)}"`
  yield `if a leader is absent, its run settles after up to ${spanText(absent)}, which is longer than ` +
    `\`settleWithin\`. For a new rollup, set ${anew}. ` +
    `For a deployed one, raise \`settleWithin\` to "${minutesText(absent)}"`
}

/**
 * Warns if a batch's proof is too slow for the lead time, or for `market.leaderProofTime`.
 *
 * @param planned the time of a batch's proof
 */
function* paceWarnings({ market, parameters }: RollupTerms, planned: number, encodeTime: number): Generator<string> {
  const lead = 1_000 * rulesOf(parameters).leadTime!
  const takes = `a batch's proof takes ${secondsText(planned)}`
  if (planned > longestProof(lead, encodeTime)) {
    yield `${takes}, so a leader cannot finish the final proof in time, and loses its run: ` +
      `make the proof faster, or raise ${leadName(market)} to ${spanText(toWholeMinutes(planned + encodeTime))}`
  } else if (planned > Duration.toMillis(market?.leaderProofTime ?? Duration.infinity)) {
    const seconds = Math.ceil(leaderProofTimeFor(planned, lead, encodeTime) / 1_000)
    yield `${takes}, which is more than \`market.leaderProofTime\`, so only the fastest provers book runs: ` +
      `write "${seconds} seconds" there, and run \`lignum deploy\`. Provers that have the link follow by themselves`
  }
}

export interface RunsReview {
  readonly facts: ReadonlyArray<Fact>
  readonly warnings: ReadonlyArray<string>
}

/** Returns the forecast's rows and warnings about led runs. Undefined in an open race. */
export const reviewRuns = (terms: RollupTerms, workload: Sizing.Workload): RunsReview | undefined => {
  const { leadTime, updateBlocks } = rulesOf(terms.parameters)
  if (!leadTime) return undefined
  const { batch, gasADay, wait } = Sizing.forecast(workload, sizesOf(terms))
  const busy = Sizing.forecast(workload, sizesOf(terms), Sizing.room)
  const run = updateBlocks * batch.time
  const planned = Sizing.provingTime(workload.speed, batch.gas)
  const plannedText = secondsText(planned)
  const bound = terms.market?.leaderProofTime && Duration.toMillis(terms.market.leaderProofTime)
  const facts: ReadonlyArray<Fact> = [
    crowdFact(holdInBacklog(rulesOf(terms.parameters), workload.speed.encodeTime), updateBlocks * busy.batch.time),
    ["a prover is paid", `every ${spanText(3 * run)}`, `among 3 provers, and every ${spanText(10 * run)} among 10`],
    bound === undefined
      ? ["a leader may need", "any time", "so slow provers delay their runs, unless you set `market.leaderProofTime`"]
      : ["a leader may need", secondsText(bound), `for a batch's proof, which is planned to take ${plannedText}`],
    ...targetFacts(workload, gasADay)
  ]
  const pace = paceWarnings(terms, planned, workload.speed.encodeTime)
  return { facts, warnings: [...absenceWarnings(terms, workload, wait), ...pace] }
}
