/**
 * Applies the changes of a node's state. The API, the page, `lignum status` and the devnet's views all follow a node
 * this way.
 */
import type { Forest, ForestChange, NodeState, StateChange } from "./NodeState.ts"

/** Applies a change to the forest. */
export const afterForestChange = (
  forest: Forest,
  { blocks, dropped, heaviest, oldest, proofs, updates }: ForestChange
): Forest => {
  const gone = new Set(dropped)
  // A new block replaces blocks with the same or a higher number (CP-4).
  const replaced = blocks[0]?.number ?? Number.POSITIVE_INFINITY
  return {
    blocks: [...forest.blocks.filter(({ number }) => number >= oldest && number < replaced), ...blocks],
    proofs: [...forest.proofs.filter(({ id, to }) => to >= oldest && !gone.has(id)), ...proofs],
    heaviest,
    updates: [...forest.updates.filter(({ to, transaction }) => to >= oldest && !gone.has(transaction)), ...updates]
  }
}

/** Applies a change to the state. The first change is of the kind `state`. Until then, the state is undefined. */
export const afterChange = (state: NodeState | undefined, change: StateChange): NodeState | undefined => {
  if (change.event === "state") return change.data
  if (state === undefined) return undefined
  return change.event === "forest"
    ? { ...state, forest: afterForestChange(state.forest, change.data) }
    : { ...state, [change.event]: change.data }
}
