/**
 * The bytes of large proofs. They are stored once, in binary, and the `Proof` refers to them by hash and size. So
 * roles, views, jobs and gossip pass only references.
 */
import { Context, Effect, Option, Schema } from "effect"
import { createHash } from "node:crypto"
import type { Bytes32, HexBytes, ProofId } from "../domain/Hash.ts"
import { largestProofFile, Proof, type ProofFile } from "../domain/Proof.ts"
import { ProofInvalid } from "./ProofSystem.ts"

/** The default size limit of a proof, in bytes. Such a proof fits into one message between provers. */
export const usualProofLimit = 60_000

/**
 * The size up to which a proof is sent inline instead of as a file, in bytes. A system without merges that states no
 * `maxProofBytes` sends all of its proofs inline.
 */
export const largestInlineProof = 4_096

export const MaxProofBytes = Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: largestProofFile }))

/**
 * Stores the files of proofs, by proof id. A file belongs to one proof, so an attacker who refers to the same bytes in
 * a false proof cannot remove them.
 */
export interface ProofFiles {
  /** Storing a file again replaces it. */
  readonly put: (proof: Proof, bytes: Uint8Array) => Effect.Effect<void>
  readonly get: (id: ProofId) => Effect.Effect<Option.Option<Uint8Array>>
  /** Removes the file of a proof that was not kept. */
  readonly discard: (id: ProofId) => Effect.Effect<void>
}

/** Files that last as long as this process. */
export const filesInMemory = (): ProofFiles => {
  const files = new Map<ProofId, Uint8Array>()
  return {
    put: ({ id }, bytes) => Effect.sync(() => void files.set(id, bytes)),
    get: (id) => Effect.sync(() => Option.fromUndefinedOr(files.get(id))),
    discard: (id) => Effect.sync(() => void files.delete(id))
  }
}

/** The store of proof files. The default is in memory, and a node keeps them in its database. */
export const ProofFiles = Context.Reference<ProofFiles>("lignum/ProofFiles", { defaultValue: filesInMemory })

/** Returns the SHA-256 and the size by which a proof refers to its file. */
export const describeFile = (bytes: Uint8Array): ProofFile => ({
  sha256: `0x${createHash("sha256").update(bytes).digest("hex")}` satisfies Bytes32,
  size: bytes.length
})

export const hexOf = (bytes: Uint8Array): HexBytes => `0x${bytes.toHex()}`

export const bytesOfHex = (hex: HexBytes): Uint8Array => Buffer.from(hex.slice(2), "hex")

/** Why a proof of this size is refused, or undefined. */
export const tooLarge = (size: number, limit: number): string | undefined =>
  size <= limit
    ? undefined
    : `its proof has ${size} bytes, and other provers accept at most ${limit}: raise \`maxProofBytes\` for all of them`

/** Stores a file, and returns the proof that refers to it. */
export const storeInFile = Effect.fnUntraced(function*(
  head: Pick<Proof, "system" | "statement" | "bytes">,
  file: Uint8Array
): Effect.fn.Return<Proof> {
  const proof = new Proof({ ...head, files: [describeFile(file)] })
  yield* (yield* ProofFiles).put(proof, file)
  return proof
})

/** Loads the file of a proof that has one. */
export const loadFile = Effect.fnUntraced(function*({ id }: Proof): Effect.fn.Return<Uint8Array, ProofInvalid> {
  const file = yield* (yield* ProofFiles).get(id)
  return Option.isSome(file) ? file.value : yield* new ProofInvalid({ reason: `the store has no file of proof ${id}` })
})
