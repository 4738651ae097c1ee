/**
 * The Solidity compiler from npm, a WebAssembly program. Loading this module takes about a second.
 */
import { createRequire } from "node:module"

const require = createRequire(import.meta.url)

/**
 * Caches the entries of a table of functions. solc makes every call that may throw through JavaScript, and looks up its
 * target each time. Without the cache, these lookups take more than a quarter of a compilation.
 */
const cacheEntries = (table: WebAssembly.Table): void => {
  const get = table.get.bind(table)
  const set = table.set.bind(table)
  const entries = Array.from<unknown>({ length: table.length })
  table.get = (index: number) => entries[index] ??= get(index)
  table.set = (index: number, entry: unknown) => {
    set(index, entry)
    entries[index] = entry
  }
}

const { asm: programExports } = require("solc/soljson.js") as { readonly asm: WebAssembly.Exports }
for (const each of Object.values(programExports)) if (each instanceof WebAssembly.Table) cacheEntries(each)

export const solc = require("solc") as {
  /** Takes standard JSON input, and returns standard JSON output. It blocks the thread for seconds. */
  readonly compile: (input: string) => string
}
