/**
 * A key directory: what is in it, and its files read and checked.
 *
 * `manifest.json` lists every other file with size and SHA-256, so that a damaged or exchanged one is noticed before
 * anything is proved or verified with it.
 */
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js"
import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { Effect, Schema } from "effect"
import fs from "node:fs/promises"
import path from "node:path"
import { fileURLToPath } from "node:url"
import { promisify } from "node:util"
import { brotliCompress, brotliDecompress, constants } from "node:zlib"
import { shellCommand } from "../../domain/ShellCommand.ts"
import { systemFault } from "../../platform/errors/SystemFault.ts"
import { sha256 } from "../circom/CircuitCompiler.ts"
import { type BlockParameters, type CircuitName, KeyParameters } from "../circom/CircuitParameters.ts"
import { readSmallFile, tooLarge } from "../../platform/config/SmallFile.ts"
import { findKeyFile, type KeyPathRefused } from "./KeyFilePath.ts"

/** The keys that come with the project. */
export const devnetKeysDirectory = fileURLToPath(new URL("../../../circuits/keys/devnet", import.meta.url))

export const Sha256 = Schema.String.check(Schema.isPattern(/^[0-9a-f]{64}$/))
const Size = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0))

/** A file of a key directory; names that end in `.br` are compressed with Brotli. */
export const KeyFile = Schema.Struct({
  /** Name inside the directory. A bare name, so that a manifest cannot point elsewhere. */
  file: Schema.String.check(Schema.isPattern(/^[a-z0-9][a-z0-9.-]*$/)),
  /** The contents as they are used. */
  bytes: Size,
  sha256: Sha256,
  /** The contents as they are stored. */
  storedBytes: Size,
  storedSha256: Sha256
})
export type KeyFile = typeof KeyFile.Type

/** One step of a phase 2 ceremony. */
export const Contribution = Schema.Struct({
  /** Who or what contributed. */
  name: Schema.String,
  /** snarkjs' hash of the contribution (BLAKE2b-512, hexadecimal); its contributor keeps it to recognise the step. */
  hash: Schema.String.check(Schema.isPattern(/^[0-9a-f]{128}$/))
})
export type Contribution = typeof Contribution.Type

/**
 * A public random value that was unknown while the contributions were made, for instance the hash of a later L1 block.
 */
export const Beacon = Schema.Struct({
  /** Hexadecimal, without 0x. */
  hash: Schema.String.check(Schema.isPattern(/^([0-9a-f]{2}){1,255}$/)),
  /** It is hashed 2^iterationsExponent times, so that knowing it a little early does not help. */
  iterationsExponent: Schema.Int.check(Schema.isBetween({ minimum: 10, maximum: 63 }))
})
export type Beacon = typeof Beacon.Type

/** Phase 1 of the setup: the file that the keys were built on. */
export const PowersOfTau = Schema.Struct({
  power: Schema.Int,
  sha256: Sha256,
  /** Name of the file in the public ceremony. Absent if it is another file, whose maker must be trusted. */
  published: Schema.optionalKey(Schema.String)
})
export type PowersOfTau = typeof PowersOfTau.Type

/** Name of a person or organisation. */
const ContributorName = Schema.String.check(
  Schema.makeFilter((name: string) =>
    /^[\p{L}\p{N}][\p{L}\p{N} ._-]{0,39}$/u.test(name) ||
    "a name of at most 40 letters, digits, spaces, dots and dashes"
  )
)

const Contributor = Schema.Struct({
  name: ContributorName,
  /**
   * Covers the plan, the statement and the contribution to each circuit. Its contributor keeps it. Absent before the
   * contribution.
   */
  hash: Schema.optionalKey(Sha256),
  statement: Schema.optionalKey(Schema.String),
  /** A text by the contributor, mostly signed, that contains the hash. */
  attestation: Schema.optionalKey(Schema.String)
})

/**
 * The ceremony behind keys for real money. Its plan is in force from the start: who contributes, in which order, and
 * where the beacon comes from.
 */
export const Ceremony = Schema.Struct({
  contributors: Schema.Array(Contributor).check(
    Schema.makeFilter((people: ReadonlyArray<{ readonly name: string }>) =>
      people.length >= 2 && new Set(["beacon", ...people.map(({ name }) => name)]).size === people.length + 1 ||
      "two or more contributors with different names, none of them \"beacon\""
    )
  ),
  beacon: Schema.Struct({
    /** Where anyone can look the value up. */
    source: Schema.String.check(
      Schema.makeFilter((text: string) =>
        text.length <= 200 && /\d/.test(text) && !/\p{C}/u.test(text) ||
        "a beacon with the number of a round or block that does not exist yet"
      )
    ),
    /** 32 bytes, hexadecimal without 0x. Absent before all have contributed. */
    value: Schema.optionalKey(Sha256)
  })
})
export type Ceremony = typeof Ceremony.Type

/** Builds the schema of one circuit's manifest entry, given the schema of the circuit's parameters. */
const circuit = <Parameters extends Schema.Top>(parameters: Parameters) =>
  Schema.Struct({
    parameters,
    constraints: Size,
    publicInputs: Size,
    wires: Size,
    /** Hash of the constraint system that the keys were made for; compiling the sources must give it again. */
    r1csSha256: Sha256,
    provingKey: KeyFile,
    witnessGenerator: KeyFile,
    verifyingKey: KeyFile,
    contributions: Schema.Array(Contribution)
  })

/** What `manifest.json` says. */
export const KeyManifest = Schema.Struct({
  version: Schema.Literal(1),
  /** True if only the maker of the keys can vouch that their secrets are destroyed. */
  developmentOnly: Schema.Boolean,
  why: Schema.String,
  /** One phase 1 for all circuits, so that L1 can check their proofs in one pairing equation. */
  powersOfTau: PowersOfTau,
  /** Absent from development keys. */
  ceremony: Schema.optionalKey(Ceremony),
  circuits: Schema.Struct({
    block: circuit(KeyParameters.fields.block),
    ancestry: circuit(KeyParameters.fields.ancestry)
  }),
  /** Exact versions: another compiler may give another constraint system for the same sources. */
  toolchain: Schema.Record(Schema.String, Schema.String),
  /** Commands that build keys for the same circuits. */
  rebuild: Schema.Array(Schema.String)
}).check(
  Schema.makeFilter((
    { ceremony, developmentOnly }: { readonly ceremony?: unknown; readonly developmentOnly: boolean }
  ) =>
    developmentOnly === (ceremony === undefined) ||
    "`developmentOnly`: false for the keys of a ceremony, and only for them"
  )
)
export type KeyManifest = typeof KeyManifest.Type
/** What the manifest says of one circuit. */
export type CircuitEntry = KeyManifest["circuits"]["block"] | KeyManifest["circuits"]["ancestry"]

const ManifestText = Schema.fromJsonString(Schema.toCodecJson(KeyManifest))
const decodeManifest = Schema.decodeUnknownEffect(ManifestText)

/** The manifest as JSON, for people to read as well. */
export const encodeManifest = (manifest: KeyManifest): string =>
  `${JSON.stringify(Schema.encodeSync(Schema.toCodecJson(KeyManifest))(manifest), undefined, 2)}\n`

/** What the keys of a directory or of a ceremony are for. */
export const parametersOf = (
  { circuits: { ancestry, block } }: {
    readonly circuits: { readonly [Name in CircuitName]: { readonly parameters: KeyParameters[Name] } }
  }
): KeyParameters => ({ block: block.parameters, ancestry: ancestry.parameters })

/** The keys are for another rollup's blocks. Give keys for payments, such as those that come with lignum. */
export class KeysNotForPayments
  extends Schema.TaggedError<KeysNotForPayments>()("KeysNotForPayments", { program: Schema.String })
{
  override get message() {
    return `these keys are for the circuit ${this.program}, and this command works only with keys for lignum's payments: give such keys.`
  }
}

/** The sizes of the payment circuit that the keys are for. */
export const paymentParametersOf = (
  { circuits: { block: { parameters } } }: KeyManifest
): Effect.Effect<BlockParameters, KeysNotForPayments> =>
  "program" in parameters ? Effect.fail(new KeysNotForPayments(parameters)) : Effect.succeed(parameters)

/** Returns the advice on how to restore a key file. Only the development keys come with lignum. */
const restoring = (path: string): string =>
  path.startsWith(devnetKeysDirectory)
    ? `Restore it with ${shellCommand("git", "checkout", "--", path)}, or install lignum again.`
    : "Copy it again from where this rollup publishes its keys: L1 refuses all others. " +
      "`lignum keys build` is only for a rollup that is not deployed yet."

/** A file of the key directory is not there or cannot be read. Copy it from where the rollup publishes its keys. */
export class KeyFileMissing extends Schema.TaggedError<KeyFileMissing>()("KeyFileMissing", {
  path: Schema.String,
  reason: Schema.String
}) {
  get cure() {
    return restoring(this.path)
  }

  override get message() {
    return `cannot read the key file ${this.path} (${this.reason}). ${this.cure}`
  }
}

/** A file of the key directory is not what the manifest lists. Do not use it: copy it again. */
export class KeyFileDamaged extends Schema.TaggedError<KeyFileDamaged>()("KeyFileDamaged", {
  path: Schema.String,
  /** What the manifest promises: mostly a SHA-256. */
  expected: Schema.String,
  found: Schema.String
}) {
  get cure() {
    return restoring(this.path)
  }

  override get message() {
    return `the key file ${this.path} is damaged: expected ${this.expected}, found ${this.found}. ${this.cure}`
  }
}

/** A proving-key folder's `manifest.json` has a mistake. The message lists each wrong field. */
export class ManifestInvalid extends Schema.TaggedError<ManifestInvalid>()("ManifestInvalid", {
  path: Schema.String,
  reason: Schema.String
}) {
  get cure() {
    return "Correct it as docs/rollup/proof-systems.md says, or copy it again from where this rollup publishes its keys."
  }

  override get message() {
    return `cannot use the manifest ${this.path}: ${this.reason}. ${this.cure}`
  }
}

/** Each way a key directory can be unusable. */
export type KeyFileError = KeyFileMissing | KeyFileDamaged | KeyPathRefused | ManifestInvalid

/** Reads a file of a key directory. */
const readKeyDirectoryFile = (file: string) =>
  Effect.tryPromise({
    try: () => fs.readFile(file),
    catch: (error) => new KeyFileMissing({ path: file, reason: systemFault(error)?.reason ?? String(error) })
  })

/** Reads a manifest of any proof system. It has at most 1 MB. */
export const readManifestBytes = (directory: string): Effect.Effect<Uint8Array, KeyFileError> =>
  Effect.flatMap(findKeyFile(directory, "manifest.json"), (path) =>
    readSmallFile(path).pipe(
      Effect.mapError((reason) =>
        reason === tooLarge ? new ManifestInvalid({ path, reason }) : new KeyFileMissing({ path, reason })
      ),
      Effect.provide(NodeFileSystem.layer)
    ))

/** Reads `manifest.json` of a key directory. */
export const readManifest = Effect.fn("readManifest")(function*(
  directory: string
): Effect.fn.Return<KeyManifest, KeyFileError> {
  const file = path.join(directory, "manifest.json")
  return yield* decodeManifest(legacyHookDecode(yield* readManifestBytes(directory))).pipe(
    Effect.mapError((error) => new KeyFileDamaged({ path: file, expected: "a key manifest", found: error.message }))
  )
})

const decompress = promisify(brotliDecompress)
const compress = promisify(brotliCompress)

/**
 * Reads a file that the manifest lists, checks its hash, and returns its contents. A `.br` file is decompressed, and
 * the hash of the result is checked too.
 */
export const readKeyFile = Effect.fn("readKeyFile")(function*(
  directory: string,
  entry: KeyFile
): Effect.fn.Return<Uint8Array, KeyFileError> {
  const file = yield* findKeyFile(directory, entry.file)
  const stored = yield* readKeyDirectoryFile(file)
  const damaged = (expected: string, found: string) => new KeyFileDamaged({ path: file, expected, found })
  const storedHash = sha256(stored)
  if (storedHash !== entry.storedSha256) {
    return yield* damaged(`SHA-256 ${entry.storedSha256}`, `${storedHash} (${stored.byteLength} bytes)`)
  }
  if (!entry.file.endsWith(".br")) return stored
  // A manifest that lies about the size must not make a node allocate without bound.
  const contents = yield* Effect.tryPromise({
    try: () => decompress(stored, { maxOutputLength: Math.max(1, entry.bytes) }),
    catch: (error) =>
      damaged(`${entry.bytes} bytes of Brotli data`, error instanceof Error ? error.message : String(error))
  })
  const hash = sha256(contents)
  return hash === entry.sha256 ? contents : yield* damaged(`SHA-256 ${entry.sha256} after decompression`, hash)
})

/**
 * Writes a file into a key directory and returns its entry for the manifest. `.br` names are compressed: proving keys
 * to about a third, in the seconds that it takes to build them anyway.
 */
export const writeKeyFile = async (directory: string, file: string, contents: Uint8Array): Promise<KeyFile> => {
  const stored = file.endsWith(".br")
    ? await compress(contents, {
      params: {
        [constants.BROTLI_PARAM_QUALITY]: 9,
        // Keys repeat the coefficients of one hash over and over, hundreds of kilobytes apart.
        [constants.BROTLI_PARAM_LGWIN]: constants.BROTLI_MAX_WINDOW_BITS,
        [constants.BROTLI_PARAM_SIZE_HINT]: contents.byteLength
      }
    })
    : contents
  await fs.writeFile(path.join(directory, file), stored)
  return {
    file,
    bytes: contents.byteLength,
    sha256: sha256(contents),
    storedBytes: stored.byteLength,
    storedSha256: sha256(stored)
  }
}
