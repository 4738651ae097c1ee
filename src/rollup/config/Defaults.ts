/**
 * A deployed rollup keeps the defaults that it was deployed with, also where its `rollup.json` does not name them.
 */
import { Effect, type FileSystem, Option, Schema } from "effect"
import { dirname, resolve } from "node:path"
import { defaultParameters, ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { valueAt } from "../../platform/config/ConfigurationFields.ts"
import { readJson } from "../../platform/config/ConfigurationFile.ts"
import { type MarketFields, withMarketDefaults } from "./MarketTerms.ts"

/** Edition 1 has the backlog term and epochs of an hour. `docs/reference/measurements.md` has the reasons for edition 2. */
export type Edition = 1 | 2

export const newParameters = new ProtocolParameters({ ...defaultParameters, signalEpoch: 15 * 60 })

/** The field by which the files of a deployment name their edition. Those of edition 1 have none. */
export const markOf = (edition: Edition): { readonly defaults?: 2 } => edition === 1 ? {} : { defaults: edition }

/** The edition of an `addresses.json` by its mark, or of a `join.json`, which has none, by its parameters. */
export const editionOf = (mark: 2 | undefined, parameters: ProtocolParameters | undefined): Edition =>
  mark ?? (parameters?.market !== undefined || parameters?.signalEpoch === newParameters.signalEpoch ? 2 : 1)

const isMarked = Schema.is(Schema.Struct({ defaults: Schema.Literal(2) }))

/** The edition of a `rollup.json`, by the files that `deploy` wrote beside it. Without them, it is the newest. */
export const defaultsBeside = Effect.fnUntraced(function*(
  path: string
): Effect.fn.Return<Edition, never, FileSystem.FileSystem> {
  for (const name of ["addresses.json", "deployment.json"]) {
    const json = yield* Effect.option(readJson(resolve(dirname(path), name)))
    if (Option.isSome(json)) return isMarked(json.value) ? 2 : 1
  }
  return 2
})

interface Defaulted extends MarketFields {
  readonly price: { readonly floor: bigint; readonly backlog: boolean; readonly demand?: boolean }
}

/** Puts an edition's defaults into the fields that a file's JSON does not name. */
export const withDefaults = <File extends Defaulted>(edition: Edition, file: File, json: unknown): File => {
  // The users of an existing chain never see lignum's price.
  if (valueAt(json, "source") !== undefined) return withMarketDefaults({ ...file, price: { demand: false, ...file.price } }, json)
  if (edition === 2) return withMarketDefaults(file, json)
  const { parameters, price } = file
  const { signalEpoch } = valueAt(json, "parameters.signalEpoch") === undefined ? defaultParameters : parameters
  return {
    ...file,
    parameters: new ProtocolParameters({ ...parameters, signalEpoch }),
    price: { ...price, backlog: valueAt(json, "price.backlog") === undefined || price.backlog }
  }
}
