/**
 * What a command does, in either protocol.
 */
import type { Effect } from "effect"
import type { Header } from "../../domain/Block.ts"
import type { Address, HexBytes } from "../../domain/Hash.ts"
import type { MergingProver, ProvenRange } from "../MergedProofs.ts"
import type { OnProgress, ProvingFailed } from "../ProofSystem.ts"
import type { Timeouts } from "./CommandManifest.ts"

export interface CommandSettings {
  readonly system: string
  readonly command: readonly [string, ...ReadonlyArray<string>]
  /** The key folder. */
  readonly keys: string
  readonly workers: number
  readonly niceness: number
  readonly timeouts: Timeouts
  /** Number of requests after which a process takes no more. */
  readonly recycleAfter?: number | undefined
  readonly maxProofBytes: number
}

/** Verified proofs of an update: one for each block, or one merged proof. */
export interface ProvenUpdate {
  readonly submitter: Address
  readonly parts: ReadonlyArray<ProvenRange>
  readonly ancestry: ReadonlyArray<Header>
}

/** `verify` dies if the command fails, because that says nothing about the proof. */
export interface CommandProver extends Pick<MergingProver, "prove" | "verify"> {
  /** Absent in protocol 1. */
  readonly merge?: MergingProver["merge"]
  readonly encode: (update: ProvenUpdate, onProgress: OnProgress) => Effect.Effect<HexBytes, ProvingFailed>
}
