/**
 * The questions that `terms change` and `terms accept` ask about a dangerous price. The fees of a batch are owed for
 * ever, once a checkpoint covers it.
 */
import { Effect, Schema } from "effect"
import { Flag } from "effect/cli"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { hasRealMoney } from "../../domain/DevelopmentChain.ts"
import { inUnit } from "../../domain/Ether.ts"
import { Price, type TermChange } from "../../domain/source/Terms.ts"
import { addedRisks } from "../../rollup/config/Incentives.ts"
import { suggestsWrongUnit } from "../../rollup/terms/NextChange.ts"
import { confirmDanger, type Danger } from "../support/dangers.ts"
import type { NoConsent } from "../support/confirmation.ts"
import { typedFlag } from "../support/typedFlag.ts"

export const priceConsentFlags = {
  prices: typedFlag("accept-price", Price).pipe(
    Flag.withDescription("Accept this price, although it moves a hundredfold or adds a risk; repeatable"),
    Flag.atLeast(0)
  ),
  ceilings: typedFlag("accept-ceiling", Schema.Union([Schema.Literal("none"), Price])).pipe(
    Flag.withDescription("Accept this ceiling, or \"none\", although it rises a hundredfold; repeatable"),
    Flag.atLeast(0)
  )
}

export interface PriceConsent {
  readonly prices: ReadonlyArray<bigint>
  readonly ceilings: ReadonlyArray<bigint | "none">
}

/** Formats a price in gwei within double quotes, as a flag's value, like `"0.01 gwei"`. */
const quotePrice = (wei: bigint): string => `"${inUnit(wei, "gwei")} gwei"`

/**
 * Whether the ceiling ends, or rises over a hundredfold and by a larger factor than the price, which has its own
 * question.
 */
const isCeilingLifted = (before: TermChange, after: TermChange): boolean => {
  if (before.ceiling === undefined) return false
  if (after.ceiling === undefined) return true
  return after.ceiling > 100n * before.ceiling && after.ceiling * before.floor > before.ceiling * after.floor
}

/**
 * Yields a confirmation for each danger of a change: a price that moves over a hundredfold, a cut that adds a risk on a
 * chain with real money, or a lifted ceiling.
 */
function* listDangers(join: JoinFile, before: TermChange, after: TermChange, consent: PriceConsent): Generator<Danger> {
  const otherwise = "the terms were not changed"
  const flag = `--accept-price ${quotePrice(after.floor)}`
  const isAccepted = consent.prices.includes(after.floor)
  if (suggestsWrongUnit(before.floor, after.floor)) {
    yield { text: "Move the price over a hundredfold?", otherwise, flag, isAccepted }
  }
  // Smaller batches may be the only way to go on settling, so only a lower price needs consent.
  const addsRisk = after.floor < before.floor && addedRisks(join.rollup.parameters, before, after).length > 0
  if (addsRisk && hasRealMoney(join.chainId)) {
    yield { text: "Change the terms in spite of that risk?", otherwise, flag, isAccepted }
  }
  if (isCeilingLifted(before, after)) {
    yield {
      text: after.ceiling === undefined
        ? "Let the price rise without a ceiling?"
        : "Raise the ceiling over a hundredfold?",
      otherwise,
      flag: `--accept-ceiling ${after.ceiling === undefined ? "none" : quotePrice(after.ceiling)}`,
      isAccepted: consent.ceilings.includes(after.ceiling ?? "none")
    }
  }
}

/** Fails unless each danger of the step from `before` to `after` has its flag, or a typed yes. */
export const confirmPrices = (
  join: JoinFile,
  [before, after]: readonly [TermChange, TermChange],
  consent: PriceConsent,
  json = false
): Effect.Effect<void, NoConsent> =>
  Effect.forEach(listDangers(join, before, after, consent), (danger) => confirmDanger(danger, json), { discard: true })
