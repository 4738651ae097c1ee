/**
 * Combines all events of a devnet into one stream, and into a summary for display.
 */
import { Context, Effect, Queue, Stream } from "effect"
import { afterChange } from "../prover/api/afterChange.ts"
import { nodeChanges } from "../prover/api/nodeChanges.ts"
import type { ChainSection, NodeState, StateChange } from "../prover/api/NodeState.ts"
import { BlockNumber } from "../domain/Amount.ts"
import type { CertifiedCheckpoint } from "../domain/Checkpoint.ts"
import type { Address } from "../domain/Hash.ts"
import type { CheckpointsReverted } from "../chains/l1/Events.ts"
import { L1, type L1Unavailable } from "../chains/l1/L1.ts"
import { DevnetLedger } from "./ledger/DevnetLedger.ts"
import { LedgerSource, type LedgerUnavailable } from "../chains/ledger/LedgerSource.ts"
import type { ChildStatus } from "../platform/process/Supervisor.ts"
import type { PaymentBlock } from "./payments/PaymentBlock.ts"
import { RollupView } from "../chains/l1/RollupView.ts"
import type { RunningDevnet } from "./Devnet.ts"
import type { Operator } from "./Operator.ts"
import { describeUpdate, type SettledUpdate } from "./Report.ts"

export type News =
  | { readonly _tag: "Block"; readonly block: PaymentBlock }
  | ({ readonly _tag: "Checkpoint" } & CertifiedCheckpoint)
  | { readonly _tag: "Revert"; readonly event: CheckpointsReverted }
  | { readonly _tag: "Update"; readonly update: SettledUpdate }
  /** A change at one operator's node. */
  | { readonly _tag: "Node"; readonly account: Address; readonly change: StateChange }
  /** The states of one operator's processes. */
  | { readonly _tag: "Hosts"; readonly account: Address; readonly hosts: ReadonlyArray<ChildStatus> }

/** Summary of one operator's node. */
export interface OperatorPicture {
  readonly name: string
  readonly account: Address
  /** Undefined until the node has answered. */
  readonly state: NodeState | undefined
  /** The states of the operator's processes. */
  readonly hosts: ReadonlyArray<ChildStatus>
}

/** Summary of the devnet for display. */
export interface Picture {
  /** The newest blocks, oldest first, without replaced ones. */
  readonly blocks: ReadonlyArray<PaymentBlock>
  /** Numbers of the checkpoints on L1, without reverted ones. */
  readonly checkpoints: ReadonlySet<number>
  readonly updates: ReadonlyArray<SettledUpdate>
  readonly operators: ReadonlyArray<OperatorPicture>
}

/** The summary before any event. */
export const emptyPicture = (operators: ReadonlyArray<Pick<Operator, "account" | "name">>): Picture => ({
  blocks: [],
  checkpoints: new Set(),
  updates: [],
  operators: operators.map(({ account, name }) => ({ name, account, state: undefined, hosts: [] }))
})

/** The name to display for an account: the operator's name, or the first digits of the address. */
export const nameOf = ({ operators }: Picture, account: Address): string =>
  operators.find((operator) => operator.account === account)?.name ?? `${account.slice(0, 8)}…`

/** Replaces accounts in a text by the names to display. */
export const withNames = (picture: Picture, text: string): string => text.replace(/0x[0-9a-f]{40}\b/gi, (account) => nameOf(picture, account as Address))

/** The provers that an update paid for their leaves, such as "prover-1 ×2, prover-3". */
export const leavesOf = (picture: Picture, { provers }: SettledUpdate): string =>
  [...Map.groupBy(provers, (prover) => nameOf(picture, prover))]
    .map(([name, leaves]) => (leaves.length === 1 ? name : `${name} ×${leaves.length}`))
    .join(", ")

/** The chain as the operator sees it that has proven the furthest. */
export const furthestChain = ({ operators }: Picture): typeof ChainSection.Type | undefined =>
  operators.flatMap(({ state }) => state?.chain ?? []).reduce<typeof ChainSection.Type | undefined>(
    (furthest, chain) => furthest === undefined || chain.provenTo.number > furthest.provenTo.number ? chain : furthest,
    undefined
  )

const shownBlocks = 64

const withOperator = (picture: Picture, account: Address, change: (operator: OperatorPicture) => OperatorPicture): Picture => ({
  ...picture,
  operators: picture.operators.map((operator) => operator.account === account ? change(operator) : operator)
})

/** Returns the summary after an event. */
export const paint = (picture: Picture, news: News): Picture => {
  switch (news._tag) {
    case "Block":
      // A new block replaces blocks with the same or a higher number (CP-4).
      return { ...picture, blocks: [...picture.blocks.filter(({ number }) => number < news.block.number).slice(1 - shownBlocks), news.block] }
    case "Checkpoint":
      return { ...picture, checkpoints: new Set(picture.checkpoints).add(news.checkpoint.number) }
    case "Revert":
      return { ...picture, checkpoints: new Set([...picture.checkpoints].filter((number) => number <= news.event.headNumber)) }
    case "Update":
      return { ...picture, updates: [...picture.updates, news.update], checkpoints: new Set(picture.checkpoints).add(news.update.continuedBy) }
    case "Node":
      return withOperator(picture, news.account, (operator) => ({ ...operator, state: afterChange(operator.state, news.change) }))
    case "Hosts":
      return withOperator(picture, news.account, (operator) => ({ ...operator, hosts: news.hosts }))
  }
}

/** Reports checkpoints, updates and reverts on L1. One that is included again after a reorganisation is reported only once. */
const l1News = Effect.fnUntraced(function*(url: string, queue: Queue.Queue<News>) {
  const l1 = yield* L1
  const { changes } = yield* RollupView
  const told = new Set<string>()
  const tell = (key: string, news: Effect.Effect<News, L1Unavailable>) =>
    told.has(key)
      ? Effect.void
      : Effect.flatMap(news, (item) => Effect.andThen(Effect.sync(() => told.add(key)), Queue.offer(queue, item))).pipe(
        Effect.catch((error) => Effect.logWarning(error.message))
      )
  return yield* Stream.runForEach(
    changes,
    Effect.fnUntraced(function*({ beyond, reverts, updates }) {
      for (const { certificate, checkpoint } of beyond) yield* tell(checkpoint.id, Effect.succeed({ _tag: "Checkpoint", checkpoint, certificate }))
      for (const { event } of reverts) yield* tell(`${event.generation} ${event.head} ${event.tip}`, Effect.succeed({ _tag: "Revert", event }))
      for (const update of updates) {
        yield* tell(
          update.event.to.hash,
          describeUpdate(url, update).pipe(
            Effect.provideService(L1, l1),
            Effect.map((found): News => ({ _tag: "Update", update: found }))
          )
        )
      }
    })
  )
})

const hostNews = (operators: ReadonlyArray<Operator>, processes: Stream.Stream<ReadonlyArray<ChildStatus>>): Stream.Stream<News> =>
  Stream.flatMap(processes, (all) =>
    Stream.fromIterable(operators.map(({ account, hosts }): News => ({
      _tag: "Hosts",
      account,
      hosts: all.filter((status) => hosts.some(({ name }) => name === status.name))
    }))))

/** All events of a running devnet, starting with the current state. */
export const feed = ({ operators, processes, rollup, url }: RunningDevnet): Stream.Stream<News, LedgerUnavailable> =>
  Stream.unwrap(Effect.gen(function*() {
    const onL1 = yield* Queue.unbounded<News>()
    yield* Effect.forkScoped(Effect.provideContext(l1News(url, onL1), rollup))
    return Stream.mergeAll<News, LedgerUnavailable, never>([
      Stream.map(Context.get(rollup, DevnetLedger).blocks(BlockNumber.make(1)), (block): News => ({ _tag: "Block", block })),
      Stream.fromQueue(onL1),
      ...operators.map(({ account, node }) =>
        nodeChanges.pipe(
          Stream.provideContext(Context.add(node, LedgerSource, Context.get(rollup, LedgerSource))),
          Stream.map((change): News => ({ _tag: "Node", account, change }))
        )
      ),
      hostNews(operators, processes)
    ], { concurrency: "unbounded" })
  }))
