/**
 * Where a poster gets certified checkpoints: from a chain's validators, or from a sequencer's ledger.
 */
import { Context, type Effect } from "effect"
import type { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import type { LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import type { CertifiedCheckpoint } from "../../domain/Checkpoint.ts"
import type { CheckpointId } from "../../domain/Hash.ts"
import type { Wait } from "../../domain/source/QuorumWait.ts"

export class CheckpointSource extends Context.Service<CheckpointSource, {
  /** Waits until a certified checkpoint continues a head, and returns a chain from that head. */
  readonly after: (
    head: CheckpointId
  ) => Effect.Effect<ReadonlyArray<CertifiedCheckpoint>, L1StepFailed | LedgerUnavailable>
  /** Why it has none yet. Answers at once. */
  readonly wait: Effect.Effect<Wait>
}>()("lignum/CheckpointSource") {}
