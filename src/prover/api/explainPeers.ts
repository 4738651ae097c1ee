/**
 * Says how many other provers a node knows.
 */
import type { NodeState } from "./NodeState.ts"
import { countOf } from "../../domain/CountText.ts"

/** A node of version 0.1.0 lists the registered provers only if it has gossip. So an empty list does not mean that there are none. */
export const explainPeers = ({ connected, registered }: NonNullable<NodeState["peers"]>): string =>
  `${connected.length} connected${registered.length === 0 ? "" : `, ${countOf(registered.length, "prover")} registered`}`
