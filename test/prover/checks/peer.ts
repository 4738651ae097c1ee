import { Effect } from "effect"
import { addressOf, startGossip } from "../gossip/peers.ts"

/** Starts a real peer, and returns its multiaddress without the peer id. */
export const startPeer = Effect.map(
  Effect.flatMap(startGossip({}), addressOf),
  (address) => address.replace(/\/p2p\/.*/, "")
)
