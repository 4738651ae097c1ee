/**
 * What a bench and the process of a gossiping prover tell each other.
 */
import type { Address } from "../../src/domain/Hash.ts"
import type { Libp2pGossipOptions } from "../../src/prover/gossip/libp2p/Options.ts"
import type { GossipStatus } from "../../src/prover/gossip/ProofGossip.ts"

export interface Settings {
  /** The key of the prover's L1 account. */
  readonly key: `0x${string}`
  /** The provers that count as registered on L1. */
  readonly registered: ReadonlyArray<Address>
  /** What differs from the product's defaults. */
  readonly gossip: Partial<Libp2pGossipOptions>
}

export type Order =
  | { readonly kind: "proof"; readonly block: number; readonly bytes: number }
  | { readonly kind: "hint"; readonly block: number }

/** Names the message that an order makes. */
export const nameOf = ({ block, kind }: Pick<Order, "block" | "kind">): string => `${kind} ${block}`

export type GossipState = Pick<GossipStatus, "self" | "addresses" | "pointsLost"> & {
  readonly peers: ReadonlyArray<string>
}

export type Report =
  | { readonly kind: "standing"; readonly standing: GossipState }
  /** The prover has published or accepted a message, at so many milliseconds since 1970. */
  | { readonly kind: "has"; readonly name: string; readonly at: number }
