/**
 * Says how many other provers a node knows.
 */
import type { NodeState } from "./NodeState.ts"

/** A node without gossip does not list the registered provers, so an empty list does not mean that there are none. */
export const explainPeers = ({ connected, registered }: NonNullable<NodeState["peers"]>): string =>
  `${connected.length} connected${registered.length === 0 ? "" : `, ${registered.length} provers registered`}`
