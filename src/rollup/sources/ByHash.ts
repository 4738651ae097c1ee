/**
 * Asks an EVM node about one block by its hash.
 *
 * A request by height is not enough, even after the block's hash was checked: a load balancer can send the request to a
 * backend that still has a replaced block. Clients differ in how they accept a hash, so each known form is tried in
 * turn. Only a refusal of the form leads to the next one. A backend that lacks the block is an error.
 *
 * If a client accepts no hash, the validator asks by height, and compares the block's hash and the witness's parent.
 * That misses the witness of a replaced block with the same parent.
 */
import { Effect, Result, Schema } from "effect"
import { fromRlp, type Hex, keccak256, toHex, toRlp } from "viem"
import type { Call } from "./JsonRpc.ts"
import { behind, type BlockId, type SourceFault } from "./Source.ts"

type Asking<A> = Effect.Effect<A, SourceFault>

const unknownForm =
  /invalid (argument|param)|unsupported method|method.*\bnot (found|exist|available|allowed|supported)/i
const unknownBlock = /\b(block|header)\b[^:]*not found|unknown block/i

/** Whether a node's error rejects the method or its parameters, and does not report a missing block. */
const refusesForm = ({ reason }: SourceFault): boolean => unknownForm.test(reason) && !unknownBlock.test(reason)

/** The answer to the first form of a request that the client understands. */
export const firstUnderstood = <A>(forms: ReadonlyArray<() => Asking<A>>): Asking<A> =>
  Effect.suspend(forms.reduce((earlier, next) => () => Effect.catchIf(earlier(), refusesForm, next)))

/** Returns the fault for an answer about another block than the final one at that height. */
export const otherBlock = (method: string, { height }: BlockId): SourceFault =>
  behind(`${method} answers for another block ${height} than the final one, so a backend or a cache may be stale`)

/** Returns the block hash of an RLP-encoded block, or undefined if it is malformed. */
const hashOfRaw = (raw: string): Hex | undefined =>
  Result.getOrUndefined(Result.try(() => keccak256(toRlp(fromRlp(raw as Hex)[0] as Hex))))

/** Fetches a block's RLP. ethrex accepts only a height, so that answer is compared with the hash. */
export const askRawBlock = (call: Call, block: BlockId): Asking<string> => {
  const method = "debug_getRawBlock"
  const ask = (which: string): Asking<string> => call(Schema.String, method, [which])
  const isRight = (raw: string): boolean => hashOfRaw(raw) === block.hash
  return firstUnderstood([
    () => ask(block.hash),
    () => Effect.filterOrFail(ask(toHex(block.height)), isRight, () => otherBlock(method, block))
  ])
}
