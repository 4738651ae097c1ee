/**
 * Finds out why a provider has refused a request about numbered blocks, by asking it a simpler question.
 *
 * The error's text does not show the cause: Besu says "Invalid params" for logs of a block that it lacks, and a free
 * plan that limits the range speaks of subscriptions. A provider that answers the simpler question is sound, and the
 * blocks were the cause.
 *
 * Example: the newest block is 500, and the provider refuses the logs of 469 to 500. It gives those of 469, so it is
 * sound. If it gives those of 500, too, the range was too wide. Otherwise it lags.
 */
import { Effect } from "effect"
import type { RpcRequest } from "./Provider.ts"
import {
  blocksOf,
  type Failure,
  type FailureCause,
  isEmpty,
  keptStates,
  neededStates,
  paramsOf,
  readsState,
  type Reply,
  toleratedLag
} from "./Replies.ts"

/** Rewrites a request so that it is about a single block. */
const forSingleBlock = (request: RpcRequest, number: number): RpcRequest => {
  const { method } = request
  const params = paramsOf(request)
  const block = `0x${number.toString(16)}`
  if (method === "eth_getLogs") return { method, params: [{ ...Object(params[0]), fromBlock: block, toBlock: block }] }
  return { method, params: params.with(method === "eth_getStorageAt" ? 2 : 1, block) }
}

/**
 * Returns a failure with its true cause, after sending the provider simpler requests about single blocks.
 *
 * @param head the number of the provider's newest block
 */
export const countercheck = Effect.fnUntraced(function*(
  send: (request: RpcRequest) => Effect.Effect<Reply>,
  request: RpcRequest,
  refusal: Failure,
  head: number
): Effect.fn.Return<Failure> {
  const blocks = blocksOf(request)
  if (blocks === undefined || !(readsState(request) || request.method === "eth_getLogs")) return refusal
  const { from, to } = blocks
  const as = (cause: FailureCause): Failure => ({ ...refusal, cause })
  const serves = (block: number): Effect.Effect<boolean> =>
    Effect.map(send(forSingleBlock(request, block)), (reply) => reply._tag !== "Failure" && !isEmpty(reply))
  /** The newest block that a sound provider must have. */
  const settled = Math.max(head - toleratedLag, 0)
  const kept = readsState(request) ? neededStates - toleratedLag : keptStates
  const isPruned = from < head - kept ? serves(settled) : Effect.succeed(false)

  if (readsState(request) && to > settled)
    return refusal.cause === "fault" && (yield* serves(settled)) ? as("lag") : refusal
  if (readsState(request)) return (yield* isPruned) ? as("history") : refusal
  const first = Math.min(from, settled)
  if (to === first || !(yield* serves(first))) return as((yield* isPruned) ? "history" : "fault")
  return as(from === to || (to > settled && !(yield* serves(Math.min(to, head + 1)))) ? "lag" : "size")
})
