/**
 * Answers a JSON-RPC request from the L2 node, with the tags `finalized` and `safe` replaced by settled blocks.
 *
 * A request that cannot have a tag is not even parsed, and every answer is streamed unless one of its calls must fail.
 * This path uses `node:http` without Effect, because it runs for each of an indexer's calls.
 */
import { Result } from "effect"
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from "node:http"
import { innermostReason } from "../../platform/errors/InnermostReason.ts"
import { errorCodes, errorReply, repliesWithFailures } from "./FailedCalls.ts"
import type { NodeAnswer } from "./NodeAnswer.ts"
import type { NodeRelay } from "./NodeRelay.ts"
import type { SettledTags, TaggedBlock } from "./SettledTags.ts"
import {
  bodyWithHeights,
  parseLossless,
  parseTaggedRequest,
  type SettledTag,
  type TaggedRequest
} from "./TaggedRequest.ts"

const mebibyte = 2 ** 20

/** The largest request, which is also geth's limit. */
export const maxRequestBytes = 5 * mebibyte

/** The largest answer to a batch in which some calls fail. Only such an answer is held in memory. */
const maxBufferedBytes = 64 * mebibyte

export const outcomes = ["passed", "replaced", "tag_unknown", "node_failed", "refused"] as const
export type Outcome = typeof outcomes[number]

const sendJson = (response: ServerResponse, status: number, json: unknown, headers: OutgoingHttpHeaders = {}): void => {
  const text = JSON.stringify(json)
  const own = { "content-type": "application/json", "content-length": Buffer.byteLength(text) }
  const { "content-encoding": _, ...passed } = headers
  response.writeHead(status, { ...passed, ...own }).end(text)
}

/** Answers with a JSON-RPC error that is about the whole request. */
export const refuse = (response: ServerResponse, status: number, code: number, message: string): "refused" => {
  sendJson(response, status, errorReply(null, code, message))
  return "refused"
}

/** Reads a request's body. Resolves to undefined as soon as it exceeds the limit, and discards the rest. */
const readBody = (request: IncomingMessage): Promise<Buffer | undefined> =>
  new Promise((resolve, reject) => {
    const chunks: Array<Buffer> = []
    let size = 0
    request.on("data", (chunk: Buffer) => {
      size += chunk.length
      if (size <= maxRequestBytes) chunks.push(chunk)
      else resolve(undefined)
    })
    request.on("end", () => resolve(Buffer.concat(chunks))).on("error", reject)
  })

/** Reads the replies of a batch. Returns none if the answer is too large, or is no list. */
const readReplies = async (answer: NodeAnswer): Promise<ReadonlyArray<unknown>> => {
  const json = await answer.read(maxBufferedBytes).then((body) => parseLossless(body.toString())).catch(() => undefined)
  return Array.isArray(json) ? json : []
}

export class RpcProxy {
  readonly #node: NodeRelay
  readonly #tags: SettledTags

  constructor(node: NodeRelay, tags: SettledTags) {
    this.#node = node
    this.#tags = tags
  }

  /** Answers one request. Never rejects. */
  async answer(request: IncomingMessage, response: ServerResponse): Promise<Outcome> {
    try {
      const body = await readBody(request)
      if (body === undefined) {
        const message = `the request has more than ${maxRequestBytes / mebibyte} MiB. Split the batch`
        return refuse(response, 413, errorCodes.limit, message)
      }
      const parsed = parseTaggedRequest(body)
      // A lenient node might read it, and answer with its own tags.
      if (Result.isFailure(parsed)) return refuse(response, 400, errorCodes.parse, "the request is no JSON in UTF-8")
      if (parsed.success !== undefined) return await this.#answerTagged(parsed.success, response)
      const answer = await this.#node.send(response, body, true)
      answer.streamTo(response)
      return "passed"
    } catch (error) {
      const message = `lignum's request to the L2 node has failed: ${innermostReason(error)}. Check that node`
      refuse(response, 502, errorCodes.unavailable, message)
      return "node_failed"
    }
  }

  /**
   * Sends a request to the node with block numbers in the place of its tags. A call gets an error if its tag is unknown
   * or would be stored, or if the node no longer has the tag's block after answering.
   */
  async #answerTagged(request: TaggedRequest, response: ServerResponse): Promise<Outcome> {
    const blocks = new Map<SettledTag, TaggedBlock>()
    const reasons = new Map<SettledTag, string>()
    for (const tag of request.tags) {
      const block = await this.#tags.resolve(tag)
      if (Result.isSuccess(block)) blocks.set(tag, block.success)
      else reasons.set(tag, block.failure)
    }

    const body = bodyWithHeights(request, (tag) => blocks.get(tag)?.height)
    const answer = await this.#node.send(response, body, !request.isBatch)
    const confirmBlocks = async (): Promise<boolean> => {
      for (const [tag, { confirm }] of blocks) {
        const confirmed = await confirm()
        if (Result.isFailure(confirmed)) reasons.set(tag, confirmed.failure)
      }
      return reasons.size === 0
    }
    // A node may still read its chain while it writes, so only a check after the last byte covers the whole answer.
    const wasComplete = answer.isComplete
    const hasRefusedCall = request.calls.some(({ storesTag }) => storesTag)
    if ((await confirmBlocks()) && !hasRefusedCall) {
      if (wasComplete) answer.streamTo(response)
      else answer.streamChecked(response, confirmBlocks)
      return "replaced"
    }

    const nodeReplies = request.isBatch ? await readReplies(answer) : []
    if (!wasComplete) await confirmBlocks()
    const status = answer.status < 400 ? 200 : answer.status
    sendJson(response, status, repliesWithFailures(request, reasons, nodeReplies), answer.headers)
    return "tag_unknown"
  }
}
