/**
 * The address of a prover in the network of provers.
 */
import { multiaddr } from "@multiformats/multiaddr"
import { Result, Schema } from "effect"

const isMultiaddress = (text: string): boolean => /^\/\w+\/./.test(text) && Result.isSuccess(Result.try(() => multiaddr(text)))

export const Multiaddress = Schema.String.check(
  Schema.makeFilter((text: string) => isMultiaddress(text) || "a multiaddress like /ip4/0.0.0.0/tcp/9000 or /dns4/peer.example/tcp/9000")
)

/** The peers that `rollup.json` and `join.json` name. Only programs that publish or dial them check them. */
export const WithBootstrap = Schema.Struct({ bootstrap: Schema.optionalKey(Schema.Array(Multiaddress)) })
