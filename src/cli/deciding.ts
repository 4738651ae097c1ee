/**
 * What `propose`, `validator approve` and `decide` share.
 */
import { Effect, Option } from "effect"
import { Flag } from "effect/cli"
import { refuse } from "../rollup/decisions/Proposal.ts"
import { type FileStep, openConfig, openJoin, type RollupFiles } from "../rollup/decisions/RollupFiles.ts"
import { ProviderList } from "./providerList.ts"
import { findRollupFile } from "./rollupFile.ts"

const config = Flag.String("config").pipe(
  Flag.withDescription("The rollup's configuration (default without --join: rollup.json)")
)
export const join = Flag.String("join").pipe(Flag.withDescription("The rollup's join.json"))
export const l1 = Flag.String("l1").pipe(
  Flag.withSchema(ProviderList),
  Flag.withDescription("JSON-RPC URL of L1. Repeat it for further providers")
)

export const rollupFlags = { config: Flag.optional(config), join: Flag.optional(join), l1: Flag.atLeast(l1, 0) }

interface RollupFlags {
  readonly config: Option.Option<string>
  readonly join: Option.Option<string>
  readonly l1: ReadonlyArray<string>
}

export const openRollup = Effect.fnUntraced(function*({ config, join, l1 }: RollupFlags): FileStep<RollupFiles> {
  if (Option.isNone(join) && l1.length === 0) {
    return yield* openConfig(yield* findRollupFile(config, "--join join.json and --l1 URL"))
  }
  if (Option.isNone(config) && Option.isSome(join) && l1.length > 0) return yield* openJoin(join.value, l1.join(","))
  return yield* refuse("name the rollup either with --config rollup.json, or with --join join.json and --l1 URL")
})
