/**
 * The verdict on whether proving pays, which `lignum price` and `lignum join` both print.
 */
import { gwei, shortAmount } from "../../domain/Ether.ts"
import type { Day } from "../../domain/planning/pay/Outlook.ts"

export interface Forecast {
  readonly outlook: { readonly day: Pick<Day, "offersLowTip" | "profit"> }
  /** The same forecast if the node must pay the priority fee that the provider suggests. */
  readonly atHighTip: { readonly day: Pick<Day, "profit"> }
  readonly l1: { readonly suggestedPriorityFee: bigint }
}

/** Formats a day's profit in wei, which is a loss if it is negative. */
const resultText = (profit: bigint): string =>
  profit >= 0n ? `a profit of ${shortAmount(profit)} a day` : `a loss of ${shortAmount(-profit)} a day`

/**
 * Returns whether proving pays, with a day's profit or loss. If that assumes a low first offer of the priority fee, a
 * second line has the result at the suggested one.
 */
export const verdictLines = ({ atHighTip, l1, outlook: { day } }: Forecast): ReadonlyArray<string> => {
  const needsLowTip = day.offersLowTip && atHighTip.day.profit < 0n
  const verdict = day.profit < 0n ? "does not pay" : needsLowTip ? "pays only at a low priority fee" : "pays"
  const highTip = gwei(l1.suggestedPriorityFee, 3)
  return [
    `Proving ${verdict}: expect ${resultText(day.profit)}.`,
    ...day.offersLowTip
      ? [`If builders demand a priority fee of ${highTip}, expect ${resultText(atHighTip.day.profit)}.`]
      : []
  ]
}
