/**
 * Time for code that measures durations, but cannot use `uptime`: its readings are also shown, or it is a library.
 *
 * Steady time begins at the wall clock's time, and then counts only the time that passes. So the two agree until
 * someone sets the wall clock, and they agree again when a wrong setting is taken back.
 */
import { Clock, Effect } from "effect"

export class SteadyTime {
  readonly #clock: Clock.Clock
  readonly #origin: number

  constructor(clock: Clock.Clock) {
    this.#clock = clock
    this.#origin = Math.floor(clock.currentTimeMillisUnsafe()) - this.#uptime()
  }

  /** Creates a steady time that starts at the current wall time of Effect's clock. */
  static readonly make: Effect.Effect<SteadyTime> = Effect.map(Clock.Clock, (clock) => new SteadyTime(clock))

  /** Whole milliseconds since 1970. */
  readonly now = (): number => this.#origin + this.#uptime()

  /** The milliseconds by which the wall clock has been set forward. Rounded to seconds, so that readings agree. */
  get skew(): number {
    return 1_000 * Math.round((this.#clock.currentTimeMillisUnsafe() - this.now()) / 1_000)
  }

  /** Reads the monotonic clock in whole milliseconds. */
  #uptime(): number {
    return Number(this.#clock.monotonicTimeNanosUnsafe() / 1_000_000n)
  }
}

/**
 * Makes `Date` steady for the whole process, and returns a clock that still tells the wall clock's time.
 *
 * libp2p and gossipsub measure timeouts, back-offs and scores with `Date.now`, and take no clock of their caller.
 * After a step backwards, libp2p's adaptive timeout is not a number any more, and gossipsub's back-offs last as long
 * as the step. Only the `lignum` command calls this function: a library must not change its host's globals.
 */
export const makeDateSteady = (): Clock.Clock => {
  const defaultClock = Clock.Clock.defaultValue()
  const wallTime = Date.now
  const wall: Clock.Clock = {
    currentTimeMillisUnsafe: wallTime,
    currentTimeMillis: Effect.sync(wallTime),
    currentTimeNanosUnsafe: () => defaultClock.currentTimeNanosUnsafe() + BigInt(steady.skew) * 1_000_000n,
    currentTimeNanos: Effect.sync(() => wall.currentTimeNanosUnsafe()),
    monotonicTimeNanosUnsafe: () => defaultClock.monotonicTimeNanosUnsafe(),
    monotonicTimeNanos: defaultClock.monotonicTimeNanos,
    sleep: (duration) => defaultClock.sleep(duration)
  }
  const steady = new SteadyTime(wall)
  Date.now = steady.now
  // libp2p's rate limiter compares `Date.now()` with `new Date()`.
  globalThis.Date = new Proxy(Date, {
    construct: (date, parts, made) => Reflect.construct(date, parts.length === 0 ? [steady.now()] : parts, made)
  })
  return wall
}
