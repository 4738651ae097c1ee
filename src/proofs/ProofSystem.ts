/**
 * A proof system as the roles see it: proves blocks, puts neighbours together, verifies, and encodes for L1 (ST-3,
 * ST-7).
 */
import { Context, Duration, Effect, Schema, type Stream } from "effect"
import type { Header } from "../domain/Block.ts"
import type { BlockWitness } from "../domain/BlockWitness.ts"
import type { Address, Bytes32, HexBytes } from "../domain/Hash.ts"
import type { AncestryProof, Proof, ProofSystemId } from "../domain/Proof.ts"
import type { ProofTimes } from "../domain/ProofTimes.ts"
import type { MemoryRule, OfferedMemory } from "./ProofMemory.ts"

/**
 * Proving did not end in a proof that verifies. `retry` tells whether the same inputs may succeed on another attempt
 * (a worker was lost) or cannot (the witness does not satisfy the circuit): those belong in quarantine (ND-4).
 */
export class ProvingFailed extends Schema.TaggedError<ProvingFailed>()("ProvingFailed", {
  subject: Schema.String,
  reason: Schema.String,
  retry: Schema.Boolean,
  /** Whether the ledger has caused the failure. Then it says nothing about the host's prover. */
  byLedger: Schema.optionalKey(Schema.Boolean),
  /** Whether a proving service makes no proofs at the moment. That says nothing about the job or the host. */
  byService: Schema.optionalKey(Schema.Boolean)
}) {
  override get message() {
    return `proving ${this.subject} failed: ${this.reason}`
  }
}

/** A proof does not verify: drop it, and hold it against its sender (OC-1). */
export class ProofInvalid extends Schema.TaggedError<ProofInvalid>()("ProofInvalid", {
  reason: Schema.String
}) {
  override get message() {
    return `the proof is not valid: ${this.reason}`
  }
}

/** A verification was ended by its time limit. It is a defect of this host, and says nothing about the proof. */
export class VerificationHung extends Schema.TaggedError<VerificationHung>()("VerificationHung", {
  system: Schema.String,
  after: Schema.String
}) {
  override get message() {
    return `the verifier of ${this.system} gave no answer in ${this.after}: check the host's load, or restart the node`
  }
}

/** The default timeout of a verification, including its wait in the queue. */
export const usualVerifyLimit = Duration.minutes(10)

/** The default time for which a job may report no progress before it counts as hung. */
export const usualTimeLimit = Duration.hours(6)

/**
 * Receives a running proof's progress, from 0 to 1, and its stage. While the proof is queued, the stage begins with
 * "waiting".
 */
export type OnProgress = (progress: { readonly fraction: number; readonly stage: string }) => Effect.Effect<void>

/** A block that is proven inside the proof that adds it to others. */
export interface AppendedBlock {
  readonly witness: BlockWitness
  /** The account that is paid for the block's proof. */
  readonly prover: Address
}

/** What an update shows to L1. Both proofs have been verified. */
export interface Submission {
  /** The account that is paid for the submission (ST-8). The proof is of no use to another one. */
  readonly submitter: Address
  readonly proof: Proof
  /** Undefined if the last block has the checkpoint (ST-2). */
  readonly ancestry: AncestryProof | undefined
}

export type SystemPart = "prover" | "verifier"

/** What a running prover reports for this host. It replaces `capacity` there, and `memoryFor` follows it. */
export interface ProverOffer {
  readonly capacity: number
  /** Undefined if it is as the system states. */
  readonly memory: OfferedMemory | undefined
}

/** A prover that stays running from its first request on. */
export interface Resident {
  /** Emits what the prover reports at each start. */
  readonly offers: Stream.Stream<ProverOffer>
  /** The memory for a proof by the manifest, which counts for each host until its own prover has started. */
  readonly usualMemoryFor: MemoryRule
  /** Starts it without a request. */
  readonly wake: Effect.Effect<void>
  /** Ends it until its next request, so that its GPUs are free. A prover with open requests keeps running. */
  readonly release: Effect.Effect<void>
}

export class ProofSystem extends Context.Service<ProofSystem, {
  readonly id: ProofSystemId
  /** The hash by which the verifier contract identifies its verifying keys. It rejects proofs for other keys. */
  readonly verifyingKeys: Bytes32
  /** How many proofs run at once. Further calls queue. */
  readonly capacity: number
  /**
   * Whether merges are work, because they prove proofs again. Then L1 pays for them (RW-2). Otherwise, proofs are put
   * together at no cost.
   */
  readonly mergeWork: boolean
  /** Whether the final proof is work. Then one of the operator's proving hosts makes it. */
  readonly updateWork: boolean
  /** The maximum number of blocks in one update, limited by what L1 verifies in one transaction. */
  readonly maxLeaves: number
  /** The maximum number of blocks from an update's last block to its checkpoint. Undefined: any number. */
  readonly maxHeaders?: number
  /** The maximum size of a proof's file, in bytes. Undefined if its proofs have no files. */
  readonly maxProofBytes?: number
  /** The memory that this host needs for a proof. A resident prover's start can change it. Undefined: any amount. */
  readonly memoryFor?: MemoryRule
  /** How long its proofs usually take, as far as that is known before the first one. */
  readonly usualTimes?: ProofTimes
  /** The prover gas that one worker proves in a second, if the system states it. */
  readonly gasPerSecond?: number | undefined
  /** How long a job may report no progress before it counts as hung. Default: `usualTimeLimit`. */
  readonly timeLimit?: Duration.Duration
  /** How long a verification may take before it counts as hung. Default: `usualVerifyLimit`. */
  readonly verifyLimit?: Duration.Duration
  /** Proves one block in the name of `prover`. Interrupting it stops the work at once (OC-4). */
  readonly proveBlock: (
    witness: BlockWitness,
    prover: Address,
    onProgress: OnProgress
  ) => Effect.Effect<Proof, ProvingFailed>
  /**
   * Proves that the first header is an ancestor of the last; `headers` is the whole chain between them, both included.
   * Longer chains than one proof can cover become several links.
   */
  readonly proveAncestry: (
    headers: ReadonlyArray<Header>,
    onProgress: OnProgress
  ) => Effect.Effect<AncestryProof, ProvingFailed>
  /** Makes one proof of two verified neighbours, in the name of `merger`. */
  readonly merge: (
    left: Proof,
    right: Proof,
    merger: Address,
    onProgress: OnProgress
  ) => Effect.Effect<Proof, ProvingFailed>
  /**
   * Adds the next blocks to a verified proof, in the name of `merger`. The result is the same as after one merge for
   * each block, for much less work. Undefined if the proof system cannot do it, or if the rollup's blocks are too
   * large.
   */
  readonly append?: {
    /** The maximum number of blocks that one proof adds. */
    readonly maxAppended: number
    readonly prove: (
      before: Proof,
      blocks: ReadonlyArray<AppendedBlock>,
      merger: Address,
      onProgress: OnProgress
    ) => Effect.Effect<Proof, ProvingFailed>
  }
  /** The provers that merged, one for each merge (RW-3), of a verified proof. */
  readonly mergersOf: (proof: Proof) => ReadonlyArray<Address>
  /**
   * Succeeds only for a valid proof. Every proof from elsewhere goes through here before anything is built on it
   * (OC-1).
   */
  readonly verify: (proof: Proof) => Effect.Effect<void, ProofInvalid>
  /** Succeeds only for a valid ancestry proof. */
  readonly verifyAncestry: (proof: AncestryProof) => Effect.Effect<void, ProofInvalid>
  /** Makes the `proof` bytes of a state update. */
  readonly proveForL1: (submission: Submission, onProgress: OnProgress) => Effect.Effect<HexBytes, ProvingFailed>
  /** Fails if L1 would not verify the bytes, as far as this host can tell. */
  readonly verifyForL1: (submission: Submission, bytes: HexBytes) => Effect.Effect<void, ProofInvalid>
  /**
   * Makes later requests independent of earlier ones: a verifier forgets its verdicts, and a program that stays running
   * is replaced once its requests are answered. The node calls it when it suspects that part. Undefined if the system
   * keeps nothing that can be wrong.
   */
  readonly restart?: (part: SystemPart) => Effect.Effect<void>
  readonly resident?: Resident | undefined
}>()("lignum/ProofSystem") {}

/**
 * The node's proof systems beside `ProofSystem`, in the rollup's order. They prove redundancy turns (RW-4), and one of
 * them takes over when L1 no longer accepts proofs of the one in use (ST-11).
 */
export const OtherSystems = Context.Reference<ReadonlyArray<ProofSystem["Service"]>>("lignum/OtherSystems", {
  defaultValue: () => []
})

/** All proof systems of the node. The one in use is the first. */
export const allSystems = Effect.gen(function*() {
  return [yield* ProofSystem, ...yield* OtherSystems] as const
})

/** Makes the first of these systems the one in use. */
export const systemsContext = (
  [first, ...others]: readonly [ProofSystem["Service"], ...ReadonlyArray<ProofSystem["Service"]>]
) => Context.make(ProofSystem, first).pipe(Context.add(OtherSystems, others))
