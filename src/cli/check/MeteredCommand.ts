/**
 * Records the time and the memory of each proof that a command makes.
 */
import { Duration, Effect } from "effect"
import type { TimedBatch } from "../../domain/source/SpeedFit.ts"
import { valueAt } from "../../platform/config/ConfigurationFields.ts"
import { withPeakMemory } from "../../platform/process/PeakMemory.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { readManifestDocument, type Timeouts } from "../../proofs/command/CommandManifest.ts"
import type { OpenCommand } from "../../proofs/command/CommandProofs.ts"
import type { KeyFileError } from "../../proofs/keys/CircuitManifest.ts"
import type { OnProgress, ProvingFailed } from "../../proofs/ProofSystem.ts"

/** One request that has succeeded. Only a request to prove has gas. */
export interface Sample extends TimedBatch {
  readonly request: "prove" | "merge" | "encode"
  readonly mebibytes: number
  /** The number of proofs that a final proof has taken in. */
  readonly parts: number
}

export interface MeteredCommand extends OpenCommand {
  /** In the order of their ends. The list grows with each request. */
  readonly samples: ReadonlyArray<Sample>
}

type Proving<A> = (onProgress: OnProgress) => Effect.Effect<A, ProvingFailed>

/** Lifts the time limits that a manifest does not state, because the defaults would end a slow zkVM's first proofs. */
export const limitsForMeasuring = (keys: string): Effect.Effect<Partial<Timeouts>, KeyFileError> =>
  Effect.map(readManifestDocument(keys), ({ json }) => {
    const unstated = ["prove", "merge", "encode"].filter((name) => valueAt(json, `timeouts.${name}`) === undefined)
    return Object.fromEntries(unstated.map((name) => [name, Duration.days(1)]))
  })

/** Times one request. A wait for other programs' memory does not count. */
const timeOnce = Effect.fnUntraced(function*<A>(keys: string, work: Proving<A>) {
  let began = yield* uptime
  let isWaiting = false
  const onProgress: OnProgress = ({ stage }) =>
    Effect.map(uptime, (now) => {
      if (isWaiting) began = now
      isWaiting = stage === "waiting for memory"
    })
  const [result, mebibytes] = yield* withPeakMemory(keys, work(onProgress))
  return { result, mebibytes, time: (yield* uptime) - began }
})

/** Whether a time in milliseconds is long enough to matter, but so short that one stall of the machine distorts it. */
const isWorthRepeating = (time: number): boolean => time > 1_000 && time < 15_000

/**
 * Wraps a command so that it records a sample of each request. A short merge or final proof is timed twice, unless the
 * command buys its proofs.
 */
export const meterCommand = (command: OpenCommand, { isBuying }: { readonly isBuying: boolean }): MeteredCommand => {
  const { prover, prover: { encode, merge, prove }, settings } = command
  const samples: Array<Sample> = []
  const record = Effect.fnUntraced(
    function*<A>(facts: Pick<Sample, "request"> & Partial<Sample>, work: Proving<A>) {
      const timing = timeOnce(settings.keys, work)
      const { mebibytes, result, time } = yield* timing
      const again = !isBuying && facts.request !== "prove" && isWorthRepeating(time)
        ? yield* Effect.match(timing, { onSuccess: (second) => second.time, onFailure: () => time })
        : time
      // A far quicker answer may come from the command's cache.
      samples.push({ gas: 0, parts: 1, ...facts, mebibytes, time: again < time / 2 ? time : Math.min(time, again) })
      return result
    }
  )
  return {
    ...command,
    samples,
    prover: {
      ...prover,
      prove: (statement, witness) =>
        record(
          { request: "prove", gas: Number(witness.header.proverGasUsed) },
          (onProgress) => prove(statement, witness, onProgress)
        ),
      ...merge && { merge: (pair) => record({ request: "merge" }, (onProgress) => merge(pair, onProgress)) },
      encode: (update) =>
        record({ request: "encode", parts: update.parts.length }, (onProgress) => encode(update, onProgress))
    }
  }
}
