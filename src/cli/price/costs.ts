/**
 * The flags with which an operator states its costs to `lignum price`.
 */
import { Effect, Schema } from "effect"
import { Flag } from "effect/cli"
import { parseEther } from "viem"
import { AmountWithUnit } from "../../domain/Ether.ts"
import { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"

/** A cost in a currency was given without the price of an ether in it. */
class RateMissing
  extends Schema.TaggedError<RateMissing>()("RateMissing", { flag: Schema.String, cost: Schema.String })
{
  override get message(): string {
    return `--${this.flag} ${this.cost} is an amount of your currency: add --ether-price with the price of an ether in it, or give the cost as "0.00002 ETH"`
  }
}

const plainNumber = /^\d+(\.\d{1,18})?$/

const Plain = Schema.String.check(
  Schema.makeFilter((text: string) => plainNumber.test(text) || "a number like 3000 or 0.05")
)
const Cost = Schema.String.check(
  Schema.makeFilter((text: string) =>
    plainNumber.test(text) || Schema.is(Schema.toEncoded(AmountWithUnit))(text) ||
    "an amount like \"0.00002 ETH\" or 0.05"
  )
)

/** Makes a string flag that `schema` validates, and that is undefined if omitted. */
const optional = (name: string, schema: typeof Plain, description: string): Flag.Flag<string | undefined> =>
  Flag.String(name).pipe(Flag.withSchema(schema), Flag.withDescription(description), Flag.withDefault(undefined))

export const costFlags = {
  costPerHour: optional("cost-per-hour", Cost, "Cost of this machine: \"0.00002 ETH\", or 0.05 in your currency"),
  costPerProof: optional("cost-per-proof", Cost, "What a proving service charges for a usual batch, in the same forms"),
  etherPrice: optional("ether-price", Plain, "Price of an ether in your currency")
}

type Given = Readonly<Record<keyof typeof costFlags, string | undefined>>

/** An operator's costs, in wei. */
export interface Costs {
  readonly costPerHour: bigint
  readonly costPerProof: bigint | undefined
}

/** Converts a cost to wei. A plain number is an amount of the operator's currency, and needs `etherPrice`. */
const weiOf = Effect.fnUntraced(
  function*(flag: string, cost: string, etherPrice = "0"): Effect.fn.Return<bigint, RateMissing> {
    if (!plainNumber.test(cost)) return Schema.decodeSync(AmountWithUnit)(cost)
    if (parseEther(etherPrice) === 0n) return yield* new RateMissing({ flag, cost })
    return parseEther(cost) * 10n ** 18n / parseEther(etherPrice)
  }
)

/** Converts the cost flags to wei. Fails if neither cost is given, or if a cost in a currency lacks `--ether-price`. */
export const readCosts = Effect.fnUntraced(function*(
  { costPerHour, costPerProof, etherPrice }: Given
): Effect.fn.Return<Costs, ConfigurationUnusable | RateMissing> {
  if (costPerHour === undefined && costPerProof === undefined) {
    const reason =
      `it is missing. State what your machine costs, like "0.00002 ETH", or a service's price with --cost-per-proof`
    return yield* new ConfigurationUnusable({ path: "--cost-per-hour", reason })
  }
  return {
    costPerHour: yield* weiOf("cost-per-hour", costPerHour ?? "0 ETH", etherPrice),
    costPerProof: costPerProof === undefined ? undefined : yield* weiOf("cost-per-proof", costPerProof, etherPrice)
  }
})
