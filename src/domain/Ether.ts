/**
 * Amounts as people read and write them.
 */
import { Result, Schema, SchemaTransformation } from "effect"
import { decimalCauses, parseDecimal } from "./Decimal.ts"

export { ether, exactAmount, exactEther, gwei, inUnit, roughEther, shortAmount } from "./AmountText.ts"

const decimalsOfUnit: ReadonlyMap<string, number> = new Map([["eth", 18], ["ether", 18], ["gwei", 9], ["wei", 0]])

export const amountForm = `an amount with its unit, such as "0.1 ETH", "20 gwei" or "7 wei"`

/**
 * Reads an amount of wei. Fails with the right form and the cause.
 *
 * @param usualUnit of a whole number that has none. Without it, only 0 needs no unit.
 */
export const parseAmount = (text: string, usualUnit?: "wei"): Result.Result<bigint, string> => {
  const typed = text.trim().toLowerCase()
  const unit = decimalsOfUnit.keys().find((name) => typed.endsWith(name))
  const wei = parseDecimal(typed.slice(0, typed.length - (unit?.length ?? 0)), decimalsOfUnit.get(unit ?? "wei")!)
  const noUnit = `${amountForm}: the unit is missing`
  // "1.0" is hardly meant as wei.
  const hasUnit = unit !== undefined || (usualUnit !== undefined && !/\.\d+$|^\d+,\d+$/.test(typed))
  if (Result.isSuccess(wei)) return hasUnit || wei.success === 0n ? Result.succeed(wei.success) : Result.fail(noUnit)
  if (wei.failure !== "tooFine" && wei.failure !== "point") return Result.fail(amountForm + decimalCauses[wei.failure])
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

/**
 * Returns the schema of an amount of wei in a configuration.
 *
 * @param leastDigits of a number without a unit. A shorter one is too small to mean wei
 */
const configuredWei = (leastDigits: number): Schema.BigIntFromString =>
  Schema.BigIntFromString.pipe(Schema.annotateEncoded({ typedAs: "wei", leastDigits })).check(
    Schema.isGreaterThanOrEqualToBigInt(0n)
  )

/** A price of proving in a configuration, which may be a few wei. People may give it a unit, and lignum writes none. */
export const ConfiguredWei = configuredWei(1)

/** A fee for L1's gas. Without a unit, it must be at least 0.001 gwei. */
export const FeePerGas = configuredWei(7)

/** A limit on spending. Without a unit, it must be at least 1,000 gwei. */
export const Budget = configuredWei(13)
