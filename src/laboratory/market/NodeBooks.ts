/**
 * Keeps the books of a run of whole nodes afterwards, from L1's blocks, the ledger and the provers' machines.
 */
import { Effect, Ref } from "effect"
import { refundDue, rulesOf } from "../../domain/contracts/MarketRules.ts"
import { forkGas, paidCheckpointGas } from "../../domain/fees/ForkGas.ts"
import type { ModelBlock } from "../ModelChain.ts"
import { headerIn, type ModelRollup } from "../ModelLedger.ts"
import type { Operator } from "../Simulation.ts"
import { Books, type Outcome } from "./Books.ts"
import type { Group, Market } from "./Market.ts"

export interface RunningNode {
  readonly group: Group
  readonly operator: Operator
}

/** The refund for the update that ends at a block. */
const refundIn = ({ events }: ModelBlock, last: number): bigint =>
  events
    .flatMap((event) => event._tag === "Credited" && event.kind === "refund" && event.block === last ? [event] : [])
    .reduce((sum, { amount }) => sum + amount, 0n)

const postL1Block = (
  books: Books,
  market: Market,
  nodes: ReadonlyArray<RunningNode>,
  block: ModelBlock,
  before: ModelBlock
): void => {
  const second = Number(block.timestamp)
  const postMerge = (account: string) => {
    const node = nodes.find(({ operator }) => operator.account === account)
    if (node !== undefined)
      books.post(node.operator.account, "proving", second, node.group.costOf(market.mergeTime, second))
  }
  for (const { error, paid, transaction: { call, sender } } of block.transactions) {
    // The model has rough gas for the rollup's own calls, and pays the prover fees without a transaction.
    const costOf = (gas: bigint): bigint => gas * (market.tips ? block.baseFee + market.tips.suggested : block.gasPrice)
    if (call.kind === "checkpoint")
      books.checkpoint(costOf(paidCheckpointGas(market.gas.fork, rulesOf(market.rollup.parameters))))
    if (call.kind === "fundSettlement") books.checkpoint(costOf(forkGas[market.gas.fork].posting.deposit))
    if (nodes.some(({ operator }) => operator.account === sender)) books.post(sender, "gas", second, paid)
    if (call.kind === "update") books.counts.lostRaces++
    if (call.kind === "flag" && !call.petition) books.counts.flags++
    if (call.kind === "book") books.counts.bookings++
    if (call.kind === "update" && error === undefined) {
      const { leaves, to } = call.update.statement
      books.settledBy(sender, before.state.office.bookings ?? [], to.number, leaves.map(({ prover }) => prover))
    }
    // The final proof costs as much as a merge.
    if (call.kind === "update") [sender, ...call.update.mergers].forEach(postMerge)
    if (call.kind === "redundant") [sender, ...call.redundant.mergers].forEach(postMerge)
  }
  books.fundHolds(block.state.vault.settlementFund)
  for (const event of block.events) {
    if (event._tag === "Credited") books.post(event.account, "earned", second, event.amount)
    if (event._tag === "Released" && event.reserve === "settlement") books.settlement(event.amount)
    if (event._tag === "Credited" && event.kind === "leaf") books.leafPaid(event.account, second)
    if (event._tag === "RedundancyProven") books.counts.redundantProofs++
    if (event._tag === "CheckpointsReverted") books.revertPossible(second)
    if (event._tag !== "StateUpdated") continue
    books.update(second, event.to.number)
    books.counts.lostRaces--
    const due = refundDue(rulesOf(market.rollup.parameters), event.to.number - event.from.number, event.baseFee)
    if (refundIn(block, event.to.number) < due) books.counts.shortRefunds++
  }
}

/** Books each block proof at the time of its block. A proof that was stopped counts half. */
const postProofs = Effect.fnUntraced(
  function*(books: Books, market: Market, node: RunningNode, rollup: ModelRollup) {
    const { account, prover } = node.operator
    const post = (part: number) => (number: number) => {
      const second = number * market.blockTime
      const work = market.provingTime(number, headerIn(rollup, number)?.proverGasUsed ?? 0n)
      books.post(account, "proving", second, node.group.costOf(part * work, second))
    }
    const begun = yield* Ref.get(prover.begun)
    const interrupted = yield* Ref.get(prover.interrupted)
    begun.forEach(post(1))
    interrupted.forEach(post(-0.5))
  }
)

export const closeBooks = Effect.fnUntraced(function*(
  market: Market,
  nodes: ReadonlyArray<RunningNode>,
  l1Blocks: ReadonlyArray<ModelBlock>,
  rollup: ModelRollup
): Effect.fn.Return<Outcome> {
  const books = new Books(market)
  // The books take both chains in the order of time. The deployment's block has only the provers' registrations.
  const steps = [
    ...rollup.blocks.slice(1).map(({ header }) => ({
      at: header.number * market.blockTime,
      post: () => books.block(header.proverPrice, header.proverGasUsed)
    })),
    ...l1Blocks.filter(({ timestamp }) => timestamp > 0n).map((block) => ({
      at: Number(block.timestamp),
      post: () => postL1Block(books, market, nodes, block, l1Blocks[block.number - 1]!)
    }))
  ]
  for (const { post } of steps.toSorted((a, b) => a.at - b.at)) post()
  for (const node of nodes) yield* postProofs(books, market, node, rollup)
  return books.close(l1Blocks.at(-1)!.state.vault.protocolReserve)
})
