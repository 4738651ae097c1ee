/**
 * Makes a rollup's blocks at a fixed rate.
 */
import { Cause, Clock, Duration, Effect } from "effect"
import { Attempts } from "../../platform/telemetry/Retry.ts"

/** The time for a new header, in seconds since 1970. */
export const headerTime = Effect.map(Clock.currentTimeMillis, (now) => BigInt(Math.floor(now / 1_000)))

/**
 * Makes one block at every multiple of the block time, until it is interrupted. Slots that pass while the machine
 * sleeps or a block is being made get no block. A failure is logged, and the next slot tries again.
 */
export const inEverySlot = Effect.fnUntraced(
  function*<E, R>(
    blockTime: Duration.Duration,
    makeBlock: Effect.Effect<void, E, R>
  ): Effect.fn.Return<never, never, R> {
    const length = Duration.toMillis(blockTime)
    const slotAt = (millis: number) => Math.floor(millis / length)
    const attempts = new Attempts<Cause.Cause<E>>({ what: "make a block" })
    const onFailure = (cause: Cause.Cause<E>) => {
      const warn = Effect.logWarning("no block in this slot, the next one tries again", cause)
      return Cause.hasInterruptsOnly(cause) ? Effect.interrupt : Effect.andThen(warn, attempts.failed(cause))
    }
    let slot = slotAt(yield* Clock.currentTimeMillis)
    while (true) {
      const now = yield* Clock.currentTimeMillis
      yield* Effect.sleep(Duration.millis(length - (now % length)))
      const reached = slotAt(yield* Clock.currentTimeMillis)
      // A timer may fire a millisecond early: the slot has its block already, and the rest is slept.
      if (reached === slot) continue
      slot = reached
      yield* Effect.matchCauseEffect(makeBlock, { onSuccess: () => attempts.ended, onFailure })
    }
  }
)
