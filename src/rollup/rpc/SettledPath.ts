/**
 * Answers a request at the path `/settled`, where the chain ends with the block of the tag `finalized`.
 *
 * All calls of a request see the same block. The steps are: resolve that block, rewrite the calls (`SettledCall.ts`),
 * look up their hashes (`SettledHashes.ts`), fetch the whole answer, and confirm that the node still has the block.
 * Only then does any byte of the body leave.
 */
import { Result } from "effect"
import type { Exchange } from "./Load.ts"
import type { HeldAnswer } from "./NodeAnswer.ts"
import type { NodeRelay } from "./NodeRelay.ts"
import { findFallbackReply, isNodeReply, splitReplies } from "./NodeReplies.ts"
import type { JsonObject, RpcRequest } from "./RequestBody.ts"
import { errorCodes, errorReply, type Reply, sendAnswer, sendReplies } from "./Responses.ts"
import { SettledCall } from "./SettledCall.ts"
import { type AskNode, SettledHashes } from "./SettledHashes.ts"
import type { SettledTags, TaggedBlock, TagResult } from "./SettledTags.ts"

const nullReply: Reply = { field: "result", value: "null" }

const writeBody = (isBatch: boolean, calls: ReadonlyArray<JsonObject>): string =>
  JSON.stringify(isBatch ? calls : calls[0])

/** Returns the reply to each of `count` calls whose ids were their positions. */
const splitRepliesInOrder = (answer: HeldAnswer, count: number): ReadonlyArray<Reply> => {
  const replies = splitReplies(answer)
  const byId = new Map(replies.map((reply) => [reply.id, reply]))
  const fallback = findFallbackReply(answer, replies, count)
  return Array.from({ length: count }, (_, position) => byId.get(`${position}`) ?? fallback)
}

/** Makes lookups with the client's own headers, so that the node judges them as it does the client's calls. */
const askFor = (node: NodeRelay, exchange: Exchange): AskNode => async (calls) => {
  if (calls.length === 0) return []
  const json = calls.map(([method, ...params], id) => ({ jsonrpc: "2.0", id, method, params }))
  return splitRepliesInOrder(await node.lookUp(exchange, writeBody(calls.length > 1, json)), calls.length)
}

/** Fails each call that depends on the settled block, if that block is unknown. Returns whether it is known. */
const requireBlock = (calls: ReadonlyArray<SettledCall>, block: TagResult<unknown>): boolean => {
  if (Result.isSuccess(block)) return true
  const failure = errorReply({ code: errorCodes.unavailable, message: block.failure })
  for (const call of calls) call.failure = failure
  return false
}

/** Hides each named hash that is not settled from the node. Fails a call whose hash cannot be looked up. */
const hideUnsettledHashes = async (calls: ReadonlyArray<SettledCall>, hashes: SettledHashes): Promise<void> => {
  const findings = await hashes.checkHashes(calls.map(({ named }) => named!))
  findings.forEach((finding, index) => {
    if (finding === false) calls[index]!.hideHash()
    else if (finding !== true) calls[index]!.failure = finding
  })
}

/** Returns the client's reply to each call, with null for each transaction and receipt that is not settled. */
const convertReplies = async (
  calls: ReadonlyArray<SettledCall>,
  answer: HeldAnswer,
  hashes: SettledHashes | undefined
): Promise<ReadonlyArray<Reply>> => {
  const nodeReplies = splitRepliesInOrder(answer, calls.length)
  const replies = nodeReplies.map((reply, at) =>
    calls[at]!.failure ?? (isNodeReply(reply) ? calls[at]!.convertReply(reply) : reply)
  )
  const positions = calls.flatMap(({ needsBlock, use }, position) => needsBlock && use === "result" ? [position] : [])
  if (positions.length === 0) return replies
  const findings = await hashes!.checkTransactions(positions.map((position) => nodeReplies[position]!))
  findings.forEach((finding, index) => {
    if (finding !== true) replies[positions[index]!] = finding || nullReply
  })
  return replies
}

/** Answers one request. Throws a `Refusal`, or the error of a request to the node. */
export const answerSettled = async (
  node: NodeRelay,
  tags: SettledTags,
  exchange: Exchange,
  { calls: json, isBatch }: RpcRequest
): Promise<"replaced" | "tag_unknown"> => {
  // A notification has neither a reply nor, on this path, an effect.
  const calls = json.map((call) => new SettledCall(call)).filter(({ id }) => id !== undefined)
  if (calls.length === 0) {
    exchange.response.end()
    return "replaced"
  }

  const dependent = calls.filter(({ needsBlock }) => needsBlock)
  let block: TaggedBlock | undefined
  if (dependent.length > 0) {
    const resolved = await tags.resolve("finalized")
    requireBlock(dependent, resolved)
    block = Result.getOrUndefined(resolved)
  }
  const hashes = block && new SettledHashes(block, askFor(node, exchange))
  if (block !== undefined) { for (const call of dependent) call.confineTo(block.height) }
  const naming = dependent.filter(({ failure, named }) => failure === undefined && named !== undefined)
  if (naming.length > 0) await hideUnsettledHashes(naming, hashes!)

  // An answer stays unread if its replies pass or fail together. Otherwise the proxy uses ids of its own, because a
  // client's ids need not differ.
  const areAlike = dependent.length === 0 || dependent.length === calls.length
  const isUnread = areAlike && calls.every(({ passesUnread }) => passesUnread)
  const body = writeBody(isBatch, calls.map((call, position) => call.forNode(isUnread ? call.id : position)))
  const answer = await node.fetch(exchange, body, isUnread)
  const replies = isUnread ? undefined : await convertReplies(calls, answer, hashes)

  const isConfirmed = block === undefined ? dependent.length === 0 : requireBlock(dependent, await block.confirm())
  if (isConfirmed) hashes?.remember()
  if (isUnread && isConfirmed) sendAnswer(exchange, answer)
  else sendReplies(exchange, answer, isBatch, calls.map(({ failure, id }, at) => [id, failure ?? replies![at]!]))
  return isConfirmed ? "replaced" : "tag_unknown"
}
