/**
 * What one node has done and reported during a run, across its restarts.
 */
import { Context, Effect, Metric } from "effect"
import type { TransactionHash } from "../../../src/domain/Hash.ts"
import { type Span, SpanSink } from "../../../src/platform/telemetry/Traces.ts"
import type { ModelCall } from "../../../src/laboratory/ModelTransaction.ts"

export interface Signature {
  readonly second: number
  readonly hash: TransactionHash
  readonly kind: ModelCall["kind"]
  readonly gas: bigint
  /** Whether it takes the place of an earlier one with the same nonce. */
  readonly replaces: boolean
}

export class Records {
  readonly spans: Array<Span> = []
  readonly signatures: Array<Signature> = []
  /** The signatures that it has sent. One that loses the place in the outbox to another is never sent. */
  readonly sent = new Set<TransactionHash>()
  /** The block proofs that its machines have begun. */
  readonly proofsBegun: Array<{ readonly second: number; readonly block: number }> = []
  /** The blocks of which it has made a valid proof: each hash, with the name of the keys. */
  readonly proven = new Set<string>()
  /** The hashes of the blocks whose proofs it has paid for, and of those that it has finished, valid or not. */
  readonly bought = new Set<string>()
  readonly finished = new Set<string>()
  /** The hashes of the blocks whose last order ended without a proof, as by a crash. */
  readonly abandoned = new Set<string>()
  /** The headers of the unsettled blocks that it has begun to prove or has ordered, by their hashes. */
  readonly paidFor = new Map()
  /** The highest tip that L1 has had. Proofs up to it are for redundancy turns. */
  settled = 0
  /** The seconds at which it has asked L1 to simulate a call. */
  readonly estimates: Array<number> = []
  /** Requests to all of its L1 providers. */
  requests = 0

  /** Gives the node its own metrics, and collects its spans. */
  readonly context: Context.Context<never> = Context.make(Metric.MetricRegistry, new Map()).pipe(
    Context.add(SpanSink, (span) => void this.spans.push(span))
  )

  get mostEstimatesInSlot(): number {
    const inSlotFrom = (first: number) => this.estimates.filter((each) => each >= first && each < first + 12).length
    return Math.max(0, ...this.estimates.map(inSlotFrom))
  }

  /** Reads one of the node's metrics. */
  measured<State>(metric: Metric.Metric<never, State>, labels: Metric.Metric.AttributeSet = {}): Effect.Effect<State> {
    return Effect.provideContext(Metric.value(Metric.withAttributes(metric, labels)), this.context)
  }
}
