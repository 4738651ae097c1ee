/**
 * Classifies a provider's empty answer to a request that has a result.
 *
 * Where geth answers with an error, because it lacks a block or its state, Besu answers with `null`, and Erigon 2 with
 * `0x`. To count those as faults would make an honest provider fail whenever it is a block behind. To count them all as
 * lag would make a caller wait for ever for a client that follows the chain without its state. So time decides.
 */
import type { RpcRequest } from "./Provider.ts"
import { blocksOf, type Failure, failure, readsState, recentBlocks } from "./Replies.ts"

/**
 * For how many milliseconds empty answers count as lag. Behind a load balancer, the client that answers can be two
 * blocks behind the one that has returned the head.
 */
const lagToleranceMs = 24_000

/** When an empty answer came, and which blocks it concerns. */
export interface Occasion {
  /** In milliseconds of monotonic time. */
  readonly now: number
  /** The number of the provider's newest block. */
  readonly head: number
  /** The block that has the answer. Default: the one in the request, or else the newest. */
  readonly block?: number | undefined
}

export class EmptyAnswers {
  /** For each method, since when the provider has had no answer about blocks that it should have. */
  readonly #since = new Map<string, number>()

  /** Classifies an empty answer as lag, pruned history or a fault. */
  explain(request: RpcRequest, { head, now, block = blocksOf(request)?.to ?? head }: Occasion): Failure {
    const { method } = request
    const reason = `its answer to ${method} is empty`
    if (block > head) return failure(reason, "lag")
    if (block < head - recentBlocks) return failure(reason, readsState(request) ? "history" : "fault")
    const since = this.#since.getOrInsert(method, now)
    return failure(reason, now - since < lagToleranceMs ? "lag" : "fault")
  }

  /** Records a non-empty answer, which ends the method's run of empty ones. */
  answered({ method }: RpcRequest): void {
    this.#since.delete(method)
  }
}
