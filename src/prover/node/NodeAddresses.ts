/**
 * The addresses of a node's ledger and of its bootstrap peers, which may change while it runs.
 */
import { Effect, type FileSystem, Option, type Scope, Stream, SubscriptionRef } from "effect"
import { readJoinFile } from "../../chains/JoinFile.ts"
import { followLink } from "../../chains/link/Follower.ts"
import { RunningJoin } from "../../chains/RunningJoin.ts"
import { type NodeConfig, statesItself } from "./NodeConfig.ts"

export interface Addresses {
  /** With commas between the URLs. */
  readonly ledger: string
  readonly bootstrap: ReadonlyArray<string>
}

export type NodeAddresses = SubscriptionRef.SubscriptionRef<Addresses>

export const addressesIn = ({ gossip, ledger }: Pick<NodeConfig, "gossip" | "ledger">): Addresses => ({
  ledger: ledger.url,
  bootstrap: gossip?.bootstrap ?? []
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
  onMove: (addresses: Addresses) => Effect.Effect<void, never, R>
): Effect.fn.Return<void, never, FileSystem.FileSystem | R | Scope.Scope> {
  const first = config.join === undefined ? Option.none() : yield* Effect.option(readJoinFile(config.join))
  if (Option.isNone(first)) return
  yield* followLink(config.join!, first.value, config.l1.url)
  const own = addressesIn(config)
  const hasOwnLedger = statesItself(config, "ledger.url")
  const hasOwnPeers = statesItself(config, "gossip.bootstrap")
  const { changes } = yield* RunningJoin.follow(config.join!, first.value, {
    unused: [...forTheTeam, ...hasOwnLedger ? ["ledger"] : [], ...hasOwnPeers ? ["bootstrap"] : []],
    // A node without any peer has not opened a port for them.
    fixed: config.gossip === undefined ? ["bootstrap"] : []
  })
  yield* changes.pipe(
    Stream.runForEach(({ bootstrap, ledger }) => {
      return onMove({
        ledger: hasOwnLedger ? own.ledger : ledger?.url ?? own.ledger,
        bootstrap: hasOwnPeers ? own.bootstrap : bootstrap
      })
    }),
    Effect.forkScoped
  )
})
