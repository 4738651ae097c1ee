/**
 * Compares a checkpoint with a validator's own batch. L1 checks only the certificate, so stolen keys can put anything
 * into each field.
 */
import { Effect, Schema } from "effect"
import type { HttpClient } from "effect/http"
import { askJson } from "../../chains/ledger/RemoteLedger.ts"
import type { Checkpoint } from "../../domain/Checkpoint.ts"
import { Batch } from "../../domain/source/Batch.ts"
import { type Difference, differences } from "../../domain/source/SyncStatus.ts"

/** Fetches one batch from a validator. Returns undefined if the validator fails, or has no batch of that number. */
export const askBatch = (url: string, number: number): Effect.Effect<Batch | undefined, never, HttpClient.HttpClient> =>
  askJson(url, `batches?from=${number}`, Schema.Array(Batch)).pipe(
    Effect.timeout("10 seconds"),
    Effect.map(([batch]) => batch?.header.number === number ? batch : undefined),
    Effect.orElseSucceed(() => undefined)
  )

/** Returns the differences, or undefined if the validator does not answer with the batch. */
export const compareWithValidator = (
  url: string,
  checkpoint: Checkpoint
): Effect.Effect<ReadonlyArray<Difference> | undefined, never, HttpClient.HttpClient> =>
  Effect.map(askBatch(url, checkpoint.number), (batch) => batch && differences(checkpoint, batch))
