/**
 * Measures what is not in any role's state: counts and durations, in the process where they happen.
 * `prover/api/Metrics.ts` publishes them.
 */
import { Clock, Effect, Exit, Metric } from "effect"

/** Returns `count` histogram boundaries that start at `from` and grow by `factor`, to three significant digits. */
const exponential = (from: number, factor: number, count: number) =>
  Array.from({ length: count }, (_, i) => Number((from * factor ** i).toPrecision(3)))

/**
 * How a proof ended: made, failed, or stopped before it was finished because it was not needed any more or the host
 * stopped.
 */
export type ProofOutcome = "made" | "failed" | "stopped"

/** All that is measured here. */
export const measures = {
  proofs: Metric.counter("prover_proofs_total", {
    description: "Proofs that this process has worked on, by `outcome`: made, failed, or stopped early.",
    incremental: true
  }),
  proving: Metric.counter("prover_proving_seconds_total", {
    description: "Time that this process has spent on proofs, by `outcome`. All but made is wasted.",
    incremental: true
  }),
  gasCost: Metric.counter("prover_gas_cost_wei_total", {
    description: "Wei that this process has seen its transactions pay for gas.",
    bigint: true,
    incremental: true
  }),
  transactions: Metric.counter("lignum_transactions_total", {
    description: "Concluded transactions, by `kind` and `outcome`.",
    incremental: true
  }),
  missedRuns: Metric.counter("lignum_missed_runs_total", {
    description: "Booked runs of this prover that another account has settled. The log entry `RunMissed` says why.",
    incremental: true
  }),
  messages: Metric.counter("lignum_gossip_messages_total", {
    description: "Messages of other provers, by `kind` (hint or proof) and by this node's `verdict`.",
    incremental: true
  }),
  l1Requests: Metric.histogram("lignum_l1_request_seconds", {
    description: "Time until L1 answered a request.",
    boundaries: exponential(0.01, 3, 7)
  }),
  l1Failures: Metric.counter("lignum_l1_request_failures_total", {
    description: "Requests that L1 did not answer, by `request`.",
    incremental: true
  }),
  l1Delay: Metric.gauge("lignum_l1_block_delay_seconds", {
    description: "Age of the newest L1 block when this process read it."
  }),
  ledgerDelay: Metric.gauge("lignum_ledger_block_delay_seconds", {
    description: "Age of the rollup's newest block when this process read it."
  }),
  databaseRequests: Metric.histogram("lignum_database_request_seconds", {
    description: "Time that a request to the database took, with all retries.",
    boundaries: exponential(0.001, 4, 7)
  })
}

/** Creates the counters of block proofs, gas and missed runs at 0, so that Prometheus sees their first increase. */
export const countFromZero: Effect.Effect<void> = Effect.all([
  ...(["made", "failed", "stopped"] as const).flatMap((outcome) => [
    Metric.update(Metric.withAttributes(measures.proofs, { kind: "block", outcome }), 0),
    Metric.update(Metric.withAttributes(measures.proving, { kind: "block", outcome }), 0)
  ]),
  Metric.update(measures.gasCost, 0n),
  Metric.update(measures.missedRuns, 0)
], { discard: true })

/** Returns the seconds that have passed since a reading of the monotonic clock in nanoseconds. */
const secondsSince = (nanos: bigint) => Effect.map(Clock.monotonicTimeNanos, (now) => Number(now - nanos) / 1e9)

/** Counts a proof with its time and outcome. */
export const measureProof = (kind: string) => <A, E, R>(work: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.flatMap(
    Clock.monotonicTimeNanos,
    (since) =>
      Effect.onExit(work, (exit) =>
        Effect.flatMap(secondsSince(since), (seconds) => {
          const outcome: ProofOutcome = Exit.isSuccess(exit) ? "made" : Exit.hasInterrupts(exit) ? "stopped" : "failed"
          const labels = { kind, outcome }
          return Effect.andThen(
            Metric.update(Metric.withAttributes(measures.proofs, labels), 1),
            Metric.update(Metric.withAttributes(measures.proving, labels), seconds)
          )
        }))
  )

/** Counts a concluded transaction with the wei that it cost. */
export const countTransaction = (kind: string, outcome: string, cost: bigint): Effect.Effect<void> =>
  Effect.andThen(
    Metric.update(Metric.withAttributes(measures.transactions, { kind, outcome }), 1),
    Metric.update(measures.gasCost, cost)
  )

export const countMissedRun: Effect.Effect<void> = Metric.update(measures.missedRuns, 1)

/** Counts a message of another prover. */
export const countMessage = (kind: string, verdict: string): Effect.Effect<void> =>
  Metric.update(Metric.withAttributes(measures.messages, { kind, verdict }), 1)

/** Records an effect's duration in seconds in a histogram, however the effect ends. */
const measure =
  (histogram: Metric.Histogram<number>) => <A, E, R>(work: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
    Effect.flatMap(
      Clock.monotonicTimeNanos,
      (since) =>
        Effect.ensuring(work, Effect.flatMap(secondsSince(since), (seconds) => Metric.update(histogram, seconds)))
    )

/** Measures how long L1 takes to answer a request. */
export const measureL1 = measure(measures.l1Requests)
/** Increments the metric of unanswered L1 requests, labelled with the request's name. */
export const countL1Failure = (request: string): Effect.Effect<void> =>
  Metric.update(Metric.withAttributes(measures.l1Failures, { request }), 1)
/** Measures how long the database takes for a request. */
export const measureDatabase = measure(measures.databaseRequests)

/** Sets a gauge to the seconds that have passed since a block's timestamp. */
const measureDelay = (gauge: Metric.Gauge<number>) => (timestamp: bigint): Effect.Effect<void> =>
  Effect.flatMap(Clock.currentTimeMillis, (now) => Metric.update(gauge, now / 1_000 - Number(timestamp)))

/** Measures how late this process sees a block, by the block's timestamp in seconds. */
export const measureL1Delay = measureDelay(measures.l1Delay)
export const measureLedgerDelay = measureDelay(measures.ledgerDelay)
