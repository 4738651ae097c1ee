/**
 * What happens in one run, line by line, and the first invariant that it violates.
 */
import { Clock, Deferred, Effect, Logger, References } from "effect"

/** The promises of the product that the runs check. "Rollup" marks runs with `--rollup`, and "Cluster" `--cluster`. */
export type Invariant =
  /** The vault's ether equals its books. */
  | "money"
  /**
   * Nothing is proven or paid twice, and a transaction is stored before it is sent.
   *
   * Rollup: the posters pay no more than a quorum has signed, and in the end exactly the fees. A payment that a reorg
   * has delayed counts towards later batches. They pay a thief's fees only if the team accepts them.
   *
   * Cluster: no block is begun or bought twice, and no update is sent with a second nonce.
   */
  | "once"
  /**
   * Rollup: no validator signs two batches with one number, unless L1 has finalized a checkpoint revert in between. The
   * log marks a signature that has left no trace with `LIMIT`.
   */
  | "one signature"
  /**
   * Rollup: no poster sends a checkpoint after two of the four validators have answered that they dropped its batch.
   * Silence withdraws nothing.
   */
  | "consent"
  /**
   * Rollup: a proven batch is replaced only by an early close, a checkpoint revert, a rollback, a reorg, other terms,
   * an L2 node's wrong gas, or a registration that has been pending for two minutes.
   */
  | "proofs count"
  /** Each transaction keeps its operator's limits and budgets, and each poster keeps `l1.dailyPayments`. */
  | "limits"
  /**
   * Behind an unproven block, a buyer's proofs and running orders are at most one update plus two blocks for each
   * worker. If its budget runs out, it settles all that it has bought, except for less than one update.
   */
  | "stranded money"
  /** A node's loss on proofs stays within its allowance, and its loss on each update within `maxLoss`. */
  | "bounded loss"
  /** A profitable node does not run out of ether while it has credit to claim. */
  | "working capital"
  /**
   * After the faults, all checkpoints settle within 15 minutes plus their proving time.
   *
   * Rollup: after the last fault and the team's last runbook, L1 settles a new batch of the true chain. If the chain
   * ends, L1 settles its last block.
   *
   * Cluster: while a control host and a prover host are healthy, a block settles at least every ten minutes. A host
   * counts as healthy five minutes after its fault, or later if its probes missed the fault.
   */
  | "progress"
  /** Cluster: beside a healthy host, no host keeps a role for five minutes after an alarm about its dependency. */
  | "hand-over"
  /** Cluster: no job waits on a busy host while a healthy host has a free worker. */
  | "idle worker"
  /** Cluster: no outage quarantines a job. */
  | "quarantine"
  /** After the faults, each node agrees with L1, and has no work or alarm left. */
  | "agreement"
  /** Log, metrics and traces tell what happened on L1. */
  | "reports"
  /**
   * Without faults, a node acts without delay or needless requests.
   *
   * Rollup: until the first fault, each block settles within the latency that `deploy` prints, even if the chain
   * pauses, doubles its gas, or finalizes in bursts.
   */
  | "calm"
  /** The node does what its scenario demands. */
  | "reaction"
  /**
   * If settlement stops, an alarm gives the cause.
   *
   * Cluster: settlement does not stop for ten minutes while all alarms are warnings.
   */
  | "silent stall"
  /**
   * No checkpoint waits beyond a node's target while that node has no alarm, however many small updates come.
   *
   * Rollup: `watch` does not say "all is well" while a validator has a block that is past the latency target. At twice
   * the target, it raises `SettlementOverdue`, unless that validator has had a fault.
   */
  | "silent wait"
  /** A reader of the stream of settlements hears each event once, across its restarts, and in the end all of L1's. */
  | "stream"
  /** No loop runs without time passing. */
  | "busy loop"
  /** A fault explains each alarm, and the alarm ends soon after the fault. */
  | "alarm without cause"
  /** No role fails by itself. */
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
