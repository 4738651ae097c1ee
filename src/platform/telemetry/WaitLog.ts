/**
 * Logs a wait that may last for days, without a line for each attempt.
 */
import { Duration, Effect } from "effect"
import { uptime } from "../time/Uptime.ts"

/** Logs what a step waits for: once for each cause, and again after each `reminderInterval`. */
export class WaitLog {
  /** Undefined while the step does not wait. */
  reason: string | undefined
  #lastLogged: { readonly key: string; readonly at: number } | undefined
  readonly #reminderMillis: number

  constructor(reminderInterval: Duration.Input = "1 hour") {
    this.#reminderMillis = Duration.toMillis(Duration.fromInputUnsafe(reminderInterval))
  }

  /**
   * Records the wait's reason, and runs `log` if the cause is new or a reminder is due.
   *
   * @param key distinguishes a new cause from the last one. Default: the reason without its figures
   */
  report(reason: string, log: Effect.Effect<void>, key: string = reason.replace(/[\d.]+/g, "")): Effect.Effect<void> {
    return Effect.flatMap(uptime, (now) => {
      this.reason = reason
      if (key === this.#lastLogged?.key && now < this.#lastLogged.at + this.#reminderMillis) return Effect.void
      this.#lastLogged = { key, at: now }
      return log
    })
  }

  /** Reports a fault as a warning. */
  warn(reason: string, line: string = reason): Effect.Effect<void> {
    return this.report(reason, Effect.logWarning(line))
  }

  /** Ends the wait, so that the same cause is reported again. */
  clear(): void {
    this.reason = this.#lastLogged = undefined
  }
}
