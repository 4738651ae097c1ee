/**
 * Proposes the `signalIdle` of a rollup with led runs, and says how long provers then need to raise the price.
 * Times are in milliseconds.
 */
import { Duration } from "effect"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import type { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { longestHold } from "../../domain/settling/RaiseHold.ts"
import { fitsTakeover, takeoverTime } from "../../domain/settling/Takeover.ts"
import { assumedSpeed } from "../../domain/source/Sizing.ts"
import { day, minutesText, spanText, toWholeMinutes } from "../../domain/SpanText.ts"
import type { Fact } from "../config/Fact.ts"
import type { Risk } from "../config/Incentives.ts"
import { leadName, withChangedRules } from "../config/MarketTerms.ts"
import type { RollupTerms } from "../config/RollupTerms.ts"

/** The number of price raises that reach the default ceiling with the default step. Each takes an epoch. */
const raises = 3

/** Returns the milliseconds that three price raises take, at one per voting period. */
const votingTime = ({ signalEpoch }: ProtocolParameters): number => 1_000 * raises * signalEpoch

/**
 * Returns the maximum `signalIdle`. With a longer one, honest provers end their hold before they have voted for the
 * whole rise.
 */
const longestIdle = (parameters: ProtocolParameters): number => {
  return 1_000 * Number(longestHold(parameters)) - votingTime(parameters)
}

/** Returns the `idleFallback` whose `longestIdle` lets rivals settle a held run. A file can state at most a day. */
export const fallbackForVotes = (parameters: ProtocolParameters, encodeTime: number): number => {
  const idle = Math.min(toWholeMinutes(takeoverTime(parameters, encodeTime)), day)
  return (idle + votingTime(parameters)) * parameters.idleFallback / Number(longestHold(parameters))
}

/**
 * Proposes `signalIdle`, in whole minutes. Undefined in the open race, where no prover can hold a run.
 *
 * @param encodeTime of the final proof
 */
export const proposeIdle = (
  parameters: ProtocolParameters,
  encodeTime: number = assumedSpeed.encodeTime
): Duration.Duration | undefined => {
  const { leadTime, signalIdle } = rulesOf(parameters)
  if (!leadTime) return undefined
  const wanted = Math.min(takeoverTime(parameters, encodeTime), longestIdle(parameters))
  return Duration.millis(toWholeMinutes(Math.max(wanted, 1_000 * signalIdle)))
}

/**
 * Warns if votes count before rivals can settle a withheld run. The cause is a stated `signalIdle`, or too long a lead.
 */
export function* idleWarnings(
  { market, parameters }: Pick<RollupTerms, "market" | "parameters">,
  encodeTime: number = assumedSpeed.encodeTime
): Generator<string> {
  const { leadTime, signalIdle } = rulesOf(parameters)
  const needed = toWholeMinutes(takeoverTime(parameters, encodeTime))
  if (!leadTime || needed <= 1_000 * signalIdle) return
  const cure = needed <= longestIdle(parameters)
    ? `Before you deploy, write \`market.signalIdle\` "${minutesText(needed)}" into rollup.json. It is permanent`
    : `A \`market.signalIdle\` of that length would also stop honest votes, so lower ${leadName(market)}, ` +
      "or make the final proof faster"
  yield `price votes count after ${spanText(1_000 * signalIdle)}, but rivals may need ${spanText(needed)} to settle ` +
    `a run that its leader holds back. So an operator with two bonds can vote the price up. ${cure}`
}

/**
 * Returns the longest safe lead time, as a number of whole minutes. It must be longer than the rules' `updateInterval`,
 * so there may be none.
 */
const longestLead = (terms: RollupTerms, encodeTime: number): number | undefined => {
  const { signalIdle, updateInterval } = rulesOf(terms.parameters)
  for (let minutes = Math.floor(signalIdle / 60); 60 * minutes > updateInterval; minutes--) {
    const { parameters } = withChangedRules(terms, { leadTime: 60 * minutes })
    if (fitsTakeover(parameters, encodeTime)) return minutes
  }
  return undefined
}

/**
 * Yields the risk that a leader can vote the price up by withholding its run.
 * An upgrade can introduce led runs, lengthen their lead time, or bring a slower proof, but keeps `signalIdle`.
 */
export function* heldRunRisks(
  terms: RollupTerms,
  encodeTime: number = assumedSpeed.encodeTime
): Generator<Omit<Risk, "values"> & { readonly isCurable: boolean }> {
  const { leadTime, signalIdle } = rulesOf(terms.parameters)
  if (!leadTime || signalIdle === 0 || fitsTakeover(terms.parameters, encodeTime)) return
  const minutes = longestLead(terms, encodeTime)
  const cure = minutes === undefined
    ? "No lead time prevents that, so only the price ceiling protects you: see docs/rollup/terms.md"
    : `Write \`market.leadTime\` "${minutes} minutes" into rollup.json, and run \`lignum propose upgrade\``
  const problem =
    `price votes count after ${spanText(1_000 * signalIdle)}, which may be before rivals can settle a run ` +
    "that its leader holds back. So an operator with two bonds can vote the price up"
  yield { subject: "the lead time", problem, cure: `${cure}.`, isCurable: minutes !== undefined }
}

/**
 * The longest time from a rise in cost until headers have the price ceiling. The idle clock starts only with the
 * first checkpoint that provers leave unsettled.
 *
 * @param delays the provers' `flagging.flagAfter`, and `source.signalDelay`
 */
export const discoveryTime = (terms: RollupTerms, delays: Duration.Duration): number => {
  const { blockTime, checkpointInterval, parameters } = terms
  const untilFlags = checkpointInterval * Duration.toMillis(blockTime) + 1_000 * rulesOf(parameters).signalIdle
  return toWholeMinutes(untilFlags + votingTime(parameters) + Duration.toMillis(delays))
}

/** Yields the forecast's rows on when price votes count, and how long they take to raise the price to its ceiling. */
export function* voteFacts(terms: RollupTerms, delays: Duration.Duration): Generator<Fact> {
  const { leadTime, signalIdle } = rulesOf(terms.parameters)
  const why = leadTime ? ", so that rivals can first settle a held run" : ""
  yield [
    "votes count after",
    spanText(1_000 * signalIdle),
    `without an update${why}. \`market.signalIdle\` is permanent`
  ]
  const time = spanText(discoveryTime(terms, delays))
  yield 1_000 * signalIdle <= longestIdle(terms.parameters)
    ? ["a rise in cost", `up to ${time}`, "until votes bring the price to its ceiling, if all provers vote"]
    : [
      "a rise in cost",
      "needs the team",
      "because provers may settle before their votes count: see docs/rollup/terms.md"
    ]
}
