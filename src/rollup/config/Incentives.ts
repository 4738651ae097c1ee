/**
 * Finds the values with which provers or users can drain a rollup. Pure.
 */
import { signalOne } from "../../domain/Block.ts"
import { defaultParameters, type ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { exactAmount, shortAmount } from "../../domain/Ether.ts"
import { safeBonusCap, safeCeiling } from "../../domain/fees/CostRise.ts"
import { shellCommand } from "../../domain/ShellCommand.ts"
import type { TermChange } from "../../domain/source/Terms.ts"
import { spanText } from "../../domain/SpanText.ts"
import type { RollupFile } from "./RollupFile.ts"
import { rateCap, rateWarnings } from "../sources/RateCap.ts"

export interface Risk {
  readonly subject: string
  readonly problem: string
  /** For a deployed rollup. */
  readonly cure: string
  /** The safe values in `rollup.json`. */
  readonly values: string
}

type Terms = Pick<TermChange, "blockGas" | "ceiling" | "floor" | "schedule">

const steps = `See "Unsafe incentives" in SECURITY.md.`

/**
 * Yields the risks that other terms would avoid: unsafe rates in the gas schedule, and a price ceiling that limits no
 * vote.
 */
function* termRisks({ signalMax }: ProtocolParameters, { ceiling, floor, schedule }: Terms): Generator<Risk> {
  for (const problem of rateWarnings(schedule)) {
    yield { subject: "the gas schedule", problem, cure: steps, values: `precompile rates of at most ${rateCap}` }
  }

  const highestVote = floor * BigInt(signalMax) / signalOne
  if (highestVote > safeCeiling(floor) && (ceiling === undefined || ceiling >= highestVote)) {
    const fault = ceiling === undefined ? "there is none" : `${shortAmount(ceiling)} limits no vote`
    yield {
      subject: "the price ceiling",
      problem: `${fault}, so an operator with two bonds can use one stall to vote for ${
        signalMax / 1e6
      } times the floor`,
      cure: `The team sets one with ${
        shellCommand("lignum", "terms", "change", "--ceiling", exactAmount(safeCeiling(floor)))
      }. ${steps}`,
      values: `\`price.ceiling\` "${exactAmount(safeCeiling(floor))}"`
    }
  }
}

/** Yields a risk if the age bonus's cap is more than twice the safe one, because it can pay provers to be late. */
function* bonusRisks({ bonusCap, bonusRamp }: ProtocolParameters, { blockGas, floor }: Terms): Generator<Risk> {
  const fullPot = floor * BigInt(blockGas)
  const safeCap = safeBonusCap(fullPot)
  // The margin lets a team halve its price or its batches without an upgrade.
  if (bonusCap > 2n * safeCap) {
    const values = `\`parameters.bonusCap\` "${exactAmount(safeCap)}" and \`bonusRamp\` "${
      defaultParameters.bonusRamp / 3_600
    } hours"`
    yield {
      subject: "the age bonus",
      problem: `it adds up to ${shortAmount(bonusCap)} within ${spanText(1_000 * bonusRamp)} to a full batch's ` +
        `${shortAmount(fullPot)}, which can pay provers to be late`,
      cure:
        `The team first starts a prover without \`work.reservationPrice\`, and then upgrades to ${values}. ${steps}`,
      values
    }
  }
}

/** Yields the risks of a sequencer's price rule. Its users may pay that price, so any ceiling can be the right one. */
function* priceRuleRisks({ ceiling, floor }: Terms, hasBacklog: boolean): Generator<Risk> {
  const cure = (values: string): string => {
    return `The team writes ${values} into rollup.json, runs \`lignum deploy\`, and restarts its sequencer or \`post\`.`
  }
  if (ceiling === undefined) {
    const values = `\`price.ceiling\` "${exactAmount(safeCeiling(floor))}"`
    const problem = "there is none, so a user who fills blocks raises the price without limit, and the rollup owes it"
    yield { subject: "the price ceiling", problem, cure: cure(values), values }
  }
  if (hasBacklog) {
    const values = "`price.backlog` false"
    yield { subject: "the backlog term", problem: "it pays provers to stall", cure: cure(values), values }
  }
}

/** Yields the risks of a rollup with a sequencer: no price ceiling, the backlog term, and too high an age bonus. */
export function* sequencerRisks(parameters: ProtocolParameters, terms: Terms, hasBacklog: boolean): Generator<Risk> {
  yield* priceRuleRisks(terms, hasBacklog)
  yield* bonusRisks(parameters, terms)
}

/** Yields the risks of a rollup with a source. */
export function* incentiveRisks(parameters: ProtocolParameters, terms: Terms): Generator<Risk> {
  yield* termRisks(parameters, terms)
  yield* bonusRisks(parameters, terms)
}

/** Returns a warning if a successor keeps an unsafe bonus, which would stay in force for another timelock. */
export const upgradeWarnings = (parameters: ProtocolParameters, terms: Terms): ReadonlyArray<string> =>
  Array.from(
    bonusRisks(parameters, terms),
    ({ cure, problem }) => `the successor has an unsafe age bonus: ${problem}. ${cure}`
  )

/**
 * Returns the warnings for a rollup that is not deployed yet, when an edit is enough. Afterwards the bonus takes an
 * upgrade, and the reserve is locked.
 */
export const draftWarnings = (
  { blockGas, parameters, price, source }: Pick<RollupFile, "blockGas" | "parameters" | "price" | "source">
): ReadonlyArray<string> => {
  const terms = { ...price, blockGas, schedule: source?.schedule ?? {} }
  const risks = source === undefined ? sequencerRisks(parameters, terms, false) : incentiveRisks(parameters, terms)
  return Array.from(risks, ({ problem, subject, values }) => {
    return `${subject}: ${problem}. Before you deploy, write ${values} into rollup.json`
  })
}

type Added = (parameters: ProtocolParameters, before: Terms, after: Terms) => ReadonlyArray<Risk>

/** Returns a function that lists the risks which the new terms have and the old terms lack, compared by subject. */
const addedAmong = (risksOf: typeof incentiveRisks): Added => (parameters, before, after) => {
  const known = Array.from(risksOf(parameters, before), ({ subject }) => subject)
  return [...risksOf(parameters, after)].filter(({ subject }) => !known.includes(subject))
}

/** The risks that a change of terms adds. Only an upgrade lets the age bonus follow a lower price. */
export const addedRisks: Added = addedAmong(incentiveRisks)

/** The added risks that other terms would avoid. */
export const avoidableRisks: Added = addedAmong(termRisks)
