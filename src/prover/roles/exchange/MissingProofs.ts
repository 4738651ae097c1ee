/**
 * Asks peers for the proofs that gossip may have lost.
 */
import { Duration, Effect, Queue, Random, Stream } from "effect"
import { BlockNumber } from "../../../domain/Amount.ts"
import type { PlannerView } from "../../../domain/planning/PlannerView.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import { fetchBeyond, type GossipMessage } from "../../gossip/Messages.ts"
import { type FetchFile, type PeerId, ProofGossip, type Verdict } from "../../gossip/ProofGossip.ts"
import { ExchangePace } from "./ExchangePace.ts"

type Judge = (message: GossipMessage, from: PeerId, fetchFile: FetchFile) => Effect.Effect<Verdict>

interface MissingProofs {
  /** Signals that a proof is missing, or may be. */
  readonly miss: Effect.Effect<void>
  /** Updates the block from which proofs are missing, from the planner's view. */
  readonly onPlannerView: (view: PlannerView) => void
  /** Signals missing proofs when a new peer connects, or when messages were dropped. */
  readonly noticeGaps: Effect.Effect<void>
  /** Waits for a signal or for the next round, and asks. Returns the number of accepted proofs. */
  readonly fetch: (judge: Judge) => Effect.Effect<number>
}

export const makeMissingProofs: Effect.Effect<MissingProofs, never, ProofGossip> = Effect.gen(function*() {
  const gossip = yield* ProofGossip
  const { fetchEvery, fetchPause } = yield* ExchangePace
  const signals = yield* Queue.sliding<void>(1)
  const miss = Effect.asVoid(Queue.offer(signals, undefined))

  /** Blocks up to here need no more proofs, and blocks up to `provenTo` need merges at most. */
  let completeTo = BlockNumber.make(0)
  let provenTo = BlockNumber.make(0)
  const onPlannerView = (view: PlannerView): void => {
    completeTo = view.completeTo
    provenTo = view.provenTo.number
  }

  let peers: ReadonlySet<PeerId> = new Set()
  let dropped = 0
  const noticeGaps = Stream.runForEach(gossip.changes, (status) => {
    const isNew = status.peers.some(({ id }) => !peers.has(id)) || status.counters.dropped > dropped
    peers = new Set(status.peers.map(({ id }) => id))
    dropped = status.counters.dropped
    return isNew ? miss : Effect.void
  })

  /**
   * When merges were last fetched, by `uptime`. It limits their rate, because any peer can signal a gap at any time.
   */
  let mergesFetchedAt = Number.NEGATIVE_INFINITY
  const pause = Duration.toMillis(fetchPause)
  const fetch = Effect.fnUntraced(function*(judge: Judge): Effect.fn.Return<number> {
    yield* Effect.timeoutOption(Queue.take(signals), fetchEvery)
    // Random delay, so that peers that start together do not all ask at the same time.
    yield* Effect.sleep(Duration.millis(yield* Random.nextIntBetween(pause / 2, (3 * pause) / 2)))
    const now = yield* uptime
    const withMerges = now - mergesFetchedAt >= Duration.toMillis(fetchEvery)
    if (withMerges) mergesFetchedAt = now
    return yield* gossip.fetch(fetchBeyond(withMerges ? completeTo : provenTo), judge)
  })
  return { miss, onPlannerView, noticeGaps, fetch }
})
