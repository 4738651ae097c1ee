/**
 * Rewrites JSON that a person typed into the JSON that a schema reads: it nests dotted names, and gives each value
 * its strict form.
 */
import { Predicate, Result, Schema, SchemaAST } from "effect"
import type { Path } from "./JsonText.ts"
import { rewriteValue, withoutWrapper } from "./TypedValues.ts"

/** A mistake, with the way to its value. */
export interface Fault {
  readonly path: Path
  readonly message: string
}

/** JSON in its strict form. Values that have a fault are as they were typed. */
export interface Rewritten {
  readonly json: unknown
  readonly faults: ReadonlyArray<Fault>
}

type JsonObject = Readonly<Record<string, unknown>>

export const isObject = (value: unknown): value is JsonObject => Predicate.isObject(value)

/** What a schema reads at its top level. The schemas of its fields and entries stay whole. */
export const encodedOf = (ast: SchemaAST.AST): SchemaAST.AST => {
  if (ast.encoding !== undefined) return encodedOf(ast.encoding.at(-1)!.to)
  if (ast._tag === "Suspend") return encodedOf(ast.thunk())
  // `Schema.optional` is a union with undefined, which JSON does not have.
  const members = ast._tag === "Union" ? ast.types.filter(({ _tag }) => _tag !== "Undefined") : []
  return members.length === 1 ? encodedOf(members[0]!) : ast
}

/** The schema of a field or of a list's entry. Undefined if there is no such field. */
export const schemaWithin = (outer: SchemaAST.AST, key: PropertyKey): SchemaAST.AST | undefined => {
  const ast = encodedOf(outer)
  if (ast._tag === "Arrays") return typeof key === "number" ? ast.elements[key] ?? ast.rest[0] : undefined
  if (ast._tag !== "Objects") return undefined
  return (ast.propertySignatures.find(({ name }) => name === key) ?? ast.indexSignatures[0])?.type
}

/** Moves each field with a dotted name into its section: `"l1.url"` into `"l1"`. */
const nestDotted = (ast: SchemaAST.AST, object: JsonObject): ReadonlyMap<string, unknown> => {
  const fields = new Map(Object.entries(object))
  for (const [name, section] of sectionsOf(ast)) {
    const own = fields.has(name) ? fields.get(name) : {}
    const dotted = [...fields].filter(([key]) => key.startsWith(`${name}.`) && schemaWithin(ast, key) === undefined)
    if (dotted.length === 0 || !isObject(own) || encodedOf(section)._tag !== "Objects") continue
    for (const [key] of dotted) fields.delete(key)
    fields.set(name, {
      ...own,
      ...Object.fromEntries(dotted.map(([key, value]) => [key.slice(name.length + 1), value]))
    })
  }
  return fields
}

/** The names and schemas of the fields that a schema reads. */
export const sectionsOf = (outer: SchemaAST.AST): ReadonlyArray<readonly [string, SchemaAST.AST]> => {
  const ast = encodedOf(outer)
  return ast._tag === "Objects" ? ast.propertySignatures.map(({ name, type }) => [String(name), type]) : []
}

/** Wraps a JSON value as a rewriting result without faults. */
const unchanged = (json: unknown): Rewritten => ({ json, faults: [] })

/** Rewrites the fields of an object or the entries of a list. */
const rewriteEntries = <K extends PropertyKey>(
  ast: SchemaAST.AST,
  entries: Iterable<readonly [K, unknown]>,
  folder: string,
  name: string
) => {
  const rewritten = [...entries].map(([key, value]) => {
    const schema = schemaWithin(ast, key)
    return {
      key,
      ...(schema === undefined ? unchanged(value) : rewriteJson(schema, value, folder, `${name}.${String(key)}`))
    }
  })
  return {
    entries: rewritten.map(({ json, key }) => [key, json] as const),
    faults: rewritten.flatMap(({ faults, key }) => faults.map((each) => ({ ...each, path: [key, ...each.path] })))
  }
}

/** Classifies a JSON value as "Arrays", "Objects" or "other", to match it with the members of a union. */
const shapeOfValue = (value: unknown): string => Array.isArray(value) ? "Arrays" : isObject(value) ? "Objects" : "other"

/** Classifies the JSON that a schema reads as "Arrays", "Objects" or "other". */
const shapeOfSchema = (ast: SchemaAST.AST): string => {
  const { _tag } = encodedOf(ast)
  return _tag === "Arrays" || _tag === "Objects" ? _tag : "other"
}

/** Whether the encoded side of a schema has this JSON, without faults. */
export const fits = (ast: SchemaAST.AST, { faults, json }: Rewritten): boolean =>
  faults.length === 0 && Schema.is(Schema.make<Schema.Codec<unknown>>(SchemaAST.toEncoded(ast)))(json)

/** Rewrites a value for the first member of a union that it fits. */
const rewriteUnion = ({ types }: SchemaAST.Union, value: unknown, folder: string, name: string): Rewritten => {
  const members = types.filter((ast) => shapeOfSchema(ast) === shapeOfValue(value))
  const attempts = members.map((ast) => rewriteJson(ast, value, folder, name))
  if (attempts.length === 1) return attempts[0]!
  return attempts.find((attempt, i) => fits(members[i]!, attempt)) ?? unchanged(value)
}

/**
 * Rewrites JSON for a schema. What it does not understand stays as it is, for the schema to refuse.
 *
 * @param folder at which relative paths start
 * @param name of the field or flag that has this JSON
 */
export const rewriteJson = (schema: SchemaAST.AST, given: unknown, folder: string, name = ""): Rewritten => {
  const ast = encodedOf(schema)
  const json = withoutWrapper(given)
  if (ast._tag === "Union") return rewriteUnion(ast, json, folder, name)
  if (ast._tag === "Objects") {
    if (!isObject(json)) return unchanged(json)
    const { entries, faults } = rewriteEntries(ast, nestDotted(ast, json), folder, name)
    return { json: Object.fromEntries(entries), faults }
  }
  if (ast._tag === "Arrays") {
    // A single word is a list of one.
    const list: unknown = typeof json === "string" && /^[^\s,]+$/.test(json) ? [json] : json
    if (!Array.isArray(list)) return unchanged(json)
    const { entries, faults } = rewriteEntries(ast, list.entries(), folder, name)
    return { json: entries.map(([, value]) => value), faults }
  }
  return Result.match(rewriteValue(ast, json, folder, name), {
    onSuccess: unchanged,
    onFailure: (form) => ({ json, faults: [{ path: [], message: `Expected ${form}` }] })
  })
}
