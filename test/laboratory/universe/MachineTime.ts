/**
 * The two clocks of one machine. Its wall clock may be set wrongly, while its monotonic clock and its
 * timers go on.
 */
import { type Clock, Effect } from "effect"

export class MachineTime {
  /** By how many milliseconds the wall clock is ahead. */
  error = 0
  readonly clock: Clock.Clock
  #skipped = 0

  constructor(truth: Clock.Clock) {
    const millis = () => truth.currentTimeMillisUnsafe() + this.error + this.#skipped
    const nanos = () => BigInt(Math.round(millis() * 1e6))
    const monotonic = () => truth.monotonicTimeNanosUnsafe() + BigInt(this.#skipped) * 1_000_000n
    this.clock = {
      sleep: (duration) => truth.sleep(duration),
      currentTimeMillisUnsafe: millis,
      currentTimeMillis: Effect.sync(millis),
      currentTimeNanosUnsafe: nanos,
      currentTimeNanos: Effect.sync(nanos),
      monotonicTimeNanosUnsafe: monotonic,
      monotonicTimeNanos: Effect.sync(monotonic)
    }
  }

  /** Advances both clocks, for a wait that is too long to simulate. Timers do not fire any earlier. */
  skip(millis: number): void {
    this.#skipped += millis
  }
}
