/**
 * Says how provers share a rollup's work, and what each way costs. `docs/spec/mechanism.md` has the simulations.
 */
import { deputyTimeOf } from "../../domain/contracts/Lead.ts"
import { type MarketRules, rulesOf } from "../../domain/contracts/MarketRules.ts"
import type { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { shortAmount } from "../../domain/Ether.ts"
import { spanText } from "../../domain/SpanText.ts"
import type { Fact } from "../config/Fact.ts"

export const ledRunsExplained: string = [
  "By default, provers race for each update. A prover that withholds its proofs can then take the others' pay.",
  "With led runs, each bonded prover books a run of batches that it may settle first, so withholding no longer pays.",
  "If a leader is late, its deputy may settle, and then anyone. Users wait longer for that run.",
  "A prover that has died books no further run."
].join("\n")

export function* sharingFacts({ assignedBlocks, leadTime = 0 }: MarketRules): Generator<Fact> {
  if (assignedBlocks) return
  yield leadTime === 0
    ? ["provers", "race", "and one that withholds proofs takes the others' pay, unless you set `market.ledRuns`"]
    : ["provers", "book runs", "one for each bond. A leader with enough workers proves its run alone"]
}

/** @param wait the longest wait of a block whose leader settles it, in milliseconds, if that is known */
export function* absenceFacts(parameters: ProtocolParameters, wait: number = Infinity): Generator<Fact> {
  const lead = 1_000 * (rulesOf(parameters).leadTime ?? 0)
  if (lead === 0) return
  const deputy = 1_000 * deputyTimeOf(parameters)
  // No run is kept for longer (ST-12).
  const kept = Math.min(lead + deputy, 1_000 * parameters.idleFallback)
  const value = wait === Infinity ? `${spanText(kept)} more` : `up to ${spanText(wait + kept)}`
  const parts = `${spanText(lead)} for the leader, and ${spanText(deputy)} for its deputy`
  yield ["absent leader", value, `is the wait of its run, with ${parts}`]
}

/** At 4 % interest, a week's fees as the bond attract at most 1,300 bonds, even if proving costs nothing. */
const daysInBond = 7n

/** Each bond gets an equal part of the work. So cheap bonds multiply until a prover with one hardly ever leads. */
export function* bondFacts(parameters: ProtocolParameters, dailyFees: bigint): Generator<Fact> {
  const suggested = daysInBond * dailyFees
  if (!rulesOf(parameters).leadTime || suggested <= parameters.bond) return
  const change = `is suggested for \`parameters.bond\`, in place of ${shortAmount(parameters.bond)}`
  yield ["bond", shortAmount(suggested), `${change}: a week's prover fees, because work follows bonds`]
}
