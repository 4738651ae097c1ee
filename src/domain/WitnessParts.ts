/**
 * A part is a trie node, a contract's code or a header that a prover needs, and that a witness lacks. Its name is its
 * Keccak-256, so the prover need not trust the server that sends it.
 */
import { Schema } from "effect"
import { Bytes32, HexBytes } from "./Hash.ts"

/** The maximum number of hashes in one request. They fit into the 8 kB that proxies allow for a URL. */
export const hashesPerRequest = 100

export const PartHashes = Schema.Array(Bytes32).check(Schema.isMaxLength(hashesPerRequest))

export const Parts = Schema.Array(HexBytes)
export type Parts = typeof Parts.Type
