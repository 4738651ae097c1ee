/**
 * Gives a new prover the rollup's `join.json` from its link.
 */
import { Effect, Exit } from "effect"
import { existsSync, rmSync } from "node:fs"
import { dirname, join as joinPaths } from "node:path"
import { readJoinFile } from "../../chains/JoinFile.ts"
import { ensureJoinFileFromLink } from "../../chains/link/Copy.ts"
import { filesOfCopy } from "../../chains/link/Origin.ts"
import { l1Variable } from "../../chains/UrlsVariable.ts"
import { mockFolder } from "./keyConsent.ts"
import { askForAnyProvider, type ScopedStep } from "./questions.ts"

interface Given {
  readonly config: string
  readonly join: string
  readonly l1: string | undefined
  readonly provingKeys: ReadonlyArray<string>
}

/** The flags that point to a link's copy. */
export interface Linked extends Omit<Given, "config"> {
  readonly l1: string
}

/**
 * Fetches `join.json` into the configuration's folder, and returns the flags that point to the copy. Removes a new copy
 * if the command fails.
 */
export const fetchBeside = Effect.fnUntraced(function*(given: Given): ScopedStep<Linked> {
  const beside = (name: string): string => joinPaths(dirname(given.config), name)
  const join = beside("join.json")
  const l1 = given.l1 ?? (yield* l1Variable) ?? (yield* askForAnyProvider)
  const made = existsSync(join) ? [] : filesOfCopy(join)
  const remove = Effect.sync(() => made.forEach((file) => rmSync(file, { force: true })))
  yield* Effect.addFinalizer((exit) => Exit.isSuccess(exit) ? Effect.void : remove)
  yield* ensureJoinFileFromLink(given.join, join, l1)
  // The mock is part of this installation, so it needs no consent.
  const isMock = "stand-in" in (yield* readJoinFile(join)).proofSystems && !existsSync(beside("keys"))
  return { join, l1, provingKeys: given.provingKeys.length === 0 && isMock ? [mockFolder] : given.provingKeys }
})
