/**
 * Asks a provider about the `latest` block if it does not serve the `pending` one.
 *
 * The pending block is only a hint (`account/PendingBlock.ts`). Erigon refuses calls in it, and most other clients
 * silently use the latest block. Refusals have no common words, so a fact decides: the same request succeeds at
 * `latest`. A revert is L1's answer, so it is never replaced.
 *
 * Another provider may serve the pending block. So the answer is marked as a substitute, and the pool asks on.
 */
import { Effect } from "effect"
import { uptime } from "../../../platform/time/Uptime.ts"
import { Health } from "./ProviderHealth.ts"
import type { RpcRequest } from "./Provider.ts"
import { failure, isEmpty, paramsOf, readsState, type Reply } from "./Replies.ts"

type Send = (request: RpcRequest) => Effect.Effect<Reply>

/** A refusal that takes longer, in milliseconds, holds up the caller like a timeout. */
const slowAfter = 4_000

/** Returns the request with each `pending` block tag replaced by `latest`. */
const atLatest = (request: RpcRequest): RpcRequest => ({
  method: request.method,
  params: paramsOf(request).map((each) => each === "pending" ? "latest" : each)
})

/** Whether a reply is a revert, a rejection or a result other than `null` and `0x`. */
const isUseful = (reply: Reply): boolean => reply._tag !== "Failure" && !isEmpty(reply)

/** Marks an answer as being about the latest block in place of the pending one. Returns a failure unchanged. */
const asSubstitute = (reply: Reply): Reply => reply._tag === "Failure" ? reply : { ...reply, isSubstitute: true }

/** Wraps the requests to one provider, so that a refused request at `pending` is repeated at `latest`. */
export const withPendingFallback = (send: Send): Send => {
  /** The methods that the provider refuses at `pending`. They go straight to `latest` during a back-off. */
  const refusals = new Health()

  const sendPending = Effect.fnUntraced(function*(request: RpcRequest): Effect.fn.Return<Reply> {
    const { method } = request
    const began = yield* uptime
    if (refusals.backsOff(method, began)) return asSubstitute(yield* send(atLatest(request)))
    let pending = yield* send(request)
    if (!isUseful(pending)) {
      const waited = (yield* uptime) - began
      const latest = yield* send(atLatest(request))
      if (!isUseful(latest)) return latest
      // The latest nonce could make a sender replace a waiting transaction, so a passing fault must not decide.
      if (method === "eth_getTransactionCount") pending = yield* send(request)
      if (!isUseful(pending)) {
        const note = { now: yield* uptime, waited: waited > slowAfter ? waited : 0 }
        refusals.fail(method, failure("it does not serve the pending block"), note)
        return asSubstitute(latest)
      }
    }
    refusals.succeed(method)
    return pending
  })

  return (request) =>
    readsState(request) && paramsOf(request).includes("pending") ? sendPending(request) : send(request)
}
