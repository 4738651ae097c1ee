/**
 * Combines the news of a devnet's ledger, L1 and nodes into one stream.
 */
import { Clock, Context, Effect, Option, Stream } from "effect"
import { readEvents } from "../../chains/l1/logs/Pages.ts"
import type { L1Event } from "../../chains/l1/logs/Events.ts"
import { L1, type L1Unavailable } from "../../chains/l1/L1.ts"
import { type Rollup, RollupView } from "../../chains/l1/RollupView.ts"
import { LedgerSource, type LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import { BlockNumber } from "../../domain/Amount.ts"
import { nodeChanges } from "../../prover/api/nodeChanges.ts"
import { TreePlanner } from "../../prover/roles/planner/TreePlanner.ts"
import { roleNames } from "../../prover/rpc/RoleTransport.ts"
import type { RunningDevnet } from "../Devnet.ts"
import { hostName } from "../Hosts.ts"
import { DevnetLedger } from "../ledger/DevnetLedger.ts"
import type { Operator } from "../Operator.ts"
import { describeUpdate } from "../Report.ts"
import type { ClusterNews } from "./Cluster.ts"
import { emptyPicture, type News, paint, type Picture } from "./Picture.ts"

const onL1 = (event: L1Event): News => ({ _tag: "OnL1", event })

const newsOf = Effect.fnUntraced(function*(
  url: string,
  { updates }: Rollup,
  event: L1Event
): Effect.fn.Return<ReadonlyArray<News>, L1Unavailable, L1> {
  const seen = event._tag === "StateUpdated" ? updates.find((it) => it.event.to.hash === event.to.hash) : undefined
  return seen === undefined
    ? [onL1(event)]
    : [{ _tag: "Update", update: yield* describeUpdate(url, seen) }, onL1(event)]
})

/** What L1 says after a block. If a request fails, the next view of L1 repeats it. */
const l1News = ({ rollup, url }: RunningDevnet, after: number): Stream.Stream<News> => {
  const l1 = Context.get(rollup, L1)
  let read = after
  const readOn = Effect.fnUntraced(function*(view: Rollup) {
    const events = yield* readEvents(l1, read + 1, view.block.number)
    const news = yield* Effect.forEach(events, (event) => newsOf(url, view, event))
    read = view.block.number
    const ahead = 1_000 * Number(view.block.timestamp) - (yield* Clock.currentTimeMillis)
    return [{ _tag: "L1Time", ahead } satisfies News, ...news.flat()]
  }, Effect.orElseSucceed((): ReadonlyArray<News> => []))
  const events = Context.get(rollup, RollupView).changes.pipe(Stream.mapEffect(readOn), Stream.flattenIterable)
  // Turns pass without a new block.
  const turns = Stream.tick("1 second").pipe(
    Stream.mapEffect(() => Effect.map(Effect.option(l1.turn), Option.toArray)),
    Stream.flattenIterable,
    Stream.map((turn): News => ({ _tag: "Turn", turn }))
  )
  return Stream.provideContext(Stream.merge(events, turns), rollup)
}

const clusterNews = (
  { processes }: RunningDevnet,
  { hosts, shared }: Operator
): ReadonlyArray<Stream.Stream<ClusterNews>> =>
  shared === undefined ? [] : [
    Stream.map(processes, (all) => ({
      _tag: "Processes",
      processes: hosts.flatMap(({ name }, index) =>
        all.filter((it) => it.name === name).map((it) => ({ ...it, name: hostName(index) }))
      )
    })),
    ...[...roleNames, "node"].map((role) => {
      return Stream.map(shared.holder(role), (holder): ClusterNews => ({ _tag: "Role", role, host: holder?.host }))
    }),
    ...hosts.map(({ isStopped }, index) =>
      Stream.map(Stream.drop(Stream.changes(isStopped), 1), (isKilled): ClusterNews => ({
        _tag: "Power",
        host: hostName(index),
        isKilled
      }))
    )
  ]

const hostsNews = (devnet: RunningDevnet, operator: Operator): ReadonlyArray<Stream.Stream<News>> =>
  clusterNews(devnet, operator).map((news) =>
    Stream.map(news, (change): News => ({ _tag: "Hosts", account: operator.account, change }))
  )

const operatorNews = (
  { rollup }: RunningDevnet,
  { account, hosts, node }: Operator
): ReadonlyArray<Stream.Stream<News>> => [
  nodeChanges.pipe(
    Stream.provideContext(Context.add(node, LedgerSource, Context.get(rollup, LedgerSource))),
    Stream.map((change): News => ({ _tag: "Node", account, change }))
  ),
  Context.get(node, TreePlanner).kept().pipe(
    Stream.filter(({ own, proof }) => own && proof.statement.leaves.length > 1),
    Stream.map(({ proof: { id, statement: { from, to } } }): News => {
      return { _tag: "Merged", id, proof: { from: from.number, to: to.number, maker: account } }
    })
  ),
  Stream.zipLatestAll(...hosts.map(({ isStopped }) => isStopped)).pipe(
    Stream.map((all) => all.every(Boolean)),
    Stream.changes,
    Stream.drop(1),
    Stream.map((isStopped): News => ({ _tag: "Switched", account, isStopped }))
  )
]

export interface Feed {
  /** What L1 had at the start. A resumed devnet does not tell its past again. */
  readonly past: Picture
  readonly news: Stream.Stream<News, LedgerUnavailable>
}

export const openFeed = Effect.fnUntraced(function*(devnet: RunningDevnet): Effect.fn.Return<Feed, L1Unavailable> {
  const { operators, rollup } = devnet
  const l1 = Context.get(rollup, L1)
  const last = (yield* Context.get(rollup, RollupView).present).updates.at(-1)?.event.at.block ?? l1.deployedAt
  const past = (yield* readEvents(l1, l1.deployedAt, last)).map(onL1).reduce(paint, emptyPicture(operators))
  const blocks = Context.get(rollup, DevnetLedger).blocks(BlockNumber.make(past.settled + 1))
  const streams = [
    Stream.map(blocks, (block): News => ({ _tag: "Block", block })),
    l1News(devnet, last),
    ...operators.flatMap((operator) => [...operatorNews(devnet, operator), ...hostsNews(devnet, operator)])
  ]
  return { past, news: Stream.mergeAll<News, LedgerUnavailable, never>(streams, { concurrency: "unbounded" }) }
})
