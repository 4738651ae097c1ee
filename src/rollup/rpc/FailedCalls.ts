/**
 * Chooses the replies to a request at the path `/` in which some calls must fail, because their tag is unknown or would
 * be stored. Pure.
 */
import { Result } from "effect"
import type { NodeReply } from "./NodeReplies.ts"
import { parseLossless } from "./RequestBody.ts"
import { errorCodes, errorReply, missingReply, type RepliesWithIds, type Reply } from "./Responses.ts"
import type { RpcCall, SettledTag, TaggedRequest } from "./TaggedRequest.ts"

const storedTagReply = errorReply({
  code: errorCodes.unavailable,
  message: "eth_newFilter takes no `finalized` or `safe`, because a stored filter cannot follow them. " +
    "Poll eth_getLogs instead"
})

/** Serializes a JSON-RPC id as a map key. Undefined for a notification. */
const keyOf = (id: unknown): string | undefined => JSON.stringify(id)

/**
 * Returns an error for each call with an unknown or a stored tag, and the node's reply for each other call, or an error
 * if that reply is missing. Notifications in a batch get no reply.
 *
 * A reply is passed on only if its id is that of a good call, and of no failed call. So a reply for an unsettled block
 * cannot slip through where calls share an id, or where the node changes one.
 *
 * @param tagFailures the reply to a call with each unknown tag
 * @param fallback the error for a call whose reply is missing
 */
export const repliesWithFailures = (
  { calls, isBatch }: TaggedRequest,
  tagFailures: ReadonlyMap<SettledTag, Reply>,
  nodeReplies: ReadonlyArray<NodeReply>,
  fallback: Reply = missingReply
): RepliesWithIds => {
  const failureOf = ({ storesTag, tags }: RpcCall): Reply | undefined =>
    storesTag ? storedTagReply : tags.map((tag) => tagFailures.get(tag)).find(Boolean)
  const failures = new Map(calls.filter(failureOf).map((call) => [keyOf(call.id), failureOf(call)]))
  const repliesById = Map.groupBy(
    nodeReplies.toReversed(),
    ({ id }) => keyOf(Result.getOrUndefined(Result.try(() => parseLossless(id))))
  )
  return calls.filter(({ id }) => id !== undefined || !isBatch).map(({ id }) => {
    return [id ?? null, failures.get(keyOf(id)) ?? repliesById.get(keyOf(id))?.pop() ?? fallback]
  })
}
