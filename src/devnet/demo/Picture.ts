/**
 * What a visitor is shown of a devnet, as the sum of its news. Pure.
 */
import type { L1Event } from "../../chains/l1/Events.ts"
import type { Turn } from "../../domain/settling/Turn.ts"
import { devnetName } from "../../domain/DevnetNames.ts"
import type { Address } from "../../domain/Hash.ts"
import type { ChildStatus } from "../../platform/process/Supervisor.ts"
import { afterChange } from "../../prover/api/afterChange.ts"
import type { NodeState, StateChange } from "../../prover/api/NodeState.ts"
import type { PaymentBlock } from "../payments/PaymentBlock.ts"
import type { Transfer } from "../payments/Transfer.ts"
import type { SettledUpdate } from "../Report.ts"

export type News =
  | { readonly _tag: "Block"; readonly block: PaymentBlock }
  | { readonly _tag: "OnL1"; readonly event: L1Event }
  | { readonly _tag: "Update"; readonly update: SettledUpdate }
  | { readonly _tag: "Turn"; readonly turn: Turn }
  | { readonly _tag: "Node"; readonly account: Address; readonly change: StateChange }
  | { readonly _tag: "Hosts"; readonly account: Address; readonly hosts: ReadonlyArray<ChildStatus> }
  /** The visitor has stopped or started a prover. */
  | { readonly _tag: "Switched"; readonly account: Address; readonly isStopped: boolean }
  /** The visitor has sent a transfer. */
  | { readonly _tag: "Sent"; readonly transfer: Transfer }

export interface OperatorPicture {
  readonly name: string
  readonly account: Address
  /** Undefined until the node has answered. */
  readonly state: NodeState | undefined
  readonly hosts: ReadonlyArray<ChildStatus>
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
  readonly settled: number
  readonly turn: Turn | undefined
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
  settled: 0,
  turn: undefined,
  operators: operators.map(({ account, name }) => {
    return { name, account, state: undefined, hosts: [], isStopped: false, earned: 0n }
  }),
  abandoned: new Map(),
  transfer: undefined
})

export const nameOf = (account: Address): string => devnetName(account) ?? `${account.slice(0, 8)}…`

/** The state of the operator's running node. */
export const liveState = ({ isStopped, state, stoppedRun }: OperatorPicture): NodeState | undefined =>
  isStopped || state?.node.startedAt === stoppedRun ? undefined : state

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

const operatorOf = ({ operators }: Picture, account: Address): OperatorPicture | undefined => operators.find((operator) => operator.account === account)

const withOperator = (picture: Picture, account: Address, change: Partial<OperatorPicture>): Picture => ({
  ...picture,
  operators: picture.operators.map((operator) => operator.account === account ? { ...operator, ...change } : operator)
})

/** A new block replaces those with the same or a higher number (CP-4). */
const afterBlock = (picture: Picture, block: PaymentBlock): Picture => {
  const older = picture.blocks.filter(({ number }) => number < block.number)
  const isTransferGone = older.length === kept && holds(older[0]!, picture.transfer)
  return {
    ...picture,
    blocks: [...older, block].slice(-kept),
    proven: older.length === picture.blocks.length ? picture.proven : only(picture.proven, (it) => it < block.number),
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
      return { ...picture, settled: event.to.number, proven: only(proven, isOpen), abandoned: only(abandoned, isOpen) }
    }
    case "Credited": {
      const earned = (operatorOf(picture, event.account)?.earned ?? 0n) + event.amount
      return event.kind === "refund" ? picture : withOperator(picture, event.account, { earned })
    }
    default:
      return picture
  }
}

const afterNode = (before: Picture, account: Address, change: StateChange): Picture => {
  const picture = withOperator(before, account, { state: afterChange(operatorOf(before, account)!.state, change) })
  const proofs = change.event === "state" ? change.data.forest.proofs : change.event === "forest" ? change.data.proofs : []
  const leaves = proofs.flatMap(({ from, provers }) => provers.map((prover, i) => [from + 1 + i, prover] as const))
  const inWork = blocksInWork(operatorOf(picture, account)!)
  return {
    ...picture,
    proven: only([...leaves, ...picture.proven], (block) => block > picture.settled),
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
    case "Node":
      return afterNode(picture, news.account, news.change)
    case "Hosts":
      return withOperator(picture, news.account, { hosts: news.hosts })
    case "Switched":
      return news.isStopped ? afterStop(picture, news.account) : withOperator(picture, news.account, { isStopped: false })
    case "Sent":
      return { ...picture, transfer: news.transfer }
  }
}
