/**
 * The earlier texts of the contracts that a rollup's own verifier inherits. With them, a proving-key folder compiles to
 * the code that an earlier version has deployed from it.
 */
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import type { Hex } from "viem"
import { packageRoot } from "../../../platform/process/Folders.ts"
import { compileSource, type ContractsDoNotCompile } from "./ContractBuild.ts"

/** For each change, newest first, the contracts that were different before it. */
const releases = [
  // Up to version 0.10.0, the tree was computed without assembly.
  ["WorkVerifier"],
  // Up to version 0.7.0, the guard allowed only development chains, and left no mark.
  ["WorkVerifier", "DevelopmentOnly"]
]

/**
 * Reads a contract's earlier source from `contracts/src/earlier`, and returns it with the path of the file that it
 * replaces.
 */
const earlierText = (name: string): [file: string, text: string] => {
  return [`contracts/src/${name}.sol`, readFileSync(join(packageRoot, "contracts/src/earlier", `${name}.txt`), "utf8")]
}

/** The creation codes that earlier versions compiled from a verifier's source. Each is compiled only when it is run. */
export const earlierCodesOf = (
  file: string,
  folder: string
): ReadonlyArray<Effect.Effect<Hex, ContractsDoNotCompile>> =>
  releases.map((names) => {
    const compiling = Effect.suspend(() =>
      compileSource(file, { folder, instead: Object.fromEntries(names.map(earlierText)) })
    )
    return Effect.map(compiling, ({ bytecode }) => bytecode)
  })
