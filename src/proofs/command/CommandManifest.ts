/**
 * The proving-key folder of a proof system that is a command (`docs/rollup/proof-systems.md`).
 */
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js"
import { Duration, Effect, Schema } from "effect"
import fs from "node:fs/promises"
import path from "node:path"
import { defaulting } from "../../domain/Defaulting.ts"
import { PositiveDuration as Timeout } from "../../domain/FiniteDuration.ts"
import { Bytes32 } from "../../domain/Hash.ts"
import { ProofSystemId } from "../../domain/Proof.ts"
import { field } from "../../platform/config/ConfigurationFields.ts"
import { decodeDocument, type Document, parseDocument } from "../../platform/config/ConfigurationFile.ts"
import { Mebibytes, Verbatim } from "../../platform/config/TypedValues.ts"
import { type KeyFileError, KeyFileMissing, ManifestInvalid, readManifestBytes } from "../keys/CircuitManifest.ts"
import { findKeyFile } from "../keys/KeyFilePath.ts"
import { MaxProofBytes } from "../ProofFiles.ts"

const natural = Schema.Int.check(Schema.isGreaterThanOrEqualTo(1))

const Timeouts = Schema.Struct({
  prove: field("The time for the first attempt at a block's proof", defaulting(Timeout, Duration.hours(1))),
  verify: field("The longest time for a verification", defaulting(Timeout, Duration.seconds(30))),
  encode: field("The time for the first attempt at the proof that L1 gets", defaulting(Timeout, Duration.minutes(10))),
  // The rest is for protocol 2.
  merge: field("The time for the first attempt at a merge", defaulting(Timeout, Duration.hours(1))),
  start: field("The longest time until the command is ready", defaulting(Timeout, Duration.minutes(10))),
  cancel: field("The longest time to answer a cancelled request", defaulting(Timeout, Duration.minutes(1))),
  silence: field(
    "The longest time without progress or an answer. Absent for a command that reports no progress",
    Schema.optionalKey(Timeout)
  )
})
export type Timeouts = typeof Timeouts.Type

const Memory = Schema.Struct({
  prove: field("MiB for a block's proof", Schema.optionalKey(Mebibytes)),
  merge: field("MiB for a merge", Schema.optionalKey(Mebibytes)),
  encode: field("MiB for the proof that L1 gets", Schema.optionalKey(Mebibytes))
})

const Durations = Schema.Struct({
  prove: field("The usual time of a block's proof", Schema.optionalKey(Timeout)),
  merge: field(
    "The usual time of a merge",
    Schema.optionalKey(Timeout)
  ),
  encode: field(
    "The usual time of the proof that L1 gets",
    Schema.optionalKey(Timeout)
  )
})

/** What `manifest.json` says. */
export const CommandManifest = Schema.Struct({
  system: field(
    "The proof system's name, of lower-case letters, digits and dashes, but not `groth16` or `ultrahonk`",
    ProofSystemId
  ),
  command: field(
    "Program and arguments, which run in the proving-key folder. Absent if nodes get the proof system by `runNode`",
    Schema.optionalKey(Schema.NonEmptyArray(Verbatim))
  ),
  protocol: field(
    "1: the command runs once for each request. 2: it stays running",
    defaulting(Schema.Literals([1, 2]), 1)
  ),
  merges: field("Whether the command merges proofs", defaulting(Schema.Boolean, false)),
  recycleAfter: field(
    "Number of proofs after which the process that proves is replaced",
    Schema.optionalKey(natural)
  ),
  verifier: field(
    "File in this folder with L1's verifier: a Solidity contract of the file's name without constructor arguments, or creation code with its arguments in hexadecimal",
    Schema.String
  ),
  verifyingKeys: field("The answer of the verifier's `verifyingKeysHash`", Bytes32),
  developmentOnly: field("Whether the maker of the keys can forge proofs", Schema.Boolean),
  witnesses: field(
    "False if the proofs read no witness of an L2, as mocks do. `configure` then sets `source.witnesses`. Default: true",
    Schema.optionalKey(Schema.Boolean)
  ),
  maxBlocks: field(
    "The most blocks in one update, limited by what L1 verifies in one transaction",
    defaulting(natural, 16)
  ),
  maxHeaders: field(
    "The most headers between an update's last block and its checkpoint's block, which is included",
    defaulting(natural, 64)
  ),
  maxBlockGas: field("The most gas in one batch of an L2. Default: 1 billion", Schema.optionalKey(natural)),
  gasPerSecond: field(
    "The L2 gas that one worker proves in a second. A measurement replaces it. Default: an assumed 1.4 million",
    Schema.optionalKey(natural)
  ),
  maxProofBytes: field(
    "The most bytes of one proof, up to 10 MiB. If it is stated, proofs above 4 kB travel as files. Default: 60000",
    Schema.optionalKey(MaxProofBytes)
  ),
  memory: field("The MiB that a host needs for each request. A measurement can raise them", Schema.optionalKey(Memory)),
  durations: field("How long each request usually takes. A measurement replaces it", Schema.optionalKey(Durations)),
  timeouts: field(
    "How long the command may take for one request. A measurement can raise these limits",
    defaulting(Timeouts, Timeouts.make({}))
  )
}).check(
  Schema.makeFilter(({ merges, protocol, recycleAfter }) =>
    protocol === 2 || !merges && recycleAfter === undefined ||
    `"protocol": 2, which \`merges\` and \`recycleAfter\` need`
  )
)
export type CommandManifest = typeof CommandManifest.Type

/** Reads a text file of a proving-key folder, in UTF-8 or UTF-16. */
export const readKeyText = (directory: string, name: string): Effect.Effect<string, KeyFileError> =>
  Effect.flatMap(findKeyFile(directory, name), (file) =>
    Effect.tryPromise({
      try: async () => legacyHookDecode(await fs.readFile(file)),
      catch: (error) =>
        new KeyFileMissing({ path: file, reason: error instanceof Error ? error.message : String(error) })
    }))

/** Reads a folder's manifest, which people may have written, without checking its fields. */
export const readManifestDocument = Effect.fnUntraced(function*(
  directory: string
): Effect.fn.Return<Document, KeyFileError> {
  const file = path.join(directory, "manifest.json")
  const parsing = parseDocument(file, yield* readManifestBytes(directory))
  return yield* Effect.mapError(parsing, ({ reason }) => new ManifestInvalid({ path: file, reason }))
})

/** Reads the manifest of a proving-key folder. */
export const readCommandManifest = Effect.fn("readCommandManifest")(
  function*(directory: string): Effect.fn.Return<CommandManifest, KeyFileError> {
    const file = path.join(directory, "manifest.json")
    return yield* Effect.mapError(
      decodeDocument(CommandManifest, yield* readManifestDocument(directory)),
      ({ reason }) => new ManifestInvalid({ path: file, reason })
    )
  }
)
