/** Finds programs that only some tests need. */
import { existsSync } from "node:fs"
import { delimiter, join } from "node:path"

const find = (name: string, ...more: ReadonlyArray<string>): string | undefined =>
  [...(process.env.PATH ?? "").split(delimiter), ...more].map((folder) => join(folder, name)).find(existsSync)

/** Debian installs it outside of a user's PATH. */
export const pgbouncerProgram = (): string | undefined => find("pgbouncer", "/usr/sbin")

export const opensslProgram = (): string | undefined => find("openssl")

/** Says which of the programs are not in the PATH. Returns undefined if all are. */
export const whyNotAll = (...names: ReadonlyArray<string>): string | undefined => {
  const missing = names.filter((name) => find(name) === undefined)
  return missing.length > 0 ? `They need these programs in the PATH: ${missing.join(", ")}.` : undefined
}
