/**
 * Splits the L2 node's answer into its replies, without parsing their results. Parsing an answer would need several
 * times its size in memory.
 */
import { excerpt } from "../../platform/errors/Excerpt.ts"
import type { HeldAnswer } from "./NodeAnswer.ts"
import { errorCodes, errorReply, missingReply, type Reply } from "./Responses.ts"

const [quote, backslash, comma, colon, openList, closeList, openObject, closeObject] = Buffer.from(`"\\,:[]{}`)

const isSeparator = (byte: number | undefined): boolean => byte === comma || byte === colon

/** Returns the position of the quote that closes the string at `start`, or the text's length if there is none. */
const findStringEnd = (text: Buffer, start: number): number => {
  for (let end = text.indexOf(quote!, start + 1); end >= 0; end = text.indexOf(quote!, end + 1)) {
    let backslashes = 0
    while (text[end - 1 - backslashes] === backslash) backslashes++
    if (backslashes % 2 === 0) return end
  }
  return text.length
}

/** Returns a slice of a text without the white space at its ends. */
const sliceTrimmed = (text: Buffer, start: number, end: number): Buffer => {
  while (start < end && text[start]! <= 0x20) start++
  while (start < end && text[end - 1]! <= 0x20) end--
  return text.subarray(start, end)
}

/** Yields the text of each element of a JSON list, or of each key and value of an object in turn. */
export function* splitJson(text: Buffer): Generator<Buffer, undefined> {
  let depth = 0
  let start = 0
  for (let at = 0; at < text.length; at++) {
    const byte = text[at]
    if (byte === quote) at = findStringEnd(text, at)
    else if (byte === openList || byte === openObject) start = depth++ === 0 ? at + 1 : start
    else if (byte === closeList || byte === closeObject ? --depth === 0 : depth === 1 && isSeparator(byte)) {
      const part = sliceTrimmed(text, start, at)
      if (part.length > 0) yield part
      if (depth === 0) return
      start = at + 1
    }
  }
}

export const isJsonList = (text: Buffer): boolean => text[0] === openList

export const isJsonNull = (text: Buffer): boolean => text.length === 4 && `${text}` === "null"

/** Returns the text of each field of a JSON object, by its name. Returns no field for any other text. */
export const splitFields = (text: Buffer): ReadonlyMap<string, Buffer> => {
  const fields = new Map<string, Buffer>()
  if (text[0] !== openObject) return fields
  const parts = splitJson(text)
  for (const key of parts) {
    const { value } = parts.next()
    if (value !== undefined) fields.set(key.toString("utf8", 1, key.length - 1), value)
  }
  return fields
}

export interface NodeReply extends Reply {
  /** The JSON text of the id. */
  readonly id: string
  readonly value: Buffer
}

/** Returns the replies of an uncompressed answer to a call or a batch. Skips values that are no reply. */
export const splitReplies = ({ body: whole }: HeldAnswer): ReadonlyArray<NodeReply> => {
  const body = sliceTrimmed(whole, 0, whole.length)
  const replies: Array<NodeReply> = []
  for (const text of isJsonList(body) ? splitJson(body) : [body]) {
    const fields = splitFields(text)
    const error = fields.get("error")
    const field = error === undefined || isJsonNull(error) ? "result" : "error"
    const value = fields.get(field)
    if (value !== undefined) replies.push({ id: `${fields.get("id")}`, field, value })
  }
  return replies
}

/** How much of a refusal's body is read for its reason. */
const reasonBytes = 2 ** 12

/**
 * Returns the error for each of `count` calls that has no reply of its own. A node refuses a whole request by an error
 * without an id, by a lone error for a longer batch, or by an HTTP status. The body of a successful answer is never
 * quoted, because it may have unchecked results.
 */
export const findFallbackReply = (answer: HeldAnswer, replies: ReadonlyArray<NodeReply>, count: number): Reply => {
  const isLone = replies.length === 1 && count > 1
  const general = replies.find(({ field, id }) => field === "error" && (isLone || id === "null"))
  if (general !== undefined) return general
  if (answer.status < 300 || replies.length > 0) return missingReply
  const reason = excerpt(answer.body.toString("utf8", 0, reasonBytes)) || "no reason given"
  const message = `the L2 node has refused the request with the status ${answer.status}: ${reason}`
  return errorReply({ code: errorCodes.unavailable, message })
}

/** Whether a reply is the node's, and not one that the proxy has written. */
export const isNodeReply = (reply: Reply): reply is NodeReply => "id" in reply
