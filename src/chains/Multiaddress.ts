/**
 * The address of a prover in the network of provers.
 */
import { multiaddr } from "@multiformats/multiaddr"
import { Result, Schema } from "effect"
import { peerCause } from "../domain/HostAndPort.ts"
import { PeerText } from "./PeerText.ts"

const isMultiaddress = (text: string) => /^\/\w+\/./.test(text) && Result.isSuccess(Result.try(() => multiaddr(text)))

const form = "a multiaddress like /ip4/0.0.0.0/tcp/7720 or /dns4/peer.example/tcp/7720, or HOST:PORT"

/** The schema of a peer's address. It rejects a text that does not parse as a multiaddress. */
export const Multiaddress = PeerText.check(
  Schema.makeFilter((text: string) => isMultiaddress(text) || form + peerCause(text))
)

/** The bootstrap peers of `rollup.json` and `join.json`. Only programs that publish or dial them validate them. */
export const WithBootstrap = Schema.Struct({ bootstrap: Schema.optionalKey(Schema.Array(Multiaddress)) })
