/** Programs that the tests of a managed Postgres need. */
import { existsSync } from "node:fs"
import { delimiter, join } from "node:path"

const find = (name: string, ...more: ReadonlyArray<string>): string | undefined =>
  [...(process.env.PATH ?? "").split(delimiter), ...more].map((folder) => join(folder, name)).find(existsSync)

/** Debian installs it outside of a user's PATH. */
export const pgbouncerProgram = (): string | undefined => find("pgbouncer", "/usr/sbin")

export const opensslProgram = (): string | undefined => find("openssl")
