/**
 * The manifest of a folder with UltraHonk keys.
 */
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js"
import { Effect, Schema } from "effect"
import path from "node:path"
import { Bytes32 } from "../../domain/Hash.ts"
import { KeyFile, KeyFileDamaged, readManifestBytes, Sha256 } from "../keys/CircuitManifest.ts"
import { BlockProgram } from "../circom/CircuitParameters.ts"

export const manifestFile = "manifest.json"

/** The generated verifier's source, for explorers. Older folders lack it, and provers do not need it. */
export const verifierSourceFile = "HonkVerifier.sol"

/** The points that a setup must have for merges. */
export const mergePoints = 2 ** 21

const Circuit = Schema.Struct({
  program: KeyFile,
  verifyingKey: KeyFile,
  /** The verifying key's hash, by which other circuits refer to it. */
  keyHash: Sha256
})

/** The content of `manifest.json`. */
export const HonkManifest = Schema.Struct({
  version: Schema.Literal(3),
  system: Schema.Literal("ultrahonk"),
  /** Whether the setup is not the canonical one, so that its maker can forge proofs. */
  developmentOnly: Schema.Boolean,
  parameters: BlockProgram,
  /** Size of the block circuit. */
  blockGates: Schema.Int,
  /** The maximum number of headers between the last block of an update and its checkpoint. */
  maxHeaders: Schema.Int,
  /**
   * The maximum number of blocks that the append circuit adds to a proof; 0 if there is no such circuit, because the
   * blocks are too large.
   */
  maxAppended: Schema.Int,
  circuits: Schema.Struct({ block: Circuit, merge: Circuit, append: Schema.optionalKey(Circuit), settle: Circuit }),
  /** Creation code of the contract that verifies settlement proofs. */
  verifier: KeyFile,
  /** keccak256 of that contract's code on L1. */
  verifyingKeysHash: Bytes32
})
export type HonkManifest = typeof HonkManifest.Type

const ManifestJson = Schema.toCodecJson(HonkManifest)

/** The manifest as JSON, for people to read as well. */
export const encodeHonkManifest = (manifest: HonkManifest): string =>
  `${JSON.stringify(Schema.encodeSync(ManifestJson)(manifest), undefined, 2)}\n`

/** Reads the manifest of a proving-key folder. */
export const readHonkManifest = Effect.fn("readHonkManifest")(function*(directory: string) {
  const file = path.join(directory, manifestFile)
  const text = legacyHookDecode(yield* readManifestBytes(directory))
  return yield* Effect.mapError(
    Schema.decodeUnknownEffect(Schema.fromJsonString(ManifestJson))(text),
    ({ message }) => new KeyFileDamaged({ path: file, expected: "a manifest of UltraHonk keys", found: message })
  )
})
