/**
 * What happens in one run, line by line, and the first invariant that it violates.
 */
import { Clock, Deferred, Effect, Logger, References } from "effect"

/** The promises of the product that every run checks. `docs/contributor/universe.md` explains each. */
export type Invariant =
  | "money"
  | "once"
  | "one signature"
  | "consent"
  | "proofs count"
  | "limits"
  | "stranded money"
  | "bounded loss"
  | "working capital"
  | "progress"
  | "hand-over"
  | "idle worker"
  | "quarantine"
  | "agreement"
  | "reports"
  | "calm"
  | "reaction"
  | "silent stall"
  | "alarm without cause"
  | "defect"

export interface Violation {
  readonly invariant: Invariant
  readonly second: number
  readonly detail: string
}

/** A line of a node's log, without its text. */
export interface LogEntry {
  readonly second: number
  readonly node: string
  readonly facts: Readonly<Record<string, unknown>>
}

export class Journal {
  readonly lines: Array<string> = []
  readonly entries: Array<LogEntry> = []
  /** The first warning or error in a node's log. */
  warning: { readonly second: number; readonly text: string } | undefined
  /** Warnings that need no fault. */
  excused: RegExp | undefined
  first: Violation | undefined
  readonly #violated = Deferred.makeUnsafe<void>()
  #clock: Clock.Clock | undefined
  #start = 0

  /** Starts the run's time. */
  readonly open: Effect.Effect<void> = Effect.map(Clock.Clock, (clock) => {
    this.#clock = clock
    this.#start = clock.currentTimeMillisUnsafe()
  })

  /** Waits for the first violation. */
  readonly violation: Effect.Effect<void> = Deferred.await(this.#violated)

  /** Seconds since the start. */
  get now(): number {
    return this.secondOf(this.#clock?.currentTimeMillisUnsafe() ?? 0)
  }

  /** Converts a time of the clock to seconds since the start. */
  secondOf(millis: number): number {
    return (millis - this.#start) / 1_000
  }

  write(source: string, text: string): void {
    if (this.first !== undefined) return
    this.lines.push(`${this.now.toFixed(3).padStart(9)} ${source.padEnd(8)} ${text}`)
  }

  /** Ends the run and its log. What follows a violation would only be its consequence. */
  violate(invariant: Invariant, detail: string): void {
    this.write("VIOLATED", `${invariant}: ${detail}`)
    this.first ??= { invariant, second: this.now, detail }
    Deferred.doneUnsafe(this.#violated, Effect.void)
  }

  /** Writes the log of all nodes. */
  get logger(): Logger.Logger<unknown, void> {
    return Logger.make(({ fiber, logLevel, message }) => {
      const { node = "", ...facts } = fiber.getRef(References.CurrentLogAnnotations)
      const told = Object.entries(facts).map(([name, value]) => ` ${name}=${value}`).join("")
      this.write(String(node), `${logLevel}: ${message}${told}`)
      this.entries.push({ second: this.now, node: String(node), facts })
      const isWarning = logLevel !== "Info" && logLevel !== "Debug" && !this.excused?.test(String(message))
      if (isWarning) this.warning ??= { second: this.now, text: `${node} logs "${message}"` }
    })
  }
}
