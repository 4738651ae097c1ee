/**
 * Looks up a trie node, a contract's code or a header by its hash, in the node's database.
 *
 * No standard method does that. `eth_getProof` needs an address, and a trie's sibling node has no known one.
 */
import { Effect, Option, Schema } from "effect"
import { concat, keccak256 } from "viem/utils"
import { type Bytes32, HexBytes } from "../../domain/Hash.ts"
import type { Call } from "./JsonRpc.ts"
import type { SourceFault } from "./Source.ts"

/** geth stores code under the letter c and the hash. Only `--state.scheme hash` stores trie nodes under theirs. */
const codePrefix = "0x63"

/**
 * Whether an error only means that the key is absent. reth refuses the key of a trie node. "Method not found" is a
 * fault to report.
 */
const isAbsent = ({ reason }: SourceFault): boolean =>
  /not found|must be 33 bytes/i.test(reason) && !/method/i.test(reason)

/** Fetches the trie node, code or header with a Keccak-256 hash from the node's database. None if it is absent. */
export const evmPart = Effect.fnUntraced(function*(
  call: Call,
  hash: Bytes32
): Effect.fn.Return<Option.Option<HexBytes>, SourceFault> {
  const lookups = [
    ["debug_dbGet", hash],
    ["debug_dbGet", concat([codePrefix, hash])],
    ["debug_getRawHeader", hash]
  ] as const
  for (const [method, key] of lookups) {
    const found = yield* Effect.catchIf(
      call(Schema.NullOr(HexBytes), method, [key]),
      isAbsent,
      () => Effect.succeed(null)
    )
    // Anyone can choose the key, so this check also keeps the database's other entries private.
    if (found !== null && keccak256(found) === hash) return Option.some(found)
  }
  return Option.none()
})
