/**
 * Makes the JSON Schemas of the files that users write, from the schemas that decode those files.
 *
 * Effect's generator alone describes the strict form, in which an amount has no unit, so an editor would mark
 * "0.1 ETH" as wrong. These schemas describe the forms that the manual uses. lignum itself also reads sloppier ones.
 */
import { Schema, SchemaAST } from "effect"
import { Scenario } from "../../../src/laboratory/market/ScenarioFile.ts"
import { defaultOf } from "../../../src/platform/config/ConfigurationFields.ts"
import { encodedOf, sectionsOf } from "../../../src/platform/config/TypedJson.ts"
import { annotationOf, hasCheck } from "../../../src/platform/config/TypedValues.ts"
import { CommandManifest } from "../../../src/proofs/command/CommandManifest.ts"
import { NodeConfig } from "../../../src/prover/node/NodeConfig.ts"
import { baseDefaults } from "../../../src/rollup/config/Defaults.ts"
import { StatedRollup, StatedTerms } from "../../../src/rollup/config/RollupFile.ts"
import { overlay } from "../../../src/rollup/config/RollupValues.ts"
import { waivable } from "../../../src/rollup/config/Stated.ts"

type Json = Record<string, any>

const number = "[0-9.][0-9.,_ eE+-]*"
const unit = "([eE][tT][hH]([eE][rR])?|[gG]?[wW][eE][iI])"

/** Patterns for texts that a function checks, by what their schemas say that they expect. */
const patterns: ReadonlyArray<readonly [RegExp, string]> = [
  [/^an amount with its unit/, `^(0|${number}${unit})$`],
  [/^a finite duration/, "^(0|[0-9.pP].*[a-zA-Z])$"],
  [/^a percentage/, "^[0-9.]+ *(%|percent)$"],
  [/^an address like http/, "^https?://"]
]

/** Effect's generator leaves out regular expressions. */
const patternOf = (ast: SchemaAST.AST): string | undefined => {
  const checks = ast.checks?.map(({ annotations }) => annotations?.representation)
  return checks?.find((check) => check?.id === "effect/schema/isPattern")?.payload.source ??
    patterns.find(([expected]) => expected.test(String(annotationOf(ast, "expected"))))?.[1]
}

const valueOf = (ast: SchemaAST.AST): Json => {
  const typedAs = annotationOf(ast, "typedAs")
  if (typedAs === "wei") return { type: "string", pattern: `^([0-9_]+|${number}${unit})$` }
  if (typedAs === "address") return { type: "string", pattern: "^0x[0-9a-fA-F]{40}$" }
  if (hasCheck(ast, "isStringBigInt")) return { anyOf: [{ type: "integer" }, { type: "string", pattern: "^[0-9_]+$" }] }
  // JSON has no NaN and no infinity, which Effect's form would add.
  if (ast._tag === "Number" && ast.checks === undefined) return { type: "number" }
  const pattern = patternOf(ast)
  return pattern === undefined ? Schema.toJsonSchemaDocument(Schema.make(ast)).schema : { type: "string", pattern }
}

const fieldOf = (ast: SchemaAST.AST, isPartial: boolean): Json => {
  const usual = defaultOf({ schema: Schema.make(ast) })
  const description = ast.context?.annotations?.description
  return {
    description,
    ...jsonSchemaOf(ast, isPartial),
    // The fields of a section show their own defaults. A description states one that depends on other values.
    ...typeof usual !== "object" && !statesDefault(description) && { default: usual }
  }
}

const sectionOf = (ast: SchemaAST.AST, isPartial: boolean): Json => {
  const fields = sectionsOf(ast)
  const required = fields.flatMap(([name, type]) => SchemaAST.isOptional(SchemaAST.toEncoded(type)) ? [] : [name])
  return {
    type: "object",
    properties: Object.fromEntries(fields.map(([name, type]) => [name, fieldOf(type, isPartial)])),
    ...!isPartial && required.length > 0 && { required },
    additionalProperties: false
  }
}

/** @param isPartial whether the file may leave out any field, because other places can supply it */
const jsonSchemaOf = (outer: SchemaAST.AST, isPartial = false): Json => {
  const ast = encodedOf(outer)
  if (ast._tag === "Objects") return sectionOf(ast, isPartial)
  if (ast._tag === "Arrays") {
    return { type: "array", items: jsonSchemaOf(ast.rest[0]!), ...ast.elements.length > 0 && { minItems: 1 } }
  }
  if (ast._tag !== "Union") return valueOf(ast)
  return ast.types.every(SchemaAST.isLiteral)
    ? { enum: ast.types.map(({ literal }) => literal) }
    : { anyOf: ast.types.map((type) => jsonSchemaOf(type, isPartial)) }
}

const Defaulted = Schema.Struct({ ...StatedTerms.fields, source: StatedRollup.fields.source })
const values = { source: { kind: "evm" }, market: {} }

/** The resolver's defaults that are the same for every rollup, as JSON. */
export const rollupDefaults: Json = Schema.encodeSync(Defaulted)(overlay(baseDefaults(values), values))
delete rollupDefaults.source.kind

/** A description states a default that depends on other values. */
export const statesDefault = (description: string | undefined): boolean => / Default: /.test(description)

const showDefaults = (schema: Json, defaults: Json): void => {
  for (const [name, value] of Object.entries(defaults)) {
    const field = schema.properties[name]
    if (statesDefault(field.description) || name === "shares") continue
    if (typeof value === "object") showDefaults(field, value)
    else field.default = value
  }
}

/** Adds what `readRollupFile` does before it decodes: it reads validators' files, and resolves the defaults. */
const rollupSchema = (): Json => {
  const schema = jsonSchemaOf(StatedRollup.ast)
  const { validators } = schema.properties
  validators.items = { anyOf: [{ type: "string" }, validators.items] }
  showDefaults(schema, rollupDefaults)
  for (const name of waivable) {
    const { description, ...stated } = schema.properties[name]
    schema.properties[name] = { description, anyOf: [{ const: "none" }, stated] }
  }
  const sizes = ["blockGas", "blockTime", "checkpointInterval"]
  const anyOf = [{ required: sizes }, { required: ["source"] }]
  return { ...schema, anyOf, oneOf: [{ required: ["genesis"] }, { required: ["source"] }] }
}

/** Editors support draft 7 best. */
const fileOf = (title: string, schema: Json): Json => ({
  $schema: "http://json-schema.org/draft-07/schema#",
  title,
  ...schema,
  properties: { $schema: { description: "The path or URL of this schema", type: "string" }, ...schema.properties }
})

export const jsonSchemas: Readonly<Record<string, Json>> = {
  prover: fileOf("The configuration of a lignum prover", jsonSchemaOf(NodeConfig.ast, true)),
  rollup: fileOf("The configuration of a lignum rollup", rollupSchema()),
  manifest: fileOf("The manifest of a proof system that is a command or a library", jsonSchemaOf(CommandManifest.ast)),
  scenario: fileOf("A scenario for lignum simulate", jsonSchemaOf(Scenario.ast))
}
