/**
 * What `join.json` says of a rollup's source. Validators compute every header from it, so it is final. Later
 * changes are in `terms.json`.
 */
import { Duration, Effect, type FileSystem, Option } from "effect"
import { type JoinFile, readJoinFile } from "../../chains/JoinFile.ts"
import { scheduleText } from "../../domain/source/Surcharge.ts"
import { standingChanges, type TermChanges } from "../../domain/source/Terms.ts"
import { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import { findUnscheduled } from "../../proofs/command/ScheduleFile.ts"
import type { RollupFile } from "../config/RollupFile.ts"
import type { ConfiguredRollup } from "./ConfiguredRollup.ts"

/** Returns the `join.json` fields of a rollup with a source. Provers read the ledger from the validators by default. */
export const sourceFieldsOf = (
  file: Pick<RollupFile, "ledger" | "source" | "validators">
): Pick<JoinFile, "ledger" | "source" | "validators"> => {
  if (file.source?.start === undefined) return {}
  const { height: _, traffic: _traffic, ...rules } = file.source
  const validators = file.validators.flatMap(({ publicKey, url }) => url === undefined ? [] : [{ publicKey, url }])
  const ledger = file.ledger ?? { url: validators.map(({ url }) => url).join(",") }
  return { source: { ...rules, start: file.source.start }, validators, ledger }
}

/** Returns the values that headers depend on, as text, by their names in `rollup.json`. */
export const ledgerTermsOf = (
  { rollup: { blockGas, blockTime, price }, source }: JoinFile
): Record<string, string> => ({
  "source.transactionGas": String(source?.transactionGas ?? 0),
  "source.schedule": scheduleText(source?.schedule),
  "source.carryOverflow": String(source?.carryOverflow ?? false),
  "source.signalDelay": `${Duration.toSeconds(source?.signalDelay ?? Duration.zero)} seconds`,
  "price.floor": `${price.floor} wei`,
  "price.ceiling": price.ceiling === undefined ? "none" : `${price.ceiling} wei`,
  "price.demand": String(price.demand ?? true),
  blockGas: String(blockGas),
  blockTime: `${Duration.toSeconds(blockTime)} seconds`
})

const beforeTheyExisted = { "source.schedule": "none", "source.carryOverflow": "false" }

/**
 * Describes each term that differs. It ignores `source.kind`, which earlier releases stored, and which changes no
 * header.
 */
export const changedTerms = (before: Record<string, string>, now: Record<string, string>): ReadonlyArray<string> =>
  Object.entries({ ...beforeTheyExisted, ...before }).flatMap(([name, value]) =>
    (now[name] ?? value) === value ? [] : [`\`${name}\` was ${value}, and is ${now[name]}`]
  )

/**
 * Warns of proving-key folders whose program would refuse a surcharge.
 *
 * @param from the first batch that it must prove. Default: one of the newest terms
 */
export const scheduleWarnings = (
  { at, file }: Pick<ConfiguredRollup, "at" | "file">,
  changes: TermChanges,
  from: number = Infinity
): Effect.Effect<ReadonlyArray<string>, never, FileSystem.FileSystem> => {
  const later = standingChanges(changes).filter(({ fromBatch }) => fromBatch > from)
  const terms = [changes.findLast(({ fromBatch }) => fromBatch <= from) ?? file.source, ...later]
  if (terms.every((each) => each?.schedule === undefined)) return Effect.succeed([])
  const cure =
    "Name a proving-key folder with a schedule, or first end the schedule and let its batches settle, as docs/rollup/costly-blocks.md describes"
  return Effect.match(findUnscheduled(file.proofSystems.map(({ keys }) => at(keys))), {
    onSuccess: (problem) =>
      problem === undefined ? [] : [`the rollup's terms have a schedule, but ${problem}. ${cure}`],
    onFailure: ({ message }) => [message]
  })
}

/** Refuses a configuration that would give a deployed rollup's source other headers. */
export const refuseOtherLedger = Effect.fnUntraced(function*(
  path: string,
  joinPath: string,
  next: JoinFile
): Effect.fn.Return<void, ConfigurationUnusable, FileSystem.FileSystem> {
  const present = Option.getOrUndefined(yield* Effect.option(readJoinFile(joinPath)))
  const changes = present?.source === undefined ? [] : changedTerms(ledgerTermsOf(present), ledgerTermsOf(next))
  if (changes.length === 0) return
  const reason = `${changes.join("; ")}. Validators would compute other headers than L1 has, so undo the change. ` +
    "`lignum terms change` sets another floor, ceiling, `blockGas`, `blockTime` or schedule for future batches"
  return yield* new ConfigurationUnusable({ path, reason })
})
