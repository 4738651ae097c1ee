/**
 * Writes the responses that are not streamed: refusals, held answers, and replies that the proxy has put together.
 */
import type { OutgoingHttpHeaders, ServerResponse } from "node:http"
import { gzipSync } from "node:zlib"
import type { Exchange } from "./Load.ts"
import type { HeldAnswer } from "./NodeAnswer.ts"

/** The error codes of JSON-RPC and EIP-1474. */
export const errorCodes = {
  parse: -32_700,
  invalidRequest: -32_600,
  methodNotFound: -32_601,
  invalidParams: -32_602,
  invalidInput: -32_000,
  unavailable: -32_002,
  limit: -32_005
} as const

export interface RpcError {
  readonly code: number
  readonly message: string
}

/** A piece of JSON text. A buffer is a slice of the node's answer, which is passed on without being parsed. */
export type JsonText = string | Buffer

/** A reply without its id. */
export interface Reply {
  readonly field: "result" | "error"
  readonly value: JsonText
}

export const errorReply = ({ code, message }: RpcError): Reply => {
  return { field: "error", value: JSON.stringify({ code, message }) }
}

/** The reply to a call for which the node's answer has none. */
export const missingReply: Reply = errorReply({
  code: errorCodes.unavailable,
  message: "the L2 node's answer has no readable reply to this call. Send the call alone"
})

/** Why a whole request is refused. */
export class Refusal implements RpcError {
  readonly status: number
  readonly code: number
  readonly message: string

  constructor(status: number, code: number, message: string) {
    this.status = status
    this.code = code
    this.message = message
  }
}

/** Sends a whole body without copying its chunks. The status and the headers count only if none have gone ahead. */
const sendChunks = (
  response: ServerResponse,
  status: number,
  headers: OutgoingHttpHeaders,
  chunks: ReadonlyArray<Buffer>
): void => {
  headers["content-length"] = chunks.reduce((size, { length }) => size + length, 0)
  if (!response.headersSent) response.writeHead(status, headers)
  for (const chunk of chunks.slice(0, -1)) response.write(chunk)
  response.end(chunks.at(-1))
}

/** Sends JSON that the proxy has written. It is compressed only if the headers that have gone ahead say so. */
const sendOwnJson: typeof sendChunks = (response, status, nodeHeaders, chunks) => {
  const { "content-encoding": _, ...headers } = nodeHeaders
  const encoded = response.hasHeader("content-encoding") ? [gzipSync(Buffer.concat(chunks))] : chunks
  sendChunks(response, status, { ...headers, "content-type": "application/json" }, encoded)
}

/** Answers with a JSON-RPC error that is about the whole request. A single call has an `id`, once it is parsed. */
export const sendRefusal = (response: ServerResponse, { code, message, status }: Refusal, id?: unknown): void => {
  const text = JSON.stringify({ jsonrpc: "2.0", id: id ?? null, error: { code, message } })
  sendOwnJson(response, status, {}, [Buffer.from(text)])
}

/** Sends the headers of an answer that has begun well, provided that an error can still take the place of its body. */
export const sendHeadersAhead = (response: ServerResponse, { headers, status }: HeldAnswer): void => {
  if (response.headersSent || status !== 200 || (headers["content-encoding"] ?? "gzip") !== "gzip") return
  for (const name in headers) if (name !== "content-length") response.setHeader(name, headers[name]!)
  response.flushHeaders()
}

/** How long a client may read nothing of a large held answer. Other answers wait for its memory meanwhile. */
const stalledReaderMillis = 30_000

/** Returns the exchange's response, with the timeout that fits its answer. */
const limitStall = ({ holdsLargeAnswer, response }: Exchange): ServerResponse =>
  holdsLargeAnswer ? response.setTimeout(stalledReaderMillis) : response

/** Sends the node's answer as it is. */
export const sendAnswer = (exchange: Exchange, answer: HeldAnswer): void =>
  sendChunks(limitStall(exchange), answer.status, answer.headers, [answer.body])

/** The size from which a piece of text is a chunk of its own. Smaller ones are joined, to save writes. */
const ownChunkBytes = 2 ** 12

/** Joins the small pieces of a text, and keeps the large ones without copying them. */
const joinPieces = (pieces: Iterable<JsonText>): Array<Buffer> => {
  const chunks: Array<Buffer> = []
  let small = ""
  for (const piece of pieces) {
    const isLarge = typeof piece !== "string" && piece.length >= ownChunkBytes
    if (!isLarge) small += piece
    if (isLarge || small.length >= ownChunkBytes) {
      chunks.push(Buffer.from(small))
      small = ""
    }
    if (isLarge) chunks.push(piece)
  }
  return small === "" ? chunks : [...chunks, Buffer.from(small)]
}

export type RepliesWithIds = ReadonlyArray<readonly [id: unknown, reply: Reply]>

/** Yields the text of one reply, or of a batch's replies. Yields nothing if there is none, as for notifications. */
function* writeReplies(isBatch: boolean, replies: RepliesWithIds): Generator<JsonText> {
  let separator = isBatch ? "[" : ""
  for (const [id, { field, value }] of replies) {
    yield `${separator}{"jsonrpc":"2.0","id":${JSON.stringify(id)},"${field}":`
    yield value
    yield "}"
    separator = ","
  }
  if (isBatch && replies.length > 0) yield "]"
}

/** Sends replies in the place of the node's answer. They keep its headers, and its status if that is an error. */
export const sendReplies = (
  exchange: Exchange,
  answer: HeldAnswer,
  isBatch: boolean,
  replies: RepliesWithIds
): void => {
  const status = answer.status < 400 ? 200 : answer.status
  sendOwnJson(limitStall(exchange), status, answer.headers, joinPieces(writeReplies(isBatch, replies)))
}
