/**
 * Reads the JSON files that people write, reports each mistake in them with its place, and writes such files.
 */
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js"
import { Effect, FileSystem, Result, Schema, Struct } from "effect"
import { dirname, resolve } from "node:path"
import { describeFaults, faultsOf } from "./SchemaFaults.ts"
import { type ParsedJson, parseJson } from "./JsonText.ts"
import { readSmallFile } from "./SmallFile.ts"
import { isObject, rewriteJson } from "./TypedJson.ts"
import { writeDurably } from "../files/DurableFile.ts"
import { makeFolder } from "../files/Ownership.ts"
import { transience } from "../errors/Transient.ts"

/** A configuration file, or another source of configuration, cannot be used. The message lists each wrong field. */
export class ConfigurationUnusable extends Schema.TaggedError<ConfigurationUnusable>()("ConfigurationUnusable", {
  path: Schema.String,
  reason: Schema.String,
  ...transience
}) {
  override get message() {
    return `cannot use ${this.path}: ${this.reason}`
  }
}

/** JSON that a person wrote, before a schema has checked it. */
export interface Document extends ParsedJson {
  /** Its name in messages: a file, a flag or a variable. */
  readonly name: string
  /** Where its relative paths start. */
  readonly folder: string
}

/** JSON that is not from a file. */
export const documentOf = (name: string, json: unknown): Document => ({
  name,
  json,
  lines: new Map(),
  folder: process.cwd()
})

/** Removes `$schema`, which is for editors, so that it reaches nothing that lignum derives from a file. */
const withoutSchema = (json: unknown): unknown => {
  return isObject(json) && "$schema" in json ? Struct.omit(json, ["$schema"]) : json
}

/** Parses a file's JSON, which may have comments and trailing commas, in UTF-8 or UTF-16. */
export const parseDocument = (path: string, bytes: Uint8Array): Effect.Effect<Document, ConfigurationUnusable> =>
  Effect.mapBoth(Effect.fromResult(parseJson(legacyHookDecode(bytes))), {
    onFailure: (reason) => new ConfigurationUnusable({ path, reason }),
    onSuccess: ({ json, lines }) => ({ lines, json: withoutSchema(json), name: path, folder: dirname(resolve(path)) })
  })

/**
 * Reads a file of at most 1 MB, and parses it.
 *
 * @param writer the command that writes the file, for the message if it does not exist
 */
export const readDocument = Effect.fnUntraced(function*(
  path: string,
  writer?: string
): Effect.fn.Return<Document, ConfigurationUnusable, FileSystem.FileSystem> {
  const unusable = (reason: string) => new ConfigurationUnusable({ path, reason })
  const absent = `the file does not exist${writer === undefined ? "" : `. \`${writer}\` writes it`}`
  const bytes = yield* Effect.mapError(
    readSmallFile(path),
    (reason) => unusable(reason.endsWith("does not exist") ? absent : reason)
  )
  return yield* parseDocument(path, bytes)
})

/** Reads a file's JSON without its lines. */
export const readJson = (path: string, writer?: string) => Effect.map(readDocument(path, writer), ({ json }) => json)

/**
 * Decodes a document. Its values may have any form that people type (`TypedValues.ts`).
 *
 * @param unknownFields "ignore" reads only a part of the document
 */
export const decodeDocument = Effect.fnUntraced(function*<S extends Schema.Codec<unknown, unknown>>(
  schema: S,
  { folder, json, lines, name }: Document,
  unknownFields: "error" | "ignore" = "error"
): Effect.fn.Return<S["Type"], ConfigurationUnusable> {
  const typed = rewriteJson(schema.ast, json, folder, isObject(json) ? "" : name)
  const decoded = yield* Effect.result(
    Schema.decodeUnknownEffect(schema, { onExcessProperty: unknownFields, errors: "all" })(typed.json)
  )
  if (Result.isSuccess(decoded) && typed.faults.length === 0) return decoded.success
  const faults = [...typed.faults, ...(Result.isFailure(decoded) ? faultsOf(decoded.failure.issue) : [])]
  return yield* new ConfigurationUnusable({ path: name, reason: describeFaults(schema.ast, faults, lines) })
})

/** Decodes settings that are not from a file. */
export const decodeConfiguration =
  <S extends Schema.Codec<unknown, unknown>>(schema: S, name: string) => (json: unknown) =>
    decodeDocument(schema, documentOf(name, json))

/** Reads and decodes a file that people write. Each mistake is reported with its field and its line. */
export const readConfigurationFile = <S extends Schema.Codec<unknown, unknown>>(
  schema: S,
  path: string,
  writer?: string
) => Effect.flatMap(readDocument(path, writer), (document) => decodeDocument(schema, document))

/**
 * Writes a JSON file for people. It survives a crash of the machine, and is never incomplete. Creates its folder if
 * necessary.
 *
 * @param mode the file's permissions, by default those that the user gives to all new files
 */
export const writeJson = Effect.fnUntraced(function*(path: string, json: unknown, mode = 0o666) {
  yield* makeFolder(dirname(path))
  yield* writeDurably(path, `${JSON.stringify(json, null, 2)}\n`, mode)
})
