/**
 * Reads the JSON files that people write, names each mistake in them with its place, and writes such files.
 */
import { Array, Effect, FileSystem, Schema, type SchemaAST, SchemaIssue } from "effect"
import { dirname } from "node:path"
import { nearest } from "./Nearest.ts"

/** A configuration file, or another source of configuration, cannot be used. The message names each wrong field. */
export class ConfigurationUnusable
  extends Schema.TaggedError<ConfigurationUnusable>()("ConfigurationUnusable", { path: Schema.String, reason: Schema.String })
{
  override get message() {
    return `cannot use ${this.path}: ${this.reason}`
  }
}

/**
 * Reads a file's JSON.
 *
 * @param writer the command that writes the file, for the message if it does not exist
 */
export const readJson = Effect.fnUntraced(function*(path: string, writer?: string): Effect.fn.Return<unknown, ConfigurationUnusable, FileSystem.FileSystem> {
  const fs = yield* FileSystem.FileSystem
  const unusable = (reason: string) => new ConfigurationUnusable({ path, reason })
  const text = yield* Effect.mapError(
    fs.readFileString(path),
    () => unusable(`the file does not exist, or this user may not read it${writer === undefined ? "" : `. \`${writer}\` writes it`}`)
  )
  return yield* Effect.try({ try: () => JSON.parse(text) as unknown, catch: (error) => unusable(`it is not JSON (${(error as Error).message})`) })
})

/** The object that a schema reads, if it reads one. */
export const objectOf = (ast: SchemaAST.AST): SchemaAST.Objects | undefined =>
  ast.encoding !== undefined ? objectOf(ast.encoding.at(-1)!.to) : ast._tag === "Objects" ? ast : undefined

/** The names of the fields at a place. */
const namesAt = (ast: SchemaAST.AST, [first, ...rest]: ReadonlyArray<PropertyKey>): ReadonlyArray<string> => {
  const fields = objectOf(ast)?.propertySignatures ?? []
  if (first === undefined) return fields.map(({ name }) => String(name))
  const field = fields.find(({ name }) => name === first)
  return field === undefined ? [] : namesAt(field.type, rest)
}

const isMissing = "this field is missing"
const isUnknown = "there is no such field"

const explain: SchemaIssue.LeafHook = (issue) => {
  if (issue._tag === "MissingKey") return isMissing
  if (issue._tag === "UnexpectedKey") return isUnknown
  if (issue._tag === "InvalidType" && issue.ast._tag === "String") return "Expected text: put the value in quotes"
  return SchemaIssue.defaultLeafHook(issue)
}
/** The schemas' own checks say what they expect: "a finite duration". */
const expectation: SchemaIssue.CheckHook = (issue) => {
  const message = SchemaIssue.defaultCheckHook(issue)
  return message === undefined ? undefined : `Expected ${message}`
}
const format = SchemaIssue.makeFormatterStandardSchemaV1({ leafHook: explain, checkHook: expectation })

const placeOf = (path: ReadonlyArray<PropertyKey>): string =>
  path.map((key) => typeof key === "number" ? `[${key}]` : `.${String(key)}`).join("").replace(/^\./, "")

const at = (path: ReadonlyArray<PropertyKey>, message: string): string => path.length === 0 ? message : `${placeOf(path)}: ${message}`

const explainUnknown = (ast: SchemaAST.AST, path: ReadonlyArray<PropertyKey>): string => {
  const names = namesAt(ast, path.slice(0, -1))
  const meant = nearest(String(path.at(-1)), names)
  if (meant !== undefined) return at(path, `${isUnknown}; did you mean \`${meant}\`?`)
  return at(path, names.length === 0 ? isUnknown : `${isUnknown}; the fields here are ${names.join(", ")}`)
}

/** One line for each fault, and one for all fields that are missing at the same place. */
const faultsIn = (ast: SchemaAST.AST, issue: SchemaIssue.Issue): ReadonlyArray<string> => {
  const issues = format(issue).issues.map(({ message, path = [] }) => ({ message, path: path as ReadonlyArray<PropertyKey> }))
  const missing = Array.groupBy(issues.filter(({ message }) => message === isMissing), ({ path }) => placeOf(path.slice(0, -1)))
  return [
    ...Object.entries(missing).map(([place, [first, ...more]]) =>
      more.length === 0
        ? at(first.path, isMissing)
        : `${place === "" ? "" : `${place}: `}these fields are missing: ${[first, ...more].map(({ path }) => String(path.at(-1))).join(", ")}`
    ),
    ...issues.flatMap(({ message, path }) => message === isMissing ? [] : [message === isUnknown ? explainUnknown(ast, path) : at(path, message)])
  ]
}

/** Decodes the content of a configuration file. Unknown fields are refused. */
export const decodeConfiguration = <S extends Schema.Codec<unknown, unknown>>(schema: S, path: string) => {
  const decode = Schema.decodeUnknownEffect(schema, { onExcessProperty: "error", errors: "all" })
  return (json: unknown): Effect.Effect<S["Type"], ConfigurationUnusable> =>
    Effect.mapError(decode(json), ({ issue }) => {
      const faults = faultsIn(schema.ast, issue)
      return new ConfigurationUnusable({ path, reason: faults.length === 1 ? faults[0]! : ["", ...faults].join("\n  ") })
    })
}

/**
 * Writes a JSON file for people. It survives a crash of the machine, and is never incomplete. Creates its folder if necessary.
 *
 * @param mode the file's permissions, by default those that the user gives to all new files
 */
export const writeJson = Effect.fnUntraced(function*(path: string, json: unknown, mode = 0o666) {
  const fs = yield* FileSystem.FileSystem
  const temporary = `${path}.tmp`
  yield* fs.makeDirectory(dirname(path), { recursive: true })
  const file = yield* fs.open(temporary, { flag: "w", mode })
  yield* file.writeAll(new TextEncoder().encode(`${JSON.stringify(json, null, 2)}\n`))
  yield* file.sync
  yield* fs.rename(temporary, path)
}, Effect.scoped)
