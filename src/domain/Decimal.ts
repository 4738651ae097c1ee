/**
 * Decimal numbers as people type them: "1.5", ".5", "1e18", "1_000", "1 000" or "1,000,000".
 */
import { Result } from "effect"

/**
 * Matches digits with thousands separators. A single comma is left out: "1,000" is a thousand in some countries and 1
 * in others.
 */
const grouped = /^[1-9]\d{0,2}(?:(?:[\s'’]\d{3})+|(?:,\d{3}){2,}|,\d{3}(?=\.))(?=\.|$)/

/** Matches a whole number with one comma for thousands. No country writes a whole number with three decimals. */
const thousands = /^[1-9]\d{0,2},\d{3}$/

const decimal = /^\+?(?=\.?\d)(\d*)(?:\.(\d+))?(?:e([+-]?\d{1,2}))?$/i

/** Longer than any number of 256 bits with its separators. */
const maxLength = 200

/** Why a text is not a number of the wanted kind. */
export type DecimalFault = "comma" | "point" | "negative" | "tooFine" | "noNumber"

/** What each fault adds to a message that names the right form. */
export const decimalCauses: Readonly<Record<Exclude<DecimalFault, "tooFine">, string>> = {
  comma: ": a comma is ambiguous, so write decimals with a point, and thousands without a comma",
  point: ": a point is ambiguous, so write thousands without one",
  negative: ": it cannot be negative",
  noNumber: ""
}

/** Reads a number that is not negative. Returns it multiplied by 10^decimals, without rounding. */
export const parseDecimal = (text: string, decimals: number): Result.Result<bigint, DecimalFault> => {
  if (text.length > maxLength) return Result.fail("noNumber")
  const ungrouped = decimals === 0 && thousands.test(text.trim()) ? text.replace(",", "") : text
  const plain = ungrouped.trim().replace(grouped, (digits) => digits.replace(/\D/g, "")).replace(/(?<=\d)_(?=\d)/g, "")
  const match = decimal.exec(plain)
  if (match === null)
    return Result.fail(/^[-−]\s*[\d.]/.test(plain) ? "negative" : /\d,\d/.test(plain) ? "comma" : "noNumber")
  const [, whole = "", fraction = "", exponent] = match
  // Where only whole numbers make sense, "1.000" may be a thousand.
  if (decimals === 0 && fraction.length === 3 && exponent === undefined) {
    return Result.fail(/^[1-9]\d{0,2}$/.test(whole) ? "point" : "tooFine")
  }
  const digits = BigInt(whole + fraction)
  const shift = decimals + Number(exponent ?? 0) - fraction.length
  const power = 10n ** BigInt(Math.abs(shift))
  if (shift >= 0) return Result.succeed(digits * power)
  return digits % power === 0n ? Result.succeed(digits / power) : Result.fail("tooFine")
}
