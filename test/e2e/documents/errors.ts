/**
 * Makes `docs/reference/errors.md` from the errors of the contracts and their notices.
 */
import { globSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { packageRoot } from "../../../src/platform/process/Folders.ts"

/** Joins the lines of a notice, and leaves its parameters out. */
const oneLine = (notice: string): string => notice.replaceAll(/\n\s*\/\/\/ /g, " ").replace(/ @param.*/, "")

/** A row for each error in a Solidity source. */
const rowsOf = (file: string): ReadonlyArray<string> =>
  Array.from(
    readFileSync(join(packageRoot, file), "utf8").matchAll(/@notice ((?:.*\n\s*\/\/\/ )*.*)\n\s*error (\w+\(.*\));/g),
    ([, notice, error]) => `| \`${error!}\` | ${oneLine(notice!)} |\n`
  )

const table = (): string => {
  const files = globSync("contracts/src/**/*.sol", { cwd: packageRoot, exclude: ["contracts/src/examples"] })
  return [...new Set(files.flatMap(rowsOf))].toSorted((left, right) => left.localeCompare(right, "en")).join("")
}

export const errorsPage = (): string => `# Errors

A command that fails says what failed, why, and what to do.

| exit code | means |
| --- | --- |
| 2 | an error that you can fix, also a full disk that took only a part of the output |
| 1 | a retry may help: L1, a database or an operator's first host does not answer, a database file is locked, or the machine lacks the address to listen on. Or lignum has a defect, which you should report |
| 130, 143 | Ctrl-C (SIGINT) or SIGTERM has stopped the command before its result. A transaction that it has sent may still be included |

These commands run until you stop them, and then exit with 0: \`up\`, \`join\`, \`node\`, \`post\`, \`rpc\`, \`validator run\`,
\`watch\` without \`--once\`, the live view of \`status\`, and \`devnet\` without \`--until-updates\`. A stopped tour or scenario exits with 1.

A running node does not exit when L1, the ledger or its database fails. It raises an alarm:
[conditions.md](conditions.md) lists them.

## Errors of the contracts

When a contract refuses a call, the message names one of these errors. Its name begins with the
[rule](../spec/README.md) that the call breaks: \`ST6\` is ST-6.

| error | means |
| --- | --- |
${table()}`
