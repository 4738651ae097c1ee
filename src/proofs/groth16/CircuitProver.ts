/**
 * The proving step alone: circuit inputs in, 256 unverified bytes out.
 */
import { Effect, Schema } from "effect"
import type { CircuitName } from "../circom/CircuitParameters.ts"
import type { WorkerReply, WorkerRequest } from "./Groth16Worker.ts"
import type { CircuitInput } from "../circom/WitnessCalculator.ts"
import type { JobRefused, OnJobProgress, WorkerLost, WorkerPool } from "../WorkerPool.ts"

/** The prover made no proof. `retry` tells whether the same inputs may succeed on another attempt. */
export class NotProved extends Schema.TaggedError<NotProved>()("NotProved", {
  reason: Schema.String,
  retry: Schema.Boolean
}) {
  override get message() {
    return this.reason
  }
}

/** Makes proofs of either circuit, up to `capacity` at once. The proofs are not verified yet. */
export interface CircuitProver {
  /** How many proofs run at once. Further calls queue. */
  readonly capacity: number
  /**
   * The proof in L1's encoding. Progress runs from 0 to below 1.
   *
   * Interrupting it stops the work at once.
   */
  readonly prove: (
    circuit: CircuitName,
    input: CircuitInput,
    onProgress: OnJobProgress
  ) => Effect.Effect<Uint8Array, NotProved>
}

/** Threads that run `Groth16Worker.ts`. */
export type Groth16Workers = WorkerPool<WorkerRequest, WorkerReply>

/** Converts a worker's failure into `NotProved`. A lost worker may be retried, and a refusal of the inputs may not. */
export const notProved = (error: WorkerLost | JobRefused): NotProved =>
  new NotProved({ reason: error.reason, retry: error._tag === "WorkerLost" })

/** Returns a worker's reply as bytes. Dies for any other reply. */
export const expectBytes = (reply: WorkerReply): Effect.Effect<Uint8Array> =>
  reply instanceof Uint8Array
    ? Effect.succeed(reply)
    : Effect.die(new Error("the worker answered something else than bytes"))

/** Makes a prover that runs on the given worker threads. */
export const workerProver = (workers: Groth16Workers): CircuitProver => ({
  capacity: workers.size,
  prove: (circuit, input, onProgress) =>
    workers.run({ _tag: "Prove", circuit, input }, onProgress).pipe(
      Effect.mapError(notProved),
      Effect.flatMap(expectBytes)
    )
})
