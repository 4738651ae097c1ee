/**
 * What is true at the end of a run, for comparisons with what one node says and has stored.
 */
import { Effect, Stream } from "effect"
import { type Mined, type ModelBlock, ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { ModelLedger, type ModelRollup } from "../../../src/laboratory/ModelLedger.ts"
import type { Node, Run } from "./Node.ts"
import { endOf, type Fault, faultsOf, hits, type Plan } from "./Plan.ts"

export interface Truth extends Run {
  readonly node: Node
  /** The nodes that run. */
  readonly nodes: ReadonlyArray<Node>
  readonly blocks: ReadonlyArray<ModelBlock>
  readonly head: ModelBlock
  readonly rollup: ModelRollup
}

/** Pairs of what a node says and what is true, by name. */
export type Comparison = Readonly<Record<string, readonly [unknown, unknown]>>

/** Compares one part of a node with the truth. */
export type Part = (truth: Truth) => Effect.Effect<Comparison, unknown>

/** Compares a figure with its upper bound. */
export const atMost = (figure: number, most: number): readonly [unknown, unknown] => {
  return figure <= most ? [figure, figure] : [figure, `at most ${most}`]
}

/** The differences from the truth in the first part of a node that has any. */
export const differencesOf = Effect.fnUntraced(function*(
  run: Run,
  nodes: ReadonlyArray<Node>,
  node: Node,
  parts: Readonly<Record<string, Part>>
): Effect.fn.Return<ReadonlyArray<string>, never, ModelChain | ModelLedger> {
  const blocks = yield* (yield* ModelChain).blocks
  const truth = { ...run, node, nodes, blocks, head: blocks.at(-1)!, rollup: yield* (yield* ModelLedger).rollup }
  for (const [name, part] of Object.entries(parts)) {
    const found = yield* Effect.match(Effect.timeout(part(truth), "1 second"), {
      onFailure: (error) => [`${name} does not answer: ${error}`],
      onSuccess: (comparison) =>
        Object.entries(comparison).filter(([, [said, truth]]) => said !== truth)
          .map(([what, [said, truth]]) => `${name}: ${what} is "${said}", and should be "${truth}"`)
    })
    if (found.length > 0) return found.map((difference) => `${node.name}, ${difference}`)
  }
  return []
})

/** Whether nothing disturbs a run. */
export const isCalm = ({ faults, gossipLoss, provers }: Plan): boolean =>
  faults.length === 0 && gossipLoss === 0 && !provers.some(({ twoHosts }) => twoHosts)

/** The time of an L1 block in milliseconds. Infinite if it is not made yet. */
export const timeOfBlock = ({ blocks }: Truth, number: number): number => {
  return 1_000 * Number(blocks[number]?.timestamp ?? Infinity)
}

export const outcomeOf = ({ error, transaction: { call } }: Mined): "done" | "reverted" | "undone" => {
  return call.kind === "nothing" ? "undone" : error === undefined ? "done" : "reverted"
}

export const present = <A, E>(changes: Stream.Stream<A, E>) => {
  return Effect.flatMap(Stream.runHead(changes), Effect.fromOption)
}

/** These faults restart a process, too. */
const kindsOf = ({ _tag }: Fault): ReadonlyArray<Fault["_tag"]> =>
  _tag === "HostDown" || _tag === "KeyUpgrade" ? [_tag, "Kill"] : [_tag]

/** Whether the node has met one of these kinds of faults. */
export const hasMet = ({ node, plan }: Truth, ...kinds: ReadonlyArray<Fault["_tag"]>): boolean =>
  plan.faults.some((fault) => kindsOf(fault).some((kind) => kinds.includes(kind)) && hits(fault, node.prover))

/**
 * Returns the second until which a provider has hidden logs from the node, or 0. The node may then have started from
 * the contracts' state.
 */
export const logsHiddenUntil = ({ node, plan }: Truth): number => {
  const hiding = faultsOf(plan, "Provider").filter((fault) => fault.how === "hidesLogs" && hits(fault, node.prover))
  return Math.max(0, ...hiding.map(endOf))
}

/** The transactions on L1 that the node has sent, with their blocks. Only wallets fund the vault. */
export const ownTransactions = (
  { blocks, node }: Pick<Truth, "blocks" | "node">
): ReadonlyArray<Mined & { readonly block: number }> =>
  blocks.flatMap(({ number, transactions }) => transactions.map((mined) => ({ ...mined, block: number })))
    .filter(({ transaction: { call, sender } }) => sender === node.operator.account && call.kind !== "fund")
