/**
 * What a visitor is shown of a devnet, as the sum of its news. Pure.
 */
import type { L1Event } from "../../chains/l1/logs/Events.ts"
import { beyondTip, type Booking } from "../../domain/contracts/Bookings.ts"
import type { Turn } from "../../domain/settling/Turn.ts"
import { devnetName } from "../../domain/DevnetNames.ts"
import type { Address, ProofId } from "../../domain/Hash.ts"
import { afterChange } from "../../prover/api/afterChange.ts"
import type { NodeState, StateChange } from "../../prover/api/NodeState.ts"
import type { PaymentBlock } from "../payments/PaymentBlock.ts"
import type { Transfer } from "../payments/Transfer.ts"
import type { SettledUpdate } from "../Report.ts"
import { type ClusterNews, type ClusterPicture, emptyCluster, lacksControl, paintCluster } from "./Cluster.ts"
import { heaviestAmong, proofsWithin, type Range, type SeenProof, type SeenProofs, withProofs } from "./Proofs.ts"

/** The title and the explanation of a tour's act. */
export interface Caption {
  readonly title: string
  readonly text: string
}

export type News =
  | { readonly _tag: "Block"; readonly block: PaymentBlock }
  | { readonly _tag: "OnL1"; readonly event: L1Event }
  | { readonly _tag: "Update"; readonly update: SettledUpdate }
  | { readonly _tag: "Turn"; readonly turn: Turn }
  /** The milliseconds by which a new block of L1 is ahead of this machine's clock. */
  | { readonly _tag: "L1Time"; readonly ahead: number }
  | { readonly _tag: "Merged"; readonly id: ProofId; readonly proof: SeenProof }
  | { readonly _tag: "Act"; readonly caption: Caption }
  | { readonly _tag: "Node"; readonly account: Address; readonly change: StateChange }
  | { readonly _tag: "Hosts"; readonly account: Address; readonly change: ClusterNews }
  /** The visitor has stopped or started a prover. */
  | { readonly _tag: "Switched"; readonly account: Address; readonly isStopped: boolean }
  /** The visitor has sent a transfer. */
  | { readonly _tag: "Sent"; readonly transfer: Transfer }

export interface OperatorPicture {
  readonly name: string
  readonly account: Address
  /** Undefined until the node has answered. */
  readonly state: NodeState | undefined
  /** Undefined for a single host. */
  readonly cluster?: ClusterPicture
  readonly isStopped: boolean
  /** The start time of the process that was stopped last. Its state stays until the next process answers. */
  readonly stoppedRun?: number | undefined
  /** In wei, without refunds of gas. */
  readonly earned: bigint
}

export interface Picture {
  /** The newest blocks, oldest first, without replaced ones. */
  readonly blocks: ReadonlyArray<PaymentBlock>
  /** The newest blocks with a checkpoint on L1, without reverted ones. */
  readonly checkpoints: ReadonlyArray<number>
  /** The unsettled blocks of which a node has a proof, with the first prover of each. */
  readonly proven: ReadonlyMap<number, Address>
  /** The proofs of `blocks`, settled or not. */
  readonly proofs: SeenProofs
  /** The settled ones among `blocks` that a prover proves again, or has proven again. */
  readonly again: ReadonlyMap<number, Address>
  readonly settled: number
  /** The booked runs that are not settled yet, oldest first. */
  readonly bookings: ReadonlyArray<Booking>
  readonly turn: Turn | undefined
  /** When L1 last paid a bounty, in its seconds. */
  readonly bountyPaidAt: bigint
  /** The milliseconds by which L1's clock was moved forward. */
  readonly l1Ahead: number
  /** The provers that have flagged since the last update. */
  readonly flags: ReadonlyArray<Address>
  /** Only in the tour. */
  readonly caption: Caption | undefined
  readonly operators: ReadonlyArray<OperatorPicture>
  /** The blocks that a prover was proving when it stopped, until a prover begins with them again. */
  readonly abandoned: ReadonlyMap<number, Address>
  /** The visitor's newest transfer. */
  readonly transfer: Transfer | undefined
}

export const emptyPicture = (operators: ReadonlyArray<Pick<OperatorPicture, "account" | "name">>): Picture => ({
  blocks: [],
  checkpoints: [],
  proven: new Map(),
  proofs: new Map(),
  again: new Map(),
  settled: 0,
  bookings: [],
  turn: undefined,
  bountyPaidAt: 0n,
  l1Ahead: 0,
  flags: [],
  caption: undefined,
  operators: operators.map(({ account, name }) => {
    return { name, account, state: undefined, isStopped: false, earned: 0n }
  }),
  abandoned: new Map(),
  transfer: undefined
})

export const nameOf = (account: Address): string => devnetName(account) ?? `${account.slice(0, 8)}…`

/** The state of the operator's running node. */
export const liveState = ({ isStopped, state, stoppedRun }: OperatorPicture): NodeState | undefined =>
  isStopped || state?.node.startedAt === stoppedRun ? undefined : state

/** The pieces of the heaviest tree. A stopped node's last state counts, because its proofs are stored. */
export const heaviestTree = ({ operators, settled }: Picture): ReadonlyArray<Range> => {
  return heaviestAmong(operators.flatMap(({ state }) => state?.forest ?? []), settled)
}

const blocksInWork = (operator: OperatorPicture): ReadonlyArray<number> =>
  liveState(operator)?.work?.running.flatMap(({ block, kind }) => kind === "block" ? [block] : []) ?? []

export interface TransferWay {
  readonly block: number | undefined
  readonly isProven: boolean
  readonly isSettled: boolean
}

const holds = ({ transfers }: PaymentBlock, sent: Transfer | undefined): boolean =>
  transfers.some(({ transfer }) => transfer.from === sent?.from && transfer.nonce === sent.nonce)

export const transferWay = ({ blocks, proven, settled, transfer }: Picture): TransferWay => {
  const block = blocks.find((each) => holds(each, transfer))?.number
  if (block === undefined) return { block, isProven: false, isSettled: false }
  return { block, isProven: block <= settled || proven.has(block), isSettled: block <= settled }
}

const kept = 64

const only = <A>(map: Iterable<readonly [number, A]>, keep: (block: number) => boolean): ReadonlyMap<number, A> =>
  new Map([...map].filter(([block]) => keep(block)))

const operatorOf = ({ operators }: Picture, account: Address): OperatorPicture | undefined =>
  operators.find((operator) => operator.account === account)

export const clusterOf = (picture: Picture, account: Address): ClusterPicture =>
  operatorOf(picture, account)?.cluster ?? emptyCluster

const withOperator = (picture: Picture, account: Address, change: Partial<OperatorPicture>): Picture => ({
  ...picture,
  operators: picture.operators.map((operator) => operator.account === account ? { ...operator, ...change } : operator)
})

/** A new block replaces those with the same or a higher number (CP-4). */
const afterBlock = (picture: Picture, block: PaymentBlock): Picture => {
  const older = picture.blocks.filter(({ number }) => number < block.number)
  const isTransferGone = older.length === kept && holds(older[0]!, picture.transfer)
  // A node may tell of a proof before the ledger has told of its block.
  const lastValid = older.length === picture.blocks.length ? Infinity : block.number - 1
  return {
    ...picture,
    blocks: [...older, block].slice(-kept),
    proven: only(picture.proven, (it) => it <= lastValid),
    proofs: proofsWithin(picture.proofs, { from: block.number - kept, to: lastValid }),
    again: only(picture.again, (it) => it > block.number - kept),
    transfer: isTransferGone ? undefined : picture.transfer
  }
}

const afterEvent = (picture: Picture, event: L1Event): Picture => {
  const { abandoned, checkpoints, proven } = picture
  switch (event._tag) {
    case "CheckpointRegistered":
      return { ...picture, checkpoints: [...checkpoints, event.checkpoint.number].slice(-kept) }
    case "CheckpointsReverted":
      return { ...picture, checkpoints: checkpoints.filter((number) => number <= event.headNumber) }
    case "StateUpdated":
    case "Resumed": {
      const isOpen = (block: number): boolean => block > event.to.number
      return {
        ...picture,
        settled: event.to.number,
        bookings: beyondTip(picture.bookings, event.to.number),
        proven: only(proven, isOpen),
        abandoned: only(abandoned, isOpen),
        flags: []
      }
    }
    case "RunBooked":
      return { ...picture, bookings: [...picture.bookings, event.booking] }
    case "UpdatedInTurn":
      return event.bounty > 0n ? { ...picture, bountyPaidAt: event.at.timestamp } : picture
    case "Flagged":
      return { ...picture, flags: [...new Set([...picture.flags, event.prover])] }
    case "Credited": {
      const earned = (operatorOf(picture, event.account)?.earned ?? 0n) + event.amount
      const again = event.kind === "redundancy" ? new Map(picture.again).set(event.block, event.account) : picture.again
      return event.kind === "refund" ? picture : withOperator({ ...picture, again }, event.account, { earned })
    }
    default:
      return picture
  }
}

const afterNode = (before: Picture, account: Address, change: StateChange): Picture => {
  const picture = withOperator(before, account, { state: afterChange(operatorOf(before, account)!.state, change) })
  const proofs = change.event === "state"
    ? change.data.forest.proofs
    : change.event === "forest"
    ? change.data.proofs
    : []
  const leaves = proofs.flatMap(({ from, provers }) => provers.map((prover, i) => [from + 1 + i, prover] as const))
  const inWork = blocksInWork(operatorOf(picture, account)!)
  const repeated = inWork.filter((block) => block <= picture.settled)
  return {
    ...picture,
    proven: only([...leaves, ...picture.proven], (block) => block > picture.settled),
    proofs: withProofs(picture.proofs, proofs),
    again: new Map([...picture.again, ...repeated.map((block) => [block, account] as const)]),
    abandoned: only(picture.abandoned, (block) => !inWork.includes(block))
  }
}

const afterStop = (picture: Picture, account: Address): Picture => {
  const operator = operatorOf(picture, account)!
  const left = blocksInWork(operator).map((block) => [block, account] as const)
  return {
    ...withOperator(picture, account, { isStopped: true, stoppedRun: operator.state?.node.startedAt }),
    abandoned: only([...picture.abandoned, ...left], (block) => block > picture.settled)
  }
}

const afterHosts = (picture: Picture, account: Address, news: ClusterNews): Picture => {
  const cluster = paintCluster(clusterOf(picture, account), news)
  const stoppedRun = operatorOf(picture, account)?.state?.node.startedAt
  return withOperator(picture, account, lacksControl(cluster) ? { cluster, stoppedRun } : { cluster })
}

export const paint = (picture: Picture, news: News): Picture => {
  switch (news._tag) {
    case "Block":
      return afterBlock(picture, news.block)
    case "OnL1":
      return afterEvent(picture, news.event)
    case "Update":
      return picture
    case "Turn":
      return { ...picture, turn: news.turn }
    case "L1Time":
      return { ...picture, l1Ahead: Math.max(picture.l1Ahead, news.ahead) }
    case "Merged":
      return { ...picture, proofs: new Map(picture.proofs).set(news.id, news.proof) }
    case "Act":
      return { ...picture, caption: news.caption }
    case "Node":
      return afterNode(picture, news.account, news.change)
    case "Hosts":
      return afterHosts(picture, news.account, news.change)
    case "Switched":
      return news.isStopped
        ? afterStop(picture, news.account)
        : withOperator(picture, news.account, { isStopped: false })
    case "Sent":
      return { ...picture, transfer: news.transfer }
  }
}
