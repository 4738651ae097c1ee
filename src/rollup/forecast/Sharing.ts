/**
 * Says how provers share a rollup's work, and what each way costs. `docs/reference/measurements.md` has the
 * simulations.
 */
import { Duration } from "effect"
import { max } from "effect/BigInt"
import { batchUnit, countText } from "../../domain/BatchWords.ts"
import { deputyTimeOf } from "../../domain/contracts/Lead.ts"
import { type MarketRules, rulesOf } from "../../domain/contracts/MarketRules.ts"
import { defaultParameters, type ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { exactEther } from "../../domain/Ether.ts"
import { roundedUp } from "../../domain/fees/CostRise.ts"
import { type L1Fork, newestFork } from "../../domain/fees/ForkGas.ts"
import { gasText } from "../../domain/Gas.ts"
import { deriveSizes, forecast, type Workload } from "../../domain/source/Sizing.ts"
import { spanText } from "../../domain/SpanText.ts"
import type { Fact } from "../config/Fact.ts"
import type { RollupTerms } from "../config/RollupTerms.ts"

export const ledRunsExplained: string = [
  "In an open race, provers compete for each update. A prover that withholds its proofs can then front-run the others.",
  "With led runs, each bonded prover books a run of batches that it may settle first, so withholding no longer pays.",
  "If a leader is late, its deputy may settle, and then anyone. Users wait longer for that run.",
  "Led runs need smaller updates, so they cost more L1 gas. The forecast prints both figures."
].join("\n")

/** Yields the row that says whether provers race or book runs. Yields none if the rules have `assignedBlocks`. */
export function* sharingFacts({ assignedBlocks, leadTime = 0 }: MarketRules): Generator<Fact> {
  if (assignedBlocks) return
  yield leadTime === 0
    ? ["provers", "race", "and one that withholds proofs takes the others' pay, because `market.ledRuns` is false"]
    : ["provers", "book runs", "one for each bond. A leader with enough workers proves its run alone"]
}

/** The milliseconds for which an absent leader and its deputy keep a run. No run is kept for longer (ST-12). */
export const keptTime = (parameters: ProtocolParameters): number => {
  const { leadTime = 0 } = rulesOf(parameters)
  return 1_000 * Math.min(leadTime + deputyTimeOf(parameters), parameters.idleFallback)
}

/**
 * Yields the row with the settlement latency of an absent leader's run.
 *
 * @param wait the longest wait of a block whose leader settles it, in milliseconds, if that is known
 */
export function* absenceFacts(parameters: ProtocolParameters, wait: number = Infinity): Generator<Fact> {
  const lead = 1_000 * (rulesOf(parameters).leadTime ?? 0)
  if (lead === 0) return
  const deputy = 1_000 * deputyTimeOf(parameters)
  const kept = keptTime(parameters)
  const value = wait === Infinity ? `${spanText(kept)} more` : `up to ${spanText(wait + kept)}`
  const parts = `${spanText(lead)} for the leader, and ${spanText(deputy)} for its deputy`
  yield ["absent leader", value, `is the settlement latency of its run, with ${parts}`]
}

/**
 * The days of prover fees in a proposed bond. At 4 % interest, a week's fees attract at most 1,300 bonds, even if
 * proving costs nothing.
 */
const daysInBond = 7n

/**
 * Proposes the bond: a week's prover fees under led runs, and at least the configured bond.
 * Each bond gets an equal part of the work, so cheap bonds multiply until a prover with one hardly ever leads.
 */
export const proposeBond = (parameters: ProtocolParameters, dailyFees: bigint): bigint => {
  return rulesOf(parameters).leadTime ? max(roundedUp(daysInBond * dailyFees), parameters.bond) : parameters.bond
}

/** Returns the forecast's row on the bond that each prover deposits. */
export const bondFact = ({ bond }: ProtocolParameters): Fact => {
  const why = bond > defaultParameters.bond ? ": a week's prover fees, because work follows bonds" : ""
  return ["bond", exactEther(bond), `for each prover${why}. \`parameters.bond\` is permanent`]
}

/**
 * Yields the daily L1 gas of an open race and of led runs.
 * An absent leader's time counts towards the target, so led runs can need smaller updates, and more of them.
 * As in `deploy`, the sizes are for the newest fork, and their gas is that of the current one.
 */
export function* ruleGasFacts(
  { parameters, settleWithin }: RollupTerms,
  fork: L1Fork,
  workloadOf: (ledRuns: boolean, fork: L1Fork) => Workload
): Generator<Fact> {
  for (const [rule, ledRuns] of [["open race", false], ["led runs", true]] as const) {
    const sizes = settleWithin && deriveSizes(workloadOf(ledRuns, newestFork), Duration.toMillis(settleWithin))
    if (sizes === undefined) continue
    const chosen = ledRuns === Boolean(rulesOf(parameters).leadTime) ? " (chosen)" : ""
    const note = `a day on L1, in updates of ${countText(sizes.settling.blocksPerUpdate, batchUnit)}${chosen}`
    yield [`  ${rule}`, gasText(forecast(workloadOf(ledRuns, fork), sizes).gasADay), note]
  }
}
