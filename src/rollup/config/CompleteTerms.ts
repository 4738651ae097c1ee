/**
 * Completes a rollup's values with the base defaults, and checks the rules that span several fields. Pure.
 */
import { identity, Result, Schema, Struct } from "effect"
import { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { updateSizeFor } from "../../domain/fees/MarketSizing.ts"
import { faultsOf } from "../../platform/config/SchemaFaults.ts"
import { SourceSection } from "../sources/SourceSection.ts"
import { baseDefaults } from "./Defaults.ts"
import { MarketSection, sizingOf } from "./MarketTerms.ts"
import { StatedTerms } from "./RollupFile.ts"
import type { RollupTerms } from "./RollupTerms.ts"
import { overlay, type Resolved, type RollupValues } from "./RollupValues.ts"

export interface ResolvedTerms extends RollupTerms {
  readonly source?: SourceSection
}

/** The terms that a rollup has before its sizes are known. */
export type ResolvedRules = Omit<ResolvedTerms, "blockGas" | "blockTime" | "checkpointInterval">

const { fields } = StatedTerms
const { fields: price } = fields.price.schema

const Rules = Schema.Struct({
  ...Struct.pick(fields, ["reserve", "settleWithin"]),
  source: Schema.optionalKey(SourceSection),
  parameters: ProtocolParameters.mapFields(identity, { unsafePreserveChecks: true }),
  price: Schema.Struct({ ...price, floor: price.floor.schema, backlog: price.backlog.schema }).check(
    Schema.makeFilter(({ ceiling, floor }) =>
      (ceiling ?? floor) >= floor || "a `ceiling` that is not below the `floor`"
    )
  ),
  market: Schema.optionalKey(MarketSection),
  settling: fields.settling.schema
})

const Terms = Schema.Struct({
  ...Rules.fields,
  blockGas: fields.blockGas.schema,
  blockTime: fields.blockTime.schema,
  checkpointInterval: fields.checkpointInterval.schema
})

/** Returns a function that fills a rollup's values with the base defaults and validates them against a schema. */
const completeAs = <A extends typeof Rules.Type>(schema: Schema.Codec<A, unknown>) => {
  const check = Schema.decodeUnknownResult(Schema.toType(schema), { errors: "all" })
  return (values: RollupValues): Resolved<A & Pick<RollupTerms, "parameters">> => {
    const all = overlay(values, baseDefaults(values))
    return Result.mapBoth(check(all.market === "none" ? Struct.omit(all, ["market"]) : all), {
      onFailure: ({ issue }) => faultsOf(issue),
      onSuccess: (terms) => ({ ...terms, parameters: new ProtocolParameters(terms.parameters) })
    })
  }
}

export const completeRules: (values: RollupValues) => Resolved<ResolvedRules> = completeAs(Rules)

const checkTerms: (values: RollupValues) => Resolved<ResolvedTerms> = completeAs(Terms)

const doubleRefund = "it pays an update's gas from the pots, and the section `market` refunds that gas from the " +
  "settlement fund. Together they would pay it twice: remove `parameters.submissionGas`"

/**
 * Completes a rollup's values with the base defaults, and checks them. With a fund, a size of updates that the values
 * leave open follows from the highest base fee.
 */
export const completeTerms = (values: RollupValues): Resolved<ResolvedTerms> =>
  Result.flatMap(checkTerms(values), (terms): Resolved<ResolvedTerms> => {
    const { market, parameters } = terms
    if (market === undefined) return Result.succeed(terms)
    if (parameters.submissionGas > 0)
      return Result.fail([{ path: ["parameters", "submissionGas"], message: doubleRefund }])
    return Result.succeed({ ...terms, settling: values.settling ?? updateSizeFor(sizingOf(terms, market)) })
  })
