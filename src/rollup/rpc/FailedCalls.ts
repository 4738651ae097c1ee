/**
 * Writes the replies to a request in which some calls must fail, because their tag is unknown or would be stored. Pure.
 */
import { idOf, type RpcCall, type SettledTag, type TaggedRequest } from "./TaggedRequest.ts"

/** The error codes of JSON-RPC and EIP-1474. */
export const errorCodes = { parse: -32_700, invalidRequest: -32_600, unavailable: -32_002, limit: -32_005 } as const

export const errorReply = (id: unknown, code: number, message: string): object => {
  return { jsonrpc: "2.0", id: id ?? null, error: { code, message } }
}

const storedTagReason = "eth_newFilter takes no `finalized` or `safe`, because a stored filter cannot follow them. " +
  "Poll eth_getLogs instead"

/** Serializes a JSON-RPC id as a map key. Undefined for a notification. */
const keyOf = (id: unknown): string | undefined => JSON.stringify(id)

/**
 * Returns an error for each call with an unknown or a stored tag, and the node's reply for each other call, or an error
 * if that reply is missing. Notifications in a batch get no reply.
 *
 * A reply is passed on only if its id is that of a good call, and of no failed call. So a reply for an unsettled block
 * cannot slip through where calls share an id, or where the node changes one.
 *
 * @param reasons why each unknown tag is unknown
 * @param nodeReplies empty if the node's answer was no list of replies
 */
export const repliesWithFailures = (
  { calls, isBatch }: TaggedRequest,
  reasons: ReadonlyMap<SettledTag, string>,
  nodeReplies: ReadonlyArray<unknown>
): unknown => {
  const reasonOf = ({ storesTag, tags }: RpcCall): string | undefined =>
    storesTag ? storedTagReason : tags.map((tag) => reasons.get(tag)).find(Boolean)
  const failures = new Map(calls.filter(reasonOf).map((call) => [keyOf(call.id), reasonOf(call)]))
  const repliesById = Map.groupBy(nodeReplies, (reply) => keyOf(idOf(reply)))
  const replyTo = ({ id }: RpcCall): unknown => {
    const failure = failures.get(keyOf(id))
    if (failure !== undefined) return errorReply(id, errorCodes.unavailable, failure)
    const missing = "the L2 node's answer has no readable reply to this call. Send the call alone"
    return repliesById.get(keyOf(id))?.shift() ?? errorReply(id, errorCodes.unavailable, missing)
  }
  return isBatch ? calls.filter(({ id }) => id !== undefined).map(replyTo) : replyTo(calls[0]!)
}
