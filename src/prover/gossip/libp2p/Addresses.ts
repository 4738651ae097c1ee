/**
 * Parses the multiaddresses of a configuration.
 */
import { type Multiaddr, multiaddr } from "@multiformats/multiaddr"
import { Effect, Schema } from "effect"

/**
 * The address cannot be parsed. Use the form /ip4/203.0.113.7/tcp/7720/p2p/12D3Koo…; a node prints its own when it
 * starts.
 */
export class AddressMalformed
  extends Schema.TaggedError<AddressMalformed>()("AddressMalformed", { address: Schema.String })
{
  override get message() {
    return `${this.address} is not a peer's address; use the form /ip4/203.0.113.7/tcp/7720/p2p/12D3Koo…`
  }
}

/** Parses an address. */
export const parseAddress = (address: string): Effect.Effect<Multiaddr, AddressMalformed> =>
  Effect.try({ try: () => multiaddr(address), catch: () => new AddressMalformed({ address }) })
