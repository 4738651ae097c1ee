/**
 * Proposes the lead of a new rollup's runs, and says what the length of its runs leads to. Times are in milliseconds.
 */
import { Array, Duration, Order } from "effect"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { leadTimeFor } from "../../domain/fees/MarketSizing.ts"
import { gasText } from "../../domain/Gas.ts"
import { holdInBacklog, leaderProofTimeFor, leadsFor } from "../../domain/source/LongRuns.ts"
import * as Sizing from "../../domain/source/Sizing.ts"
import { secondsText, spanText } from "../../domain/SpanText.ts"
import type { Fact } from "../config/Fact.ts"
import type { RollupTerms } from "../config/RollupTerms.ts"
import { sizesOf } from "../config/Workload.ts"

type Target = Pick<RollupTerms, "settleWithin">

const minute = 60_000

/** A short target may take so many times the gas, to be met although a leader is absent. */
const dearest = 1.5

const withEachLead = (led: Sizing.Workload): ReadonlyArray<Sizing.Workload> => {
  return leadsFor(led.speed.encodeTime).map((lead) => ({ ...led, lead, patience: lead * 2 / 3 }))
}

/**
 * The workload with the cheapest fixed lead that meets the target although a leader is absent.
 *
 * @param led whose lead follows the length of a run. It stays if no fixed lead meets the target at a fair price
 */
export const withBestLead = (led: Sizing.Workload, { settleWithin }: Target): Sizing.Workload => {
  const gasOf = (workload: Sizing.Workload): number => {
    const sizes = settleWithin && Sizing.deriveSizes(workload, Duration.toMillis(settleWithin))
    return sizes === undefined ? Infinity : Sizing.forecast(workload, sizes).gasADay
  }
  const [best = led] = Array.sortWith(withEachLead(led), gasOf, Order.Number)
  return gasOf(best) < dearest * gasOf(led) ? best : led
}

export interface LedRunFields {
  readonly market: object
  readonly parameters?: object
}

/** The fields that `configure` adds to the file of an open race. */
export const ledRunFields = (led: Sizing.Workload, target: Target): LedRunFields => {
  const workload = withBestLead(led, target)
  const sizes = target.settleWithin && Sizing.deriveSizes(workload, Duration.toMillis(target.settleWithin))
  if (sizes === undefined) return { market: { ledRuns: true } }
  const { lead = leadTimeFor(sizes.settling.blocksPerUpdate, sizes.blockTime), patience, speed } = workload
  const { gas } = Sizing.forecast(workload, sizes).batch
  const bound = leaderProofTimeFor(Sizing.provingTime(speed, gas), lead)
  const market = { ledRuns: true, leaderProofTime: `${Math.ceil(bound / 1_000)} seconds` }
  if (patience === undefined) return { market }
  // A prover is paid only for its own runs. Until it may vote, a rise in cost would stop settlement (FM-3).
  return { market: { ...market, patience: `${patience / minute} minutes` }, parameters: { minUpdates: 1 } }
}

/** @param busyRun the length of a run at twice the traffic */
const crowdFact = (hold: number, busyRun: number): Fact => {
  const why = `at twice the traffic: each holds a backlog for ${spanText(hold)}, ` +
    `and a run fills in ${spanText(busyRun)}`
  return ["  many in a row", hold <= busyRun ? "add no more" : `add ${spanText(hold - busyRun)} each`, why]
}

function* targetFacts(workload: Sizing.Workload, gasADay: number): Generator<Fact> {
  if (workload.lead === undefined) return
  const choices = withEachLead(workload).flatMap((each) => Sizing.leastGas(each) ?? [])
  const [least] = Array.sortWith(choices, (each) => each.gasADay, Order.Number)
  if (least === undefined) return
  const wait = spanText(minute * Math.ceil(least.wait / minute))
  const note = `a day for a new rollup with a \`settleWithin\` of ${wait}. A still longer one saves no more`
  yield least.gasADay < 0.99 * gasADay
    ? ["a longer target", gasText(least.gasADay), note]
    : ["a longer target", "saves no gas", "because runs can grow no further"]
}

export interface RunsReview {
  readonly facts: ReadonlyArray<Fact>
  readonly warnings: ReadonlyArray<string>
}

/** Undefined in an open race. */
export const reviewRuns = (terms: RollupTerms, workload: Sizing.Workload): RunsReview | undefined => {
  const { leadTime, updateBlocks } = rulesOf(terms.parameters)
  if (!leadTime) return undefined
  const { batch, gasADay } = Sizing.forecast(workload, sizesOf(terms))
  const busy = Sizing.forecast(workload, sizesOf(terms), Sizing.room)
  const run = updateBlocks * batch.time
  const planned = Sizing.provingTime(workload.speed, batch.gas)
  const plannedText = secondsText(planned)
  const bound = terms.market?.leaderProofTime && Duration.toMillis(terms.market.leaderProofTime)
  const facts: ReadonlyArray<Fact> = [
    crowdFact(holdInBacklog(1_000 * leadTime, workload.speed.encodeTime), updateBlocks * busy.batch.time),
    ["a prover is paid", `every ${spanText(3 * run)}`, `among 3 provers, and every ${spanText(10 * run)} among 10`],
    bound === undefined
      ? ["a leader may need", "any time", "so slow provers delay their runs, unless you set `market.leaderProofTime`"]
      : ["a leader may need", secondsText(bound), `for a batch's proof, which is planned to take ${plannedText}`],
    ...targetFacts(workload, gasADay)
  ]
  const seconds = Math.ceil(leaderProofTimeFor(planned, 1_000 * leadTime) / 1_000)
  const tooShort = `a batch's proof takes ${plannedText}, which is more than \`market.leaderProofTime\`, so only ` +
    `the fastest provers book runs: write "${seconds} seconds" ` +
    "there, run `lignum deploy`, and hand out the new join.json"
  return { facts, warnings: planned > (bound ?? Infinity) ? [tooShort] : [] }
}
