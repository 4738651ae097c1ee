/**
 * Writes to the debug log what a node does and what it waits for, in the words of its page.
 */
import { Effect, Stream } from "effect"
import { unitFor } from "../../domain/BatchWords.ts"
import { afterChange } from "./afterChange.ts"
import { explainPeers } from "./explainPeers.ts"
import type { NodeState, StateChange } from "./NodeState.ts"

/** One sentence for each topic that the state knows. */
const sentencesOf = ({ chain, peers, settling, work }: NodeState): ReadonlyArray<string> => [
  ...chain === null
    ? []
    : [
      `chain: ${
        unitFor(chain.settledHeight).one
      } ${chain.head.number}, proven to ${chain.provenTo.number}, settled to ${chain.tip.number}`
    ],
  ...work === null
    ? []
    : [`proving: ${work.running.length} running${work.idle === null ? "" : `; idle: ${work.idle}`}`],
  ...settling === null ? [] : [`settling: ${settling.activity}`],
  ...settling?.redundancy ? [`redundant proof: ${settling.redundancy.activity}`] : [],
  ...peers === null ? [] : [`peers: ${explainPeers(peers)}`]
]

/** Passes a node's changes on, and logs each sentence about it that has changed. */
export const withDebugLog = <R>(changes: Stream.Stream<StateChange, never, R>): Stream.Stream<StateChange, never, R> =>
  Stream.suspend(() => {
    let state: NodeState | undefined
    return Stream.tap(changes, (change) => {
      const before = state === undefined ? [] : sentencesOf(state)
      state = afterChange(state, change)
      const news = state === undefined ? [] : sentencesOf(state).filter((sentence) => !before.includes(sentence))
      return Effect.forEach(news, (sentence) => Effect.logDebug(sentence), { discard: true })
    })
  })
