/**
 * Where a poster gets certified checkpoints: from a chain's validators, or from a sequencer's ledger.
 */
import { Context, type Effect } from "effect"
import type { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import type { LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import type { CertifiedCheckpoint, Checkpoint } from "../../domain/Checkpoint.ts"
import type { CheckpointId } from "../../domain/Hash.ts"
import type { Wait } from "../../domain/source/QuorumWait.ts"

export class CheckpointSource extends Context.Service<CheckpointSource, {
  /** Waits until a certified checkpoint continues a head, and returns a chain from that head. */
  readonly after: (
    head: CheckpointId
  ) => Effect.Effect<ReadonlyArray<CertifiedCheckpoint>, L1StepFailed | LedgerUnavailable>
  /** Returns at once what the source is waiting for. */
  readonly wait: Effect.Effect<Wait>
  /** Waits until the source contradicts a checkpoint of the chain that `after` has returned last. */
  readonly withdrawn?: (chain: ReadonlyArray<Checkpoint>) => Effect.Effect<void>
  /**
   * Waits until the source has withdrawn a checkpoint that any poster may have sent, such as this one before its
   * restart. Returns its number.
   *
   * @param isKnown whether the caller has already handled a number
   */
  readonly withdrawnElsewhere?: (isKnown: (number: number) => boolean) => Effect.Effect<number>
  /** Waits until the source has the same block and totals as a checkpoint that another program has registered. */
  readonly confirmed?: (checkpoint: Checkpoint) => Effect.Effect<void>
  /** The part of the checkpoints' total fees that is from before a restart of the ledger, in wei. Answers at once. */
  readonly inheritedFees?: Effect.Effect<bigint>
}>()("lignum/CheckpointSource") {}
