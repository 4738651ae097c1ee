/**
 * Makes the tables of fields in `docs/reference/configuration.md` and `docs/rollup/fields.md` from their schemas.
 *
 * Some defaults of a node follow from its rollup. `SampleChain.slow.test.ts` deploys the default rollup, and records them
 * in `sampleDefaults.json`.
 */
import { SchemaAST } from "effect"
import { exactAmount } from "../../../src/domain/Ether.ts"
import { nodeFields } from "../../../src/prover/node/NodeConfig.ts"
import { defaultOf, type Field, textOf, valueAt } from "../../../src/platform/config/ConfigurationFields.ts"
import { jsonSchemas } from "./jsonSchemas.ts"
import sampleDefaults from "./sampleDefaults.json" with { type: "json" }
import { withTables } from "./tables.ts"

const header = ["Field", "Meaning", "Default"]

const code = (text: string): string => text === "" ? "" : `\`${text}\``

/** A field's default as people type it: an amount has its unit. */
const shownDefault = (field: Field): string => {
  const text = textOf(defaultOf(field))
  const isAmount = SchemaAST.resolve(SchemaAST.toEncoded(field.schema.ast))?.typedAs === "wei"
  return isAmount && text !== "" ? exactAmount(BigInt(text)) : text
}

/** The default with the default rollup comes first. The schema's own default applies only without a settlement fund. */
const defaultCell = (field: Field): string => {
  const ofSchema = code(shownDefault(field))
  const ofRollup = valueAt(sampleDefaults, field.name)
  if (ofRollup === undefined) return ofSchema
  return `${code(textOf(ofRollup))} on the sample chain${ofSchema === "" ? "" : `, and ${ofSchema} without a fund`}`
}

export const configurationPage = (): string =>
  withTables("docs/reference/configuration.md", header, [
    nodeFields.map((field) => [code(field.name), field.description, defaultCell(field)])
  ])

/** A row for each described field below a JSON Schema. A description states a default that the schema cannot. */
const rowsOf = (schema, prefix = "") =>
  Object.entries(schema.properties ?? {}).filter(([key]) => key !== "$schema").flatMap(([key, field]) => {
    const below = rowsOf(field.anyOf?.[0].const === "none" ? field.anyOf[1] : field, `${prefix}${key}.`)
    if (field.description === undefined) return below
    const [meaning, stated] = field.description.split(". Default: ")
    const choices = field.enum?.length > 1 && typeof field.enum[0] === "string"
      ? `: ${field.enum.map(code).join(", ")}`
      : ""
    const usual = textOf(field.default).replace(/^(\d+) wei$/, (_, wei) => exactAmount(BigInt(wei))).replace(
      /^0x0+$/,
      "0x00…"
    )
    return [[code(prefix + key), meaning + choices, stated ?? code(usual)], ...below]
  })

export const fieldsPage = (): string => {
  const rows = rowsOf(jsonSchemas.rollup)
  const sections = ["l1", "source", "genesis", "market", "parameters"]
  const sectionOf = ([name]) => sections.find((section) => name.startsWith(`\`${section}.`))
  const tables = [undefined, ...sections].map((section) => rows.filter((row) => sectionOf(row) === section))
  return withTables("docs/rollup/fields.md", header, [...tables, rowsOf(jsonSchemas.manifest)])
}
