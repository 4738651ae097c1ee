/**
 * The key folder of a proof system that is a command (`docs/rollup/proof-systems.md`).
 */
import { Duration, Effect, Schema } from "effect"
import fs from "node:fs/promises"
import path from "node:path"
import { defaulting } from "../../domain/Defaulting.ts"
import { PositiveDuration as Timeout } from "../../domain/FiniteDuration.ts"
import { Bytes32 } from "../../domain/Hash.ts"
import { ProofSystemId } from "../../domain/Proof.ts"
import type { ProofTimes } from "../../domain/ProofTimes.ts"
import { decodeDocument, type Document, parseDocument } from "../../platform/config/ConfigurationFile.ts"
import { decodeText } from "../../platform/config/SmallFile.ts"
import { Mebibytes, Verbatim } from "../../platform/config/TypedValues.ts"
import { type KeyFileError, KeyFileMissing, ManifestInvalid, readManifestBytes } from "../keys/CircuitManifest.ts"
import { MaxProofBytes } from "../ProofFiles.ts"

const natural = Schema.Int.check(Schema.isGreaterThanOrEqualTo(1))

const Timeouts = Schema.Struct({
  prove: defaulting(Timeout, Duration.hours(1)),
  verify: defaulting(Timeout, Duration.seconds(30)),
  encode: defaulting(Timeout, Duration.minutes(10)),
  // The rest is for protocol 2.
  merge: defaulting(Timeout, Duration.hours(1)),
  start: defaulting(Timeout, Duration.minutes(10)),
  cancel: defaulting(Timeout, Duration.minutes(1)),
  /** The longest time without progress or an answer. Absent for a command that reports no progress. */
  silence: Schema.optionalKey(Timeout)
})
export type Timeouts = typeof Timeouts.Type

const Memory = Schema.Struct({
  prove: Schema.optionalKey(Mebibytes),
  merge: Schema.optionalKey(Mebibytes),
  encode: Schema.optionalKey(Mebibytes)
})

const Durations = Schema.Struct({ prove: Schema.optionalKey(Timeout), merge: Schema.optionalKey(Timeout), encode: Schema.optionalKey(Timeout) })

/** What `manifest.json` says. */
export const CommandManifest = Schema.Struct({
  /** The rollup's name for the proof system. */
  system: ProofSystemId,
  /** Program and arguments. They run in the key folder. Absent if nodes are started with the proof system (`runNode`). */
  command: Schema.optionalKey(Schema.NonEmptyArray(Verbatim)),
  /** 1: the command runs once for each request. 2: it stays running. */
  protocol: defaulting(Schema.Literals([1, 2]), 1),
  /** Whether the command merges proofs. */
  merges: defaulting(Schema.Boolean, false),
  /** Number of proofs after which the process that proves is replaced. */
  recycleAfter: Schema.optionalKey(natural),
  /** File with L1's verifier: a contract in Solidity without constructor arguments, or creation code in hexadecimal. */
  verifier: Schema.String,
  /** The answer of that verifier's `verifyingKeysHash`. */
  verifyingKeys: Bytes32,
  /** Whether the maker of the keys can forge proofs. */
  developmentOnly: Schema.Boolean,
  /** The most blocks in one update, limited by what L1 verifies in one transaction. */
  maxBlocks: defaulting(natural, 16),
  /** The most headers between an update's last block and its checkpoint's block, which is included. */
  maxHeaders: defaulting(natural, 64),
  /** The most bytes of one proof. */
  maxProofBytes: Schema.optionalKey(MaxProofBytes),
  /** The MiB that a host needs for each request. */
  memory: Schema.optionalKey(Memory),
  /** How long each request usually takes. */
  durations: Schema.optionalKey(Durations),
  /** How long the command may take for one request. */
  timeouts: defaulting(Timeouts, Timeouts.make({}))
}).check(
  Schema.makeFilter(({ merges, protocol, recycleAfter }) =>
    protocol === 2 || !merges && recycleAfter === undefined || `"protocol": 2, which \`merges\` and \`recycleAfter\` need`
  )
)
export type CommandManifest = typeof CommandManifest.Type

export const proofTimesOf = ({ durations: { encode, merge, prove } = {} }: CommandManifest): ProofTimes => ({
  ...prove && { block: Duration.toMillis(prove) },
  ...merge && { merge: Duration.toMillis(merge) },
  ...encode && { submission: Duration.toMillis(encode) }
})

/** Reads a text file of a key folder, in UTF-8 or UTF-16. */
export const readKeyText = (file: string): Effect.Effect<string, KeyFileMissing> =>
  Effect.tryPromise({
    try: async () => decodeText(await fs.readFile(file)),
    catch: (error) => new KeyFileMissing({ path: file, reason: error instanceof Error ? error.message : String(error) })
  })

/** Reads a manifest, which people may have written, without checking its fields. */
export const readManifestDocument = (path: string): Effect.Effect<Document, KeyFileError> =>
  Effect.flatMap(readManifestBytes(path), (bytes) => Effect.mapError(parseDocument(path, bytes), ({ reason }) => new ManifestInvalid({ path, reason })))

/** Reads the manifest of a key folder. */
export const readCommandManifest = Effect.fn("readCommandManifest")(function*(directory: string): Effect.fn.Return<CommandManifest, KeyFileError> {
  const file = path.join(directory, "manifest.json")
  return yield* Effect.mapError(
    decodeDocument(CommandManifest, yield* readManifestDocument(file)),
    ({ reason }) => new ManifestInvalid({ path: file, reason })
  )
})
