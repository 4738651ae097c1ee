/**
 * Warns a program that embeds lignum of an unpatched Node. Only the command can switch to the bundled one.
 */
import { Context, Effect } from "effect"
import { unpatchedWarning } from "./NodeChoice.ts"

/** The command turns this off, because it prints the same warning at its start. */
export const NodeWarning = Context.Reference<string | undefined>("lignum/NodeWarning", {
  defaultValue: () => unpatchedWarning(process.versions.node)
})

/** Logs a warning if this Node lacks a security fix, unless `NodeWarning` is turned off. */
export const warnOfNode: Effect.Effect<void> = Effect.gen(function*() {
  const warning = yield* NodeWarning
  if (warning !== undefined) yield* Effect.logWarning(warning)
})
