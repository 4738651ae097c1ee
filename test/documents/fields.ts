/**
 * Makes the table of a node's fields in `docs/reference/configuration.md` from their schema.
 */
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { nodeFields } from "../../src/prover/node/NodeConfig.ts"
import { defaultOf, textOf } from "../../src/platform/config/ConfigurationFields.ts"
import { packageRoot } from "../../src/platform/process/Folders.ts"

const header = "| field | does | default |\n| --- | --- | --- |\n"

/** The document with the fields that the node has now. */
export const configurationPage = (): string => {
  const rows = nodeFields.map((field) => {
    const fallback = textOf(defaultOf(field))
    return `| \`${field.name}\` | ${field.description} |${fallback === "" ? "" : ` \`${fallback}\``} |\n`
  })
  const [before, after] = readFileSync(join(packageRoot, "docs/reference/configuration.md"), "utf8").split(header)
  return `${before}${header}${rows.join("")}${after!.replace(/^(\|.*\n)+/, "")}`
}
