/**
 * A `rollup.json` before its deployment, with the JSON that its team wrote.
 *
 * Many defaults depend on which fields a file names, and decoded terms no longer show that. So a change is made to the
 * JSON, which is then read again, as it will be after the team has made the same change.
 */
import { Effect, type Option, Record, Schema, Struct } from "effect"
import { defaulting } from "../../domain/Defaulting.ts"
import { complete, objectWith, valueAt } from "../../platform/config/ConfigurationFields.ts"
import { type ConfigurationUnusable, decodeDocument, type Document } from "../../platform/config/ConfigurationFile.ts"
import { type Edition, withDefaults } from "../../rollup/config/Defaults.ts"
import { refuseDoubleRefund } from "../../rollup/config/MarketChecks.ts"
import { RollupFile, UpdateSize, usualUpdateSize } from "../../rollup/config/RollupFile.ts"
import { statedIn } from "../../rollup/config/readRollupFile.ts"
import { RollupTerms } from "../../rollup/config/RollupTerms.ts"

/** The fields that do not concern the market may be missing or unfinished. */
const Fields = Schema.Struct({
  ...Record.map(RollupFile.fields, () => Schema.optionalKey(Schema.Unknown)),
  ...RollupTerms.fields,
  settling: defaulting(UpdateSize, usualUpdateSize),
  proofSystems: Schema.optionalKey(RollupFile.fields.proofSystems)
})

const WithLimits = Schema.Struct({
  l1: Schema.Struct(Struct.pick(RollupFile.fields.l1.fields, ["dailyBudget", "dailyPayments"]))
})

export interface Draft {
  readonly document: Document
  readonly edition: Edition
  readonly terms: RollupTerms
  /** The key folders, as the file names them. */
  readonly keys: ReadonlyArray<string>
}

export const draftOf = Effect.fnUntraced(function*(
  document: Document,
  edition: Edition
): Effect.fn.Return<Draft, ConfigurationUnusable> {
  const fields = yield* decodeDocument(Fields, document)
  const terms: RollupTerms = withDefaults(edition, fields, statedIn(document))
  yield* refuseDoubleRefund(document, terms, terms.parameters.submissionGas)
  return { document, edition, terms, keys: fields.proofSystems?.map(({ keys }) => keys) ?? [] }
})

export const states = ({ document }: Draft, field: string): boolean => valueAt(statedIn(document), field) !== undefined

/** The daily limits of the rollup's account. The section `l1` may be unfinished, and then has none. */
export const limitsIn = ({ document }: Draft): Effect.Effect<(typeof WithLimits.Type)["l1"]> =>
  decodeDocument(WithLimits, document, "ignore").pipe(Effect.match({ onSuccess: ({ l1 }) => l1, onFailure: () => ({}) }))

/** None if the changed file is not valid. */
export const revised = (
  { document, edition }: Draft,
  changes: ReadonlyArray<{ readonly field: string; readonly value: unknown }>
): Option.Option<Draft> => {
  const json = changes.reduce((before, { field, value }) => complete(objectWith(field, value), before), document.json)
  // A rollup of the first edition gets a section `market` only by a new deployment.
  return Effect.runSync(Effect.option(draftOf({ ...document, json }, valueAt(json, "market") ? 2 : edition)))
}
