/**
 * What a running node follows in `join.json`: the addresses of its ledger and of its bootstrap peers, and the rollup's
 * `leaderProofTime`.
 */
import { type Duration, Effect, type FileSystem, Option, type Scope, Stream, SubscriptionRef } from "effect"
import { readJoinFile } from "../../chains/JoinFile.ts"
import { followLink } from "../../chains/link/Follower.ts"
import { RunningJoin } from "../../chains/RunningJoin.ts"
import { type NodeConfig, statesItself } from "./NodeConfig.ts"

export interface Addresses {
  /** With commas between the URLs. */
  readonly ledger: string
  readonly bootstrap: ReadonlyArray<string>
}

export interface FollowedValues extends Addresses {
  readonly leaderProofTime: Duration.Duration | undefined
}

export type NodeAddresses = SubscriptionRef.SubscriptionRef<FollowedValues>

export const addressesIn = ({ gossip, ledger }: Pick<NodeConfig, "gossip" | "ledger">): Addresses => ({
  ledger: ledger.url,
  bootstrap: gossip?.bootstrap ?? []
})

/** Returns the values with which a node starts, and which a later `join.json` may replace. */
export const followedValuesIn = (config: Pick<NodeConfig, "gossip" | "ledger" | "rollup">): FollowedValues => ({
  ...addressesIn(config),
  leaderProofTime: config.rollup.leaderProofTime
})

/** Streams the ledger's comma-separated URLs: the current ones, then again whenever the addresses are set. */
export const ledgerUrls = (addresses: NodeAddresses): Stream.Stream<string> => {
  return Stream.map(SubscriptionRef.changes(addresses), ({ ledger }) => ledger)
}

/** The fields that only a rollup's own programs use. */
const forTheTeam = ["validators", "payer", "settleWithin", "source"]

/**
 * Follows the node's `join.json` until the scope closes, and calls `onMove` at each change. The operator's own values
 * take precedence.
 */
export const followJoinOf = Effect.fnUntraced(function*<R>(
  config: NodeConfig,
  onMove: (values: FollowedValues) => Effect.Effect<void, never, R>
): Effect.fn.Return<void, never, FileSystem.FileSystem | R | Scope.Scope> {
  const first = config.join === undefined ? Option.none() : yield* Effect.option(readJoinFile(config.join))
  if (Option.isNone(first)) return
  yield* followLink(config.join!, first.value, config.l1.url)
  const own = followedValuesIn(config)
  const hasOwnLedger = statesItself(config, "ledger.url")
  const hasOwnPeers = statesItself(config, "gossip.bootstrap")
  const hasOwnProofTime = statesItself(config, "rollup.leaderProofTime")
  const { changes } = yield* RunningJoin.follow(config.join!, first.value, {
    unused: [
      ...forTheTeam,
      ...hasOwnLedger ? ["ledger"] : [],
      ...hasOwnPeers ? ["bootstrap"] : [],
      ...hasOwnProofTime ? ["rollup.leaderProofTime"] : []
    ],
    // A node without any peer has not opened a port for them.
    fixed: config.gossip === undefined ? ["bootstrap"] : []
  })
  yield* changes.pipe(
    Stream.runForEach(({ bootstrap, ledger, rollup }) => {
      return onMove({
        ledger: hasOwnLedger ? own.ledger : ledger?.url ?? own.ledger,
        bootstrap: hasOwnPeers ? own.bootstrap : bootstrap,
        leaderProofTime: (hasOwnProofTime ? own : rollup).leaderProofTime
      })
    }),
    Effect.forkScoped
  )
})
