import { Schema } from "effect"

/** A peer's address before any check, which would load libp2p's parser. People may write it as `HOST:PORT`. */
export const PeerText = Schema.String.annotate({ typedAs: "peer" })
