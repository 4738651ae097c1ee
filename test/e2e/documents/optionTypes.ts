/**
 * Makes the types of the library's options from the schemas that decode them. An editor shows only comments, and a type
 * that TypeScript derives from a schema has none.
 */
import { Schema, SchemaAST } from "effect"
import { defaultOf } from "../../../src/platform/config/ConfigurationFields.ts"
import { encodedOf, sectionsOf } from "../../../src/platform/config/TypedJson.ts"
import { annotationOf, hasCheck, isAmount } from "../../../src/platform/config/TypedValues.ts"
import { OfCluster, OfNode } from "../../../src/prover/connectToNode.ts"
import { NodeConfig } from "../../../src/prover/node/NodeConfig.ts"
import { JoiningHost } from "../../../src/prover/runHost.ts"
import { rollupDefaults, statesDefault } from "./jsonSchemas.ts"
import { StatedTerms } from "../../../src/rollup/config/RollupFile.ts"

const secret = "Redacted.Redacted<string>"

const textOf = (ast, name) => {
  if (String(annotationOf(ast, "expected")).startsWith("a finite duration")) return ["string", "Duration.Duration"]
  if (isAmount(ast) || hasCheck(ast, "isStringBigInt")) return ["string", "bigint"]
  return annotationOf(ast, "typedAs") === "url" || name === "database" ? ["string", secret] : ["string"]
}

/** The members of a value's type. In so many `partial` levels, every field is optional. */
const membersOf = (outer, name, indent, partial) => {
  const ast = encodedOf(outer)
  switch (ast._tag) {
    case "Objects":
      return [sectionOf(ast, indent, partial)]
    case "Arrays":
      return [`ReadonlyArray<${typeOf(ast.rest[0], name, indent, 0)}>`]
    case "Union":
      return ast.types.flatMap((type) => membersOf(type, name, indent, partial))
    case "Literal":
      return [JSON.stringify(ast.literal)]
    case "String":
    case "TemplateLiteral":
      return textOf(ast, name)
    case "Number":
      return /gas/i.test(name) ? ["number", "bigint"] : ["number"]
    case "Boolean":
    case "Null":
    case "Undefined":
      return [ast._tag.toLowerCase()]
  }
  throw new Error(`${name} is a ${ast._tag}, for which there is no type yet`)
}

const typeOf = (...args) => [...new Set(membersOf(...args))].join(" | ")

/** Pairs the schema of each field of `rollup.json` with the resolver's default. */
const withDefaults = (ast, defaults) =>
  sectionsOf(ast).flatMap(([name, type]) => {
    const isShown = defaults?.[name] !== undefined && name !== "shares" &&
      !statesDefault(type.context?.annotations?.description)
    return isShown ? [[type, defaults[name]], ...withDefaults(type, defaults[name])] : []
  })
const resolverDefaults = new Map(withDefaults(StatedTerms.ast, rollupDefaults))

const fieldOf = ([name, ast], indent, partial) => {
  const usual = resolverDefaults.get(ast) ?? defaultOf({ schema: Schema.make(ast) })
  const description = ast.context?.annotations?.description
  const ending = usual === undefined || typeof usual === "object" ? "" : ` Default: ${JSON.stringify(usual)}.`
  const itself = /^(key|password|secret|token)File$/.exec(name)?.[1]
  const encoded = SchemaAST.toEncoded(ast)
  const isOptional = itself !== undefined || SchemaAST.isOptional(encoded) || (partial > 0 && name !== "data")
  const orNone = ast === StatedTerms.fields.market.ast ? ` | "none"` : ""
  const orUndefined = encoded.types?.some(({ _tag }) => _tag === "Undefined") ? " | undefined" : ""
  return [
    ...description === undefined ? [] : [`/** ${description}.${ending} */`],
    `readonly ${name}${isOptional ? "?" : ""}: ${typeOf(ast, name, indent, partial - 1)}${orNone}${orUndefined}`,
    ...itself === undefined
      ? []
      : [`/** The ${itself} itself, in the place of \`${name}\`. */`, `readonly ${itself}?: ${secret}`]
  ]
}

const sectionOf = (ast, indent, partial) => {
  const lines = sectionsOf(ast).flatMap((field) => fieldOf(field, `${indent}  `, partial))
  return `{\n${lines.map((line) => `${indent}  ${line}\n`).join("")}${indent}}`
}

const declared = (name, schema, partial = 0) => `export type ${name} = ${sectionOf(schema.ast, "", partial)}\n`

export const optionTypes = [
  "// The types of the library's options. `npm run -s units -- test/e2e/documents -u` writes this file from the schemas.",
  `import type { Duration, Redacted } from "effect"\n`,
  declared("NodeFields", NodeConfig, 2),
  declared("HostFields", JoiningHost),
  declared("SingleNodeLocation", OfNode),
  declared("ClusterLocation", OfCluster),
  declared("RollupFields", StatedTerms)
].join("\n")
