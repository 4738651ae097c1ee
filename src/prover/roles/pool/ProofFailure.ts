/**
 * The ways in which a request for a proof fails.
 */
import { Schema } from "effect"
import { BlockRef } from "../../../domain/Block.ts"
import { ProvingFailed } from "../../../proofs/ProofSystem.ts"
import { countOf } from "../../../domain/CountText.ts"

/** A revert replaced the block to prove (CP-4), so its proof is no longer needed. */
export class BlockReplaced extends Schema.TaggedError<BlockReplaced>()("BlockReplaced", { block: BlockRef }) {
  override get message() {
    return `the ledger has replaced block ${this.block.number} (${this.block.hash}), so it needs no proof`
  }
}

/**
 * A job failed too often, or the prover refused its input (ND-4). Ask again now and then, while the proof is needed.
 */
export class Quarantined extends Schema.TaggedError<Quarantined>()("Quarantined", {
  job: Schema.String,
  attempts: Schema.Int,
  reason: Schema.String
}) {
  override get message() {
    return `the job is quarantined after ${
      countOf(this.attempts, "attempt")
    }: ${this.reason}; see \`lignum jobs show ${this.job}\``
  }
}

export const ProofFailure = Schema.Union([ProvingFailed, BlockReplaced, Quarantined])
export type ProofFailure = typeof ProofFailure.Type
