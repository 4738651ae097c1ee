/**
 * What is true at the end of a run, for comparisons with what one node says and has stored.
 */
import { Effect, Stream } from "effect"
import type { Mined, ModelBlock } from "../ModelChain.ts"
import type { ModelRollup } from "../ModelLedger.ts"
import type { Node, Run } from "./Node.ts"
import { type Fault, hits } from "./Plan.ts"

export interface Truth extends Run {
  readonly node: Node
  readonly blocks: ReadonlyArray<ModelBlock>
  readonly head: ModelBlock
  readonly rollup: ModelRollup
}

/** Pairs of what a node says and what is true, by name. */
export type Comparison = Readonly<Record<string, readonly [unknown, unknown]>>

/** Compares one part of a node with the truth. */
export type Part = (truth: Truth) => Effect.Effect<Comparison, unknown>

export const present = <A, E>(changes: Stream.Stream<A, E>) => {
  return Effect.flatMap(Stream.runHead(changes), Effect.fromOption)
}

/** Whether the node has met one of these kinds of faults. */
export const hasMet = ({ node, plan }: Truth, ...kinds: ReadonlyArray<Fault["_tag"]>): boolean =>
  plan.faults.some((fault) => kinds.includes(fault._tag) && hits(fault, node.prover))

/** The transactions on L1 that the node has sent, with their blocks. Only wallets fund the vault. */
export const ownTransactions = ({ blocks, node }: Truth): ReadonlyArray<Mined & { readonly block: number }> =>
  blocks.flatMap(({ number, transactions }) => transactions.map((mined) => ({ ...mined, block: number })))
    .filter(({ transaction: { call, sender } }) => sender === node.operator.account && call.kind !== "fund")
