/**
 * Warns a node that has no peer while other provers are at work. It proves the same blocks as they do, and L1 pays for
 * each block only once. Registration is no sign of work, because a prover may stay registered long after it has gone.
 */
import { Effect, Stream } from "effect"
import type { Condition } from "../../domain/Condition.ts"
import type { Address } from "../../domain/Hash.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { ProofExchange } from "../roles/exchange/ProofExchange.ts"
import { CheckpointWatcher } from "../roles/watcher/CheckpointWatcher.ts"
import { type SettledRange } from "../roles/watcher/L1View.ts"

/**
 * How many recent updates are searched for another prover's. Isolated provers win the race alternately, so the newest
 * one alone would switch the alarm on and off.
 */
const recentUpdates = 3

/** Returns `NodeIsolated` if the node has no peer and another prover sent one of the last three updates. */
const isolationOf = (account: Address, peers: number, updates: ReadonlyArray<SettledRange>): Condition | undefined => {
  const other = updates.slice(-recentUpdates).findLast(({ submitter }) => submitter !== account)?.submitter
  return peers > 0 || other === undefined ? undefined : { _tag: "NodeIsolated", other }
}

/** Watches peers and updates, and raises `NodeIsolated` after two minutes without a peer while others settle. */
export const watchIsolation = Effect.fnUntraced(function*(
  account: Address
): Effect.fn.Return<void, never, Alarms | CheckpointWatcher | ProofExchange> {
  const alarms = yield* Alarms
  yield* Stream.zipLatest((yield* ProofExchange).changes(), (yield* CheckpointWatcher).changes()).pipe(
    Stream.map(([{ gossip }, { newestUpdates }]) => isolationOf(account, gossip.peers.length, newestUpdates)),
    Stream.changes,
    Stream.runForEach((condition) => alarms.observe("the check of the peers", condition, { after: "2 minutes" }))
  )
})
