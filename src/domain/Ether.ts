/**
 * Amounts as people read and write them.
 */
import { Result, Schema, SchemaTransformation } from "effect"
import { formatEther, formatUnits } from "viem/utils"
import { decimalCauses, parseDecimal } from "./Decimal.ts"

/** An amount of wei in ether, for people. */
export const ether = (wei: bigint): string => `${formatEther(wei)} ETH`

/** A price of gas in gwei, for people, rounded down to 0.001 gwei. */
export const gwei = (wei: bigint): string => {
  const [whole, part] = [wei / 10n ** 9n, wei % 10n ** 9n]
  return `${whole}${part === 0n ? "" : `.${`${part}`.padStart(9, "0").slice(0, 3)}`} gwei`
}

/**
 * A number of small units in a larger one, rounded to three significant digits, or to a whole number if that is
 * finer.
 */
const rounded = (amount: bigint, decimals: number): string => {
  const step = 10n ** BigInt(Math.min(Math.max(String(amount).length - 3, 0), decimals))
  return formatUnits((amount + step / 2n) / step * step, decimals)
}

/**
 * An amount or a price that people only compare, rounded, in the unit that suits it: "0.000576 ETH", "1.25 gwei" or
 * "7 wei".
 */
export const shortAmount = (wei: bigint): string => {
  if (wei < 0n) return `-${shortAmount(-wei)}`
  return wei < 10n ** 6n ? `${wei} wei` : wei < 10n ** 12n ? `${rounded(wei, 9)} gwei` : `${rounded(wei, 18)} ETH`
}

const roughly = 10n ** 14n

/** An estimated amount of wei in ether, rounded up to 0.0001 ETH. */
export const roughEther = (wei: bigint): string => ether((wei + roughly - 1n) / roughly * roughly)

const decimalsOfUnit: ReadonlyMap<string, number> = new Map([["eth", 18], ["ether", 18], ["gwei", 9], ["wei", 0]])

export const amountForm = `an amount with its unit, such as "0.1 ETH", "20 gwei" or "7 wei"`

/**
 * Reads an amount of wei. Fails with the right form and the cause.
 *
 * @param usualUnit of a whole number that has none. Without it, only 0 needs no unit.
 */
export const parseAmount = (text: string, usualUnit?: "wei"): Result.Result<bigint, string> => {
  const typed = text.trim().toLowerCase()
  const unit = [...decimalsOfUnit.keys()].find((name) => typed.endsWith(name))
  const wei = parseDecimal(typed.slice(0, typed.length - (unit?.length ?? 0)), decimalsOfUnit.get(unit ?? "wei")!)
  const noUnit = `${amountForm}: the unit is missing`
  // "1.0" is hardly meant as wei.
  const hasUnit = unit !== undefined || (usualUnit !== undefined && !/\.\d+$/.test(typed))
  if (Result.isSuccess(wei)) return hasUnit || wei.success === 0n ? Result.succeed(wei.success) : Result.fail(noUnit)
  if (wei.failure !== "tooFine") return Result.fail(amountForm + decimalCauses[wei.failure])
  return Result.fail(unit === undefined ? noUnit : `${amountForm}: it must be a whole number of wei`)
}

/** An amount of wei, written with its unit: "1 ETH", "0.5 gwei" or "7 wei". */
export const AmountWithUnit = Schema.String.annotate({ expected: amountForm }).check(
  Schema.makeFilter((text: string) => Result.merge(Result.map(parseAmount(text), () => true)))
).pipe(
  Schema.decodeTo(
    Schema.BigInt,
    SchemaTransformation.transform({
      decode: (text) => Result.getOrThrow(parseAmount(text)),
      encode: (wei) => `${wei} wei`
    })
  )
)

/** An amount of wei in a configuration. People may give it a unit, and lignum writes it without one. */
export const ConfiguredWei = Schema.BigIntFromString.pipe(Schema.annotateEncoded({ typedAs: "wei" })).check(
  Schema.isGreaterThanOrEqualToBigInt(0n)
)
