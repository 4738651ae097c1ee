/**
 * Records the time and the memory of each proof that a command makes.
 */
import { Effect } from "effect"
import type { TimedBatch } from "../../domain/source/SpeedFit.ts"
import { withPeakMemory } from "../../platform/process/PeakMemory.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import type { OpenCommand } from "../../proofs/command/CommandProofs.ts"
import type { OnProgress, ProvingFailed } from "../../proofs/ProofSystem.ts"

/** One request that has succeeded. Only a request to prove has gas. */
export interface Sample extends TimedBatch {
  readonly request: "prove" | "merge" | "encode"
  readonly mebibytes: number
}

export interface MeteredCommand extends OpenCommand {
  /** In the order of their ends. The list grows with each request. */
  readonly samples: ReadonlyArray<Sample>
}

type Proving<A> = (onProgress: OnProgress) => Effect.Effect<A, ProvingFailed>

/** Wraps a command so that it records a sample of each request. A wait for other programs' memory does not count. */
export const meterCommand = (command: OpenCommand): MeteredCommand => {
  const { prover, prover: { encode, merge, prove }, settings } = command
  const samples: Array<Sample> = []
  const record = Effect.fnUntraced(function*<A>(request: Sample["request"], gas: number, work: Proving<A>) {
    let began = yield* uptime
    let isWaiting = false
    const onProgress: OnProgress = ({ stage }) =>
      Effect.map(uptime, (now) => {
        if (isWaiting) began = now
        isWaiting = stage === "waiting for memory"
      })
    const [result, mebibytes] = yield* withPeakMemory(settings.keys, work(onProgress))
    samples.push({ request, gas, time: (yield* uptime) - began, mebibytes })
    return result
  })
  return {
    ...command,
    samples,
    prover: {
      ...prover,
      prove: (statement, witness) =>
        record("prove", Number(witness.header.proverGasUsed), (onProgress) => prove(statement, witness, onProgress)),
      ...merge && { merge: (pair) => record("merge", 0, (onProgress) => merge(pair, onProgress)) },
      encode: (update) => record("encode", 0, (onProgress) => encode(update, onProgress))
    }
  }
}
