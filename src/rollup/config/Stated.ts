/**
 * Decodes what a `rollup.json` states, and reports the resolver's faults with the file's lines.
 */
import { Effect, Predicate, type Schema, Struct } from "effect"
import { ConfigurationUnusable, decodeDocument, type Document } from "../../platform/config/ConfigurationFile.ts"
import { describeFaults } from "../../platform/config/SchemaFaults.ts"
import { isObject, rewriteJson } from "../../platform/config/TypedJson.ts"
import type { StatedMarket } from "./MarketTerms.ts"
import { StatedRollup } from "./RollupFile.ts"
import type { Resolved, RollupValues } from "./RollupValues.ts"
import { transienceOf } from "../../platform/errors/Transient.ts"

type RawFields = { readonly [Name in keyof StatedRollup]?: unknown }

/** Returns a file's JSON with its dotted names nested, but not decoded. It is for files that may have mistakes. */
export const rawFieldsOf = ({ folder, json }: Document): RawFields => {
  const nested = rewriteJson(StatedRollup.ast, json, folder).json
  return isObject(nested) ? nested : {}
}

/** Whether a file states an L1 provider, even if wrongly. */
export const statesL1Url = (document: Document): boolean => Predicate.hasProperty(rawFieldsOf(document).l1, "url")

/** Whether the file itself has `market.leadTime`. A completed file can also have it from the deployment. */
export const statesLeadTime = (document: Document): boolean =>
  Predicate.hasProperty(rawFieldsOf(document).market, "leadTime")

/** Whether the file itself says how provers share the work. */
export const statesSharing = (document: Document): boolean =>
  ["ledRuns", "assignedBlocks"].some((name) => Predicate.hasProperty(rawFieldsOf(document).market, name))

/** The sections that a rollup can do without, but only if its file says "none". */
export const waivable = ["governor", "market"] as const

/** Whether the file sets a field to "none", in any letter case. */
export const waives = ({ json }: Document, field: (typeof waivable)[number]): boolean => {
  const value = isObject(json) ? json[field] : undefined
  return Predicate.isString(value) && value.trim().toLowerCase() === "none"
}

/** Removes the waived fields, which the schema expects to be absent. */
export const withoutWaived = (document: Document): Document => {
  if (!isObject(document.json)) return document
  return { ...document, json: Struct.omit(document.json, waivable.filter((field) => waives(document, field))) }
}

/** A file with its decoded fields. */
export interface StatedFile<Fields> {
  readonly document: Document
  readonly stated: Omit<Fields, "market"> & Pick<RollupValues, "market">
}

/** Decodes a file with `StatedRollup`, or with a schema that demands fewer fields. */
export const decodeStated = Effect.fnUntraced(function*<Fields extends { readonly market?: StatedMarket }>(
  schema: Schema.Codec<Fields, unknown>,
  document: Document
): Effect.fn.Return<StatedFile<Fields>, ConfigurationUnusable> {
  const stated = yield* decodeDocument(schema, withoutWaived(document))
  if (!waives(document, "market")) return { document, stated }
  if (stated.market === undefined) return { document, stated: { ...stated, market: "none" } }
  const reason = `\`market\` is "none", and a dotted name states a field of that section. Remove one of the two`
  return yield* new ConfigurationUnusable({ path: document.name, reason })
})

/**
 * Turns the resolver's faults into an error that names the file, and the line of each fault. The error is transient if
 * `cause` is.
 */
export const reportFaults = <A>(
  { lines, name }: Document,
  resolved: Resolved<A>,
  cause?: unknown
): Effect.Effect<A, ConfigurationUnusable> =>
  Effect.mapError(Effect.fromResult(resolved), (faults) => {
    return new ConfigurationUnusable({
      path: name,
      reason: describeFaults(StatedRollup.ast, faults, lines),
      ...transienceOf(cause)
    })
  })
