/**
 * Fields of a configuration. Their schema gives each its help text, and its names in a file, in the environment and on
 * the command line: `l1.keyFile` is `LIGNUM_L1_KEY_FILE` and `--l1-key-file`.
 */
import { Effect, Option, Result, Schema, SchemaAST } from "effect"
import { existsSync } from "node:fs"
import { resolve } from "node:path"
import { ConfigurationUnusable, decodeConfiguration } from "./ConfigurationFile.ts"
import { parseJson } from "./JsonText.ts"
import { encodedOf, fits, isObject, rewriteJson, sectionsOf } from "./TypedJson.ts"
import { needsShell } from "./TypedPath.ts"

export { isObject }

/** Gives a field its help text. If the field is also a flag, that is an imperative of up to 80 characters. */
export const field = <S extends Schema.Top>(description: string, schema: S): S["Rebuild"] =>
  schema.annotateKey({ description })

/**
 * A field with the path of a file or folder. It is relative to the file that contains it, or else to the working
 * directory.
 */
export const file = <S extends Schema.Top>(description: string, schema: S): S["Rebuild"] =>
  schema.annotateKey({ description, isPath: true })

/** A field with the path of a file that has a secret. */
export const secretFile = <S extends Schema.Top>(description: string, schema: S): S["Rebuild"] =>
  schema.annotateKey({ description, isPath: true, isSecretFile: true })

/** A field with a program: its path, or its name in `PATH`. */
export const program = <S extends Schema.Top>(description: string, schema: S): S["Rebuild"] =>
  schema.annotateKey({ description, isProgram: true })

export interface Field {
  /** Its name in a file, like `l1.keyFile`. */
  readonly name: string
  /** Its name in the environment. */
  readonly variable: string
  /** Its name on the command line, without the dashes. */
  readonly flag: string
  readonly description: string
  readonly isPath: boolean
  readonly isProgram: boolean
  readonly isSecretFile: boolean
  readonly schema: Schema.Codec<unknown, unknown>
}

/** The fields below a schema that have a help text. */
export const fieldsOf = (schema: Schema.Top): ReadonlyArray<Field> => {
  const below = (prefix: string, ast: SchemaAST.AST): ReadonlyArray<Field> =>
    sectionsOf(ast).flatMap(([key, type]) => {
      const name = `${prefix}${key}`
      const { description, isPath, isProgram, isSecretFile } = type.context?.annotations ?? {}
      if (description === undefined) return below(`${name}.`, type)
      const flag = name.replace(/[A-Z]/g, (letter) => `-${letter}`).replaceAll(".", "-").toLowerCase()
      const variable = `LIGNUM_${flag.replaceAll("-", "_").toUpperCase()}`
      const kind = { isPath: isPath === true, isProgram: isProgram === true, isSecretFile: isSecretFile === true }
      return [{
        name,
        variable,
        flag,
        description: String(description),
        ...kind,
        schema: Schema.make<Field["schema"]>(type)
      }]
    })
  return below("", schema.ast)
}

/** Whether a field is either true or false. */
export const isSwitch = ({ schema }: Field): boolean => SchemaAST.toEncoded(schema.ast)._tag === "Boolean"

/** A field's default as JSON, or undefined. */
export const defaultOf = ({ schema }: Pick<Field, "schema">): unknown => {
  const alone = Schema.Struct({ value: schema })
  return Option.getOrUndefined(
    Option.map(Schema.decodeUnknownOption(alone)({}), (given) => Schema.encodeSync(alone)(given).value)
  )
}

/** A field's value as a person would write it. */
export const textOf = (value: unknown): string =>
  value === undefined ? "" : typeof value === "string" ? value : JSON.stringify(value)

/** Adds to a JSON value the fields that it lacks, at any depth. */
export const complete = (own: unknown, common: unknown): unknown =>
  isObject(own) && isObject(common)
    ? {
      ...common,
      ...Object.fromEntries(
        Object.entries(own).map(([name, value]) => [name, name in common ? complete(value, common[name]) : value])
      )
    }
    : own

/** What a JSON value has in a field, or undefined. */
export const valueAt = (json: unknown, name: string): unknown =>
  name.split(".").reduce(
    (within, key) => isObject(within) && Object.hasOwn(within, key) ? within[key] : undefined,
    json
  )

/** A JSON object with only this field. */
export const objectWith = (name: string, value: unknown): unknown =>
  name.split(".").reduceRight((within, key) => ({ [key]: within }), value)

/** Whether a schema, or any member of its union, is encoded as an array. */
const readsList = (schema: SchemaAST.AST): boolean => {
  const ast = encodedOf(schema)
  return ast._tag === "Union" ? ast.types.some(readsList) : ast._tag === "Arrays"
}

/** Reads a field from text, which may be JSON, a list with commas, or the value itself. */
const readText = Effect.fnUntraced(function*({ name, schema }: Field, text: string, source: string) {
  const parsed = parseJson(text)
  // In a text that is not meant as JSON, // begins no comment.
  const asJson = Result.isSuccess(parsed) && /^\s*["[{]/.test(text) ? [parsed.success.json] : []
  const list = text.split(",").map((entry) => entry.trim()).filter((entry) => entry !== "")
  const readings = [...asJson, ...(text.includes(",") ? [list, text] : [text, list])]
  const fitting = readings.map((value) => rewriteJson(schema.ast, value, process.cwd(), name)).find((value) =>
    fits(schema.ast, value)
  )
  if (fitting === undefined && Result.isFailure(parsed) && /^\s*[[{]/.test(text))
    return yield* new ConfigurationUnusable({ path: source, reason: parsed.failure })
  const value = fitting?.json ?? asJson[0] ?? (text.includes(",") && readsList(schema.ast) ? list : text)
  yield* decodeConfiguration(schema, source)(value)
  return value
})

/**
 * Reads fields from texts. Empty texts count as absent.
 *
 * @param textOf a field
 * @param nameOf a field where the texts come from, for messages
 */
export const readTexts = Effect.fnUntraced(function*(
  fields: ReadonlyArray<Field>,
  textOf: (field: Field) => string | undefined,
  nameOf: (field: Field) => string
): Effect.fn.Return<unknown, ConfigurationUnusable> {
  let json: unknown = {}
  for (const field of fields) {
    const text = textOf(field) ?? ""
    if (text.trim() !== "") json = complete(json, objectWith(field.name, yield* readText(field, text, nameOf(field))))
  }
  return json
})

/** A program's path starts at the folder, unless only the working directory has it. */
const programFrom = (folder: string, value: unknown): unknown => {
  if (typeof value !== "string" || !value.includes("/") || needsShell(value, folder)) return value
  return existsSync(value) && !existsSync(resolve(folder, value)) ? resolve(value) : resolve(folder, value)
}

/** Makes the paths in a JSON value absolute. Addresses stay as they are, and so do paths that will be refused. */
export const withPathsFrom = (folder: string, fields: ReadonlyArray<Field>, json: unknown): unknown => {
  const absolute = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(absolute)
    return typeof value !== "string" || value.includes("://") || needsShell(value, folder)
      ? value
      : resolve(folder, value)
  }
  return fields.reduce((all, { isPath, isProgram, name }) => {
    const value = isPath || isProgram ? valueAt(json, name) : undefined
    return value === undefined
      ? all
      : complete(objectWith(name, isProgram ? programFrom(folder, value) : absolute(value)), all)
  }, json)
}
