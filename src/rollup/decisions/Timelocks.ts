/**
 * Remembers under which file names a team has proposed or decided a successor.
 *
 * A team installs an upgrade by repeating `lignum decide proposal.json` a week later. Another decision may have taken
 * that name by then, and the shell overwrites approvals without asking. But `decide` must not install whatever is due:
 * a thief may have named it, or the team may only be confirming a switch-off. So a run stands for the successor only if
 * it names the successor's files, and an earlier run has confirmed the decision that they hold now.
 *
 * If the notes are lost, `lignum decide --install` still works.
 */
import { Array, Effect, type FileSystem, Schema } from "effect"
import { dirname, relative } from "node:path"
import { keccak256, stringToHex } from "viem"
import { Address, zeroAddress } from "../../domain/Hash.ts"
import { readConfigurationFile, writeJson } from "../../platform/config/ConfigurationFile.ts"
import type { Registry } from "./DecisionProgress.ts"
import { type AnyProposal, encodeProposal } from "./Proposal.ts"
import { beside, type FileStep, type RollupFiles } from "./RollupFiles.ts"

const Timelock = Schema.Struct({
  successor: Address,
  /** Relative to the folder of `join.json`. */
  files: Schema.Array(Schema.String),
  /** The proof systems whose switch-off it was known to undo when the team proposed it. */
  revives: Schema.Array(Schema.String),
  /** The hashes of the other proposals that `decide` has confirmed from those files. */
  confirmed: Schema.Array(Schema.String)
})
export type Timelock = typeof Timelock.Type

/** Returns the path of the `timelocks.json` beside `join.json`. */
const pathOf = ({ join }: RollupFiles): string => beside(join, "timelocks.json")

/** Returns the files' paths relative to the folder of `join.json`. */
const namesOf = ({ join }: RollupFiles, files: ReadonlyArray<string>): ReadonlyArray<string> => {
  return files.map((file) => relative(dirname(join), file))
}

/** Reads the entries of `timelocks.json`, or returns none if it is missing or damaged. */
const read = (rollup: RollupFiles): Effect.Effect<ReadonlyArray<Timelock>, never, FileSystem.FileSystem> => {
  return Effect.orElseSucceed(readConfigurationFile(Schema.Array(Timelock), pathOf(rollup)), () => [])
}

/** Changes a successor's entry in `timelocks.json`. A failure only logs a warning, so that it stops no decision. */
const update = Effect.fnUntraced(function*(
  rollup: RollupFiles,
  successor: Address,
  change: (known: Timelock | undefined) => Timelock | undefined
): FileStep<void> {
  const all = yield* read(rollup)
  const known = all.find((each) => each.successor === successor)
  const changed = change(known)
  if (changed === known || successor === zeroAddress) return
  yield* writeJson(pathOf(rollup), [...all.filter((each) => each !== known), ...changed ? [changed] : []])
}, Effect.catch(({ message }) => Effect.logWarning(`cannot note which files belong to the successor: ${message}`)))

type Noting = Effect.Effect<void, never, FileSystem.FileSystem>

/**
 * Records the files that belong to a successor.
 *
 * @param revives default: as noted before
 */
export const noteTimelock = (
  rollup: RollupFiles,
  successor: Address,
  files: ReadonlyArray<string>,
  revives?: ReadonlyArray<string>
): Noting =>
  update(rollup, successor, (known) => ({
    successor,
    files: Array.union(known?.files ?? [], namesOf(rollup, files)),
    revives: revives ?? known?.revives ?? [],
    confirmed: known?.confirmed ?? []
  }))

/** Deletes a successor's entry from `timelocks.json`. */
export const endTimelock = (rollup: RollupFiles, successor: Address): Noting =>
  update(rollup, successor, () => undefined)

/**
 * Notes that a run has confirmed another proposal. Returns the timelock that the run stands for, if it is a repetition.
 */
export const confirmDuringTimelock = Effect.fnUntraced(function*(
  rollup: RollupFiles,
  { inOffice, named }: Registry,
  files: ReadonlyArray<string>,
  proposal: AnyProposal
): FileStep<Timelock | undefined> {
  const names = namesOf(rollup, files)
  const hash = keccak256(stringToHex(JSON.stringify(encodeProposal(proposal))))
  const displaced = (yield* read(rollup)).filter((each) => each.files.some((name) => names.includes(name)))
  for (const each of displaced) {
    yield* update(rollup, each.successor, () => ({ ...each, confirmed: Array.union(each.confirmed, [hash]) }))
  }
  // `post` or a stranger may have installed it, which leaves the team's files to be rewritten.
  const awaited = named === zeroAddress ? inOffice : named
  return displaced.find(({ confirmed, successor }) => successor === awaited && confirmed.includes(hash))
})
