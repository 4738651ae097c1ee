/**
 * Makes the table of a node's fields in `docs/reference/configuration.md` from their schema.
 */
import { SchemaAST } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { exactAmount } from "../../../src/domain/Ether.ts"
import { nodeFields } from "../../../src/prover/node/NodeConfig.ts"
import { defaultOf, type Field, textOf } from "../../../src/platform/config/ConfigurationFields.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"

const header = "| field | does | default |\n| --- | --- | --- |\n"

/** A field's default as people type it: an amount has its unit. */
const shownDefault = (field: Field): string => {
  const text = textOf(defaultOf(field))
  const isAmount = SchemaAST.resolve(SchemaAST.toEncoded(field.schema.ast))?.typedAs === "wei"
  return isAmount && text !== "" ? exactAmount(BigInt(text)) : text
}

/** The document with the fields that the node has now. */
export const configurationPage = (): string => {
  const rows = nodeFields.map((field) => {
    const fallback = shownDefault(field)
    return `| \`${field.name}\` | ${field.description} |${fallback === "" ? "" : ` \`${fallback}\``} |\n`
  })
  const [before, after] = readFileSync(join(packageRoot, "docs/reference/configuration.md"), "utf8").split(header)
  return `${before}${header}${rows.join("")}${after!.replace(/^(\|.*\n)+/, "")}`
}
