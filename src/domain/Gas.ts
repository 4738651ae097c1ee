/**
 * Amounts of gas as people write and read them.
 */
import { Result } from "effect"
import { decimalCauses, parseDecimal } from "./Decimal.ts"

const form = `an amount of gas, such as "280,000", "300k" or "30 million"`

/** Each multiple's spellings, with its power of ten. */
const multiples: ReadonlyArray<readonly [RegExp, number]> = [
  [/^$/, 0],
  [/^(k|thousand)$/, 3],
  [/^(m|million)$/, 6],
  [/^(g|b|bn|billion)$/, 9],
  [/^(t|trillion)$/, 12]
]

/** Reads "280,000", "1.5M" or "30 million gas". Fails with the right form and the cause. */
export const parseGas = (text: string): Result.Result<bigint, string> => {
  const typed = text.trim().toLowerCase().replace(/gas$/, "").trimEnd()
  const digitsEnd = typed.search(/\d\D*$/) + 1
  const word = typed.slice(digitsEnd).trim()
  const power = multiples.find(([spelling]) => spelling.test(word))?.[1]
  if (power === undefined) return Result.fail(/wei|eth/.test(word) ? `${form}: this is an amount of ether` : form)
  return Result.mapError(parseDecimal(typed.slice(0, digitsEnd), power), (fault) => {
    return form + (fault === "tooFine" ? ": it must be a whole number" : decimalCauses[fault])
  })
}

const inWords = new Intl.NumberFormat("en", {
  notation: "compact",
  compactDisplay: "long",
  maximumSignificantDigits: 3
})

/** Formats gas as "450,980 gas" or "30 million gas". */
export const gasText = (gas: number): string => {
  return `${gas < 1e6 ? Math.round(gas).toLocaleString("en") : inWords.format(gas)} gas`
}
