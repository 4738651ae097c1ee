/**
 * What `propose`, `review`, `validator approve` and `decide` share.
 */
import { Effect, Option, Predicate } from "effect"
import { Argument, Flag } from "effect/cli"
import { decodeDocument, readDocument } from "../../platform/config/ConfigurationFile.ts"
import { type AnyProposal, Proposal, refuse } from "../../rollup/decisions/Proposal.ts"
import { type FileStep, openConfig, openJoin, type RollupFiles } from "../../rollup/decisions/RollupFiles.ts"
import { isSafeFile, readSafeFile } from "../../rollup/decisions/SafeFile.ts"
import { findRollupFile } from "./rollupFile.ts"
import { l1Flag } from "./urlFlags.ts"
import { l1Variable } from "../../chains/UrlsVariable.ts"
import * as Shared from "./sharedFlags.ts"

const config = Shared.config.pipe(
  Flag.withDescription("The rollup's configuration (default without --join: rollup.json)")
)

export const rollupFlags = { config: Flag.optional(config), join: Flag.optional(Shared.join), l1: l1Flag }

export const proposalFile = Argument.String("file").pipe(
  Argument.withDescription("The file that `lignum propose` wrote")
)

export const builtKeys = Shared.keys.pipe(
  Flag.withDescription("Refuse an upgrade to other keys than this folder's; repeatable"),
  Flag.atLeast(0)
)

/** Reads a proposal from a file of `lignum propose`, in lignum's own format or the Safe's. Fails for any other file. */
export const readProposal = Effect.fnUntraced(function*(file: string): FileStep<AnyProposal> {
  if (yield* isSafeFile(file)) return yield* readSafeFile(file)
  const document = yield* readDocument(file, "lignum propose")
  if (Predicate.hasProperty(document.json, "decision")) return yield* decodeDocument(Proposal, document)
  return yield* refuse(
    `${file} is not a proposal, because it has no field \`decision\`. Pass the file that \`lignum propose\` wrote`
  )
})

interface RollupFlags {
  readonly config: Option.Option<string>
  readonly join: Option.Option<string>
  readonly l1: string | undefined
}

/**
 * Loads the rollup's files and L1 URL from `rollup.json`, or from `--join` and `--l1`. Fails for another mix of those
 * flags.
 */
export const openRollup = Effect.fnUntraced(function*({ config, join, l1 }: RollupFlags): FileStep<RollupFiles> {
  if (Option.isNone(join) && l1 === undefined) {
    return yield* openConfig(yield* findRollupFile(config, "--join join.json and --l1 URL"))
  }
  const url = l1 ?? (yield* l1Variable)
  if (Option.isNone(config) && Option.isSome(join) && url !== undefined) return yield* openJoin(join.value, url)
  return yield* refuse("name the rollup either with --config rollup.json, or with --join join.json and --l1 URL")
})
