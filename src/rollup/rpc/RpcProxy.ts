/**
 * Answers a JSON-RPC request from the L2 node. At the path `/`, the tags `finalized` and `safe` name settled blocks.
 * `SettledPath.ts` has the other path.
 *
 * At `/`, a request that cannot have a tag is not even parsed, and an answer without a tag is streamed. No byte of any
 * other answer's body leaves before its check. This path uses `node:http` without Effect, because it runs for each of
 * an indexer's calls.
 */
import { Result } from "effect"
import { innermostReason } from "../../platform/errors/InnermostReason.ts"
import { repliesWithFailures } from "./FailedCalls.ts"
import { type Exchange, mebibyte } from "./Load.ts"
import { AnswerTooLarge, maxHeldBytes, NoRoomForAnswer } from "./NodeAnswer.ts"
import type { NodeRelay } from "./NodeRelay.ts"
import { findFallbackReply, splitReplies } from "./NodeReplies.ts"
import { parseRequest, readBody } from "./RequestBody.ts"
import { errorCodes, errorReply, Refusal, type Reply, sendAnswer, sendRefusal, sendReplies } from "./Responses.ts"
import { answerSettled } from "./SettledPath.ts"
import type { SettledTags, TaggedBlock } from "./SettledTags.ts"
import { bodyWithHeights, findTags, mayHaveTag, type SettledTag, type TaggedRequest } from "./TaggedRequest.ts"

export const outcomes = ["passed", "replaced", "tag_unknown", "node_failed", "refused"] as const
export type Outcome = typeof outcomes[number]

/** Its first words are those of the OP Stack's proxyd, by which indexers know to ask for fewer blocks. */
const answerTooLarge = new Refusal(
  200,
  errorCodes.limit,
  `backend response too large: lignum holds at most ${maxHeldBytes / mebibyte} MiB of an answer for its check. ` +
    "Ask for fewer blocks, or name the block's number at the path /"
)

const noRoomForAnswer = new Refusal(
  429,
  errorCodes.limit,
  "lignum has no memory for this answer, because other clients are still reading large ones. Try again later"
)

/** Converts what has ended a request into the error for its client. */
const refusalFor = (error: unknown): Refusal => {
  if (error instanceof Refusal) return error
  if (error instanceof AnswerTooLarge) return answerTooLarge
  if (error instanceof NoRoomForAnswer) return noRoomForAnswer
  const reason = `lignum's request to the L2 node has failed: ${innermostReason(error)}. Check that node`
  return new Refusal(502, errorCodes.unavailable, reason)
}

export class RpcProxy {
  readonly #node: NodeRelay
  readonly #tags: SettledTags

  constructor(node: NodeRelay, tags: SettledTags) {
    this.#node = node
    this.#tags = tags
  }

  /** Answers one request. Never rejects. */
  async answer(exchange: Exchange, path: "/" | "/settled"): Promise<Outcome> {
    const { request, response } = exchange
    let id: unknown
    try {
      const body = await readBody(exchange)
      // A browser's preflight needs no body, and a node might execute one.
      if (request.method === "OPTIONS") return await this.#stream(exchange, "")
      if (path === "/" && !mayHaveTag(body)) return await this.#stream(exchange, body)
      const parsed = parseRequest(body, exchange)
      if (!parsed.isBatch) id = parsed.calls[0]!["id"]
      if (path === "/settled") return await answerSettled(this.#node, this.#tags, exchange, parsed)
      const tagged = findTags(parsed)
      if (tagged.tags.length > 0) return await this.#answerTagged(exchange, tagged)
      // The node gets what the proxy has read, because the two might choose differently between duplicate keys.
      return await this.#stream(exchange, bodyWithHeights(tagged, () => undefined))
    } catch (error) {
      const refusal = refusalFor(error)
      if (!response.destroyed) sendRefusal(response, refusal, id)
      return refusal.status === 502 ? "node_failed" : "refused"
    }
  }

  /** Streams the node's answer. Closes the connection if the answer breaks off, because no error can follow it. */
  async #stream(exchange: Exchange, body: Buffer | string): Promise<Outcome> {
    try {
      await this.#node.stream(exchange, body)
      return "passed"
    } catch (error) {
      if (exchange.response.headersSent) exchange.response.destroy()
      throw error
    }
  }

  /**
   * Sends a request to the node with block numbers in the place of its tags. A call gets an error if its tag is unknown
   * or would be stored, or if the node no longer has the tag's block after answering.
   */
  async #answerTagged(exchange: Exchange, request: TaggedRequest): Promise<Outcome> {
    const blocks = new Map<SettledTag, TaggedBlock>()
    const failures = new Map<SettledTag, Reply>()
    const fail = (tag: SettledTag, message: string): void =>
      void failures.set(tag, errorReply({ code: errorCodes.unavailable, message }))
    for (const tag of request.tags) {
      const block = await this.#tags.resolve(tag)
      if (Result.isSuccess(block)) blocks.set(tag, block.success)
      else fail(tag, block.failure)
    }

    const body = bodyWithHeights(request, (tag) => blocks.get(tag)?.height)
    const answer = await this.#node.fetch(exchange, body, !request.isBatch)
    // A node may still read its chain while it writes, so only a check after the last byte covers the whole answer.
    for (const [tag, { confirm }] of blocks) {
      const confirmed = await confirm()
      if (Result.isFailure(confirmed)) fail(tag, confirmed.failure)
    }
    if (failures.size === 0 && !request.calls.some(({ storesTag }) => storesTag)) {
      sendAnswer(exchange, answer)
      return "replaced"
    }
    const nodeReplies = request.isBatch ? splitReplies(answer) : []
    const fallback = findFallbackReply(answer, nodeReplies, request.calls.length)
    sendReplies(exchange, answer, request.isBatch, repliesWithFailures(request, failures, nodeReplies, fallback))
    return "tag_unknown"
  }
}
