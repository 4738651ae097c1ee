/**
 * The clock that the chains and the programs share. A rollup with a latency of an hour mostly waits, so this clock may
 * run faster than the real one. No configuration changes by that: a slot still has twelve seconds.
 */
import { setTimeout } from "node:timers/promises"

export class Pace {
  readonly #origin = Date.now()
  readonly #speed: number

  /** @param speed a whole number. With 1, the programs run untouched. */
  constructor(speed: number) {
    this.#speed = speed
  }

  /** In seconds since 1970. */
  get now(): number {
    return (this.#origin + this.#speed * (Date.now() - this.#origin)) / 1_000
  }

  /** The variables that give a program this clock. */
  get variables(): Record<string, string> {
    if (this.#speed === 1) return {}
    return {
      FAST_CLOCK: JSON.stringify({ origin: this.#origin, speed: this.#speed }),
      NODE_OPTIONS: `--import ${new URL("fastClock.mjs", import.meta.url).href}`
    }
  }

  /** The real milliseconds that some seconds of this clock take. */
  realTime(seconds: number): number {
    return Math.max(0, 1_000 * seconds / this.#speed)
  }

  reach(time: number): Promise<void> {
    return setTimeout(this.realTime(time - this.now))
  }
}
