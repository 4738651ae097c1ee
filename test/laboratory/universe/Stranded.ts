/**
 * The invariant that a buyer spends a bounded amount on proofs that cannot settle (OC-8). It counts block proofs, which
 * bound the merges.
 */
import { Effect } from "effect"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { ModelLedger } from "../../../src/laboratory/ModelLedger.ts"
import { defaultModelProofs } from "../../../src/laboratory/ModelProofs.ts"
import type { Node, Run } from "./Node.ts"

/** The hashes of the ledger's blocks after one. */
const blocksAfter = (number: number) =>
  Effect.map(
    ModelLedger.use(({ rollup }) => rollup),
    ({ blocks }) => blocks.slice(number + 1).map(({ header }) => header.hash)
  )

const boughtOf = ({ records }: Node, blocks): number => blocks.filter((hash) => records.bought.has(hash)).length

/**
 * OC-8 limits the proofs that wait and the orders that run. An abandoned order is neither, so the node may replace it.
 */
const heldOf = (node: Node, blocks): number => {
  const { abandoned, finished } = node.records
  return boughtOf(node, blocks.filter((hash) => finished.has(hash) || !abandoned.has(hash)))
}

/** @param tip the highest that L1 has had, because a node cannot foresee a reorganisation */
export const boughtTooFar = Effect.fnUntraced(
  function*({ plan }: Run, nodes: ReadonlyArray<Node>, node: Node, tip: number) {
    const waiting = yield* blocksAfter(tip)
    const gap = waiting.findIndex((hash) => !nodes.some(({ records }) => records.finished.has(hash)))
    // Each worker may have one proof ready, and one on order.
    const slack = 2 * plan.provers[node.prover].workers * node.hosts.length
    const behindGap = gap < 0 ? 0 : heldOf(node, waiting.slice(gap + 1))
    if (behindGap > plan.blocksPerUpdate + slack)
      return `it has bought ${behindGap} blocks behind block ${tip + 1 + gap}, which has no proof`
    const unsettled = heldOf(node, waiting)
    return unsettled > 2 * defaultModelProofs.maxLeaves + slack
      ? `it has bought ${unsettled} blocks beyond the tip`
      : undefined
  }
)

/** A lone buyer whose budget runs out settles all that it has bought, except for less than one update. */
export const strandedByBudget = Effect.fnUntraced(function*({ plan }: Run, node: Node) {
  const { tip } = (yield* (yield* ModelChain).head).state
  const stranded = boughtOf(node, yield* blocksAfter(tip.number))
  const most = Math.max(plan.blocksPerUpdate, plan.checkpointInterval)
  return tip.number > 0 && stranded < most
    ? undefined
    : `${stranded} bought blocks wait, and the tip is at block ${tip.number}`
})
