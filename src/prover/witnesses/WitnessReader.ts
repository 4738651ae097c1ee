/**
 * Asks the ledger for witnesses until it answers, and raises alarms meanwhile.
 */
import { Duration, Effect, Schedule } from "effect"
import { askAgain } from "../../chains/ledger/Follower.ts"
import { LedgerSource } from "../../chains/ledger/LedgerSource.ts"
import type { BlockNumber } from "../../domain/Amount.ts"
import type { BlockWitness } from "../../domain/BlockWitness.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { makeOutage } from "../roles/Outages.ts"

/** Time between questions for a witness that is too large. Only the rollup's team can change it. */
const askAgainForSmaller = Schedule.spaced(Duration.minutes(5))

export type WitnessReader = (block: BlockNumber) => Effect.Effect<BlockWitness>

export const makeWitnessReader: Effect.Effect<WitnessReader, never, LedgerSource | Alarms> = Effect.gen(function*() {
  const ledger = yield* LedgerSource
  const alarms = yield* Alarms
  const outage = yield* makeOutage("LedgerUnavailable", "witnesses")
  /** The calls that wait because the ledger has not given their witness at once. */
  const waiting = new Set<symbol>()

  /** Fails only if the witness is too large. */
  const outlastOutage = (block: BlockNumber) => {
    const call = Symbol()
    return ledger.witness(block).pipe(
      Effect.tapError(({ exceededLimit, invalid, reason }) => {
        if (exceededLimit !== undefined) return Effect.void
        waiting.add(call)
        return outage.goesOn(`it gives no witness of block ${block}: ${reason}`, invalid)
      }),
      Effect.retry({ schedule: askAgain, while: ({ exceededLimit }) => exceededLimit === undefined }),
      Effect.ensuring(Effect.suspend(() => waiting.delete(call) && waiting.size === 0 ? outage.over : Effect.void))
    )
  }

  return (block) => {
    const finder = `block ${block}`
    return outlastOutage(block).pipe(
      Effect.tapError(({ exceededLimit }) => alarms.raise({ _tag: "WitnessTooLarge", block, limit: exceededLimit! }, finder)),
      Effect.retry(askAgainForSmaller),
      // The schedule never ends, so no error remains.
      Effect.orDie,
      Effect.ensuring(alarms.end("WitnessTooLarge", "", finder))
    )
  }
})
