/**
 * Reads and parses the body of a JSON-RPC request, within the limits of size and memory. Each function throws a
 * `Refusal` for a request that must not reach the node.
 */
import { Predicate } from "effect"
import { type Exchange, mebibyte } from "./Load.ts"
import { errorCodes, Refusal } from "./Responses.ts"
import { countChunk } from "../../platform/process/Memory.ts"

export type JsonObject = Record<string, unknown>

export interface RpcRequest {
  readonly isBatch: boolean
  readonly calls: ReadonlyArray<JsonObject>
}

/** The largest request, which is also geth's limit. */
export const maxRequestBytes = 5 * mebibyte

/** The most values in a request that is parsed. It bounds the memory, which for `[{},{},…]` is 20 times the size. */
export const maxValues = 500_000

/** The memory that is counted for each parsed value. */
const valueBytes = 64

/** The deepest nesting of a request that is parsed. `eth_simulateV1`, the deepest known, has about 10 levels. */
const maxDepth = 64

const noRoom = (): Refusal =>
  new Refusal(429, errorCodes.limit, "too many large requests already wait for the L2 node. Try again later")

/** Reads a request's body. Rejects as soon as a limit is exceeded, and discards the rest. */
export const readBody = (exchange: Exchange): Promise<Buffer> =>
  new Promise((resolve, reject) => {
    const { request } = exchange
    const chunks: Array<Buffer> = []
    let size = 0
    const refuse = (refusal: Refusal): void => {
      request.off("data", onData)
      chunks.length = 0
      reject(refusal)
    }
    const onData = (chunk: Buffer): void => {
      size += chunk.length
      if (Math.max(size, Number(request.headers["content-length"] ?? 0)) > maxRequestBytes) {
        const reason = `the request has more than ${maxRequestBytes / mebibyte} MiB. Split the batch`
        refuse(new Refusal(413, errorCodes.limit, reason))
      } else if (exchange.reserveRequestBytes(chunk.length)) chunks.push(chunk)
      else refuse(noRoom())
    }
    request.on("data", onData).on("data", countChunk)
    request.on("end", () => resolve(Buffer.concat(chunks.splice(0)))).on("error", reject)
  })

/** Counts a JSON text's values by each `[`, `{` and comma, also in strings, without parsing it. */
const countValues = (body: Buffer): number => {
  let count = 1
  for (let at = 0; at < body.length; at++) {
    const byte = body[at]
    if (byte === 0x2c || byte === 0x5b || byte === 0x7b) count++
  }
  return count
}

/** Whether a JSON value has objects or lists down to more than `depth` levels. */
const isDeeperThan = (value: unknown, depth: number): boolean =>
  Predicate.isObjectOrArray(value) &&
  (depth === 0 || (Array.isArray(value) ? value : Object.values(value)).some((inner) => isDeeperThan(inner, depth - 1)))

/** Matches a JSON text that may contain a number that is no safe integer. */
const possibleLongNumber = /(^|[[:,])\s*-?(\d{16}|\d+[.e])/i

/** A reviver for `JSON.parse` that keeps the source text of each number that is no safe integer. */
const keepDigits = (_: string, value: unknown, { source }: { readonly source?: string }): unknown =>
  typeof value === "number" && !Number.isSafeInteger(value) ? JSON.rawJSON(source!) : value

/** Parses JSON so that `JSON.stringify` gives back every digit of its numbers. A reviver is slow, and rarely needed. */
export const parseLossless = (text: string): unknown =>
  possibleLongNumber.test(text) ? JSON.parse(text, keepDigits) : JSON.parse(text)

/** Whether a result of `parseLossless` was written as `{…}`. */
export const isJsonObject = (value: unknown): value is JsonObject => Predicate.isObject(value) && !JSON.isRawJSON(value)

/**
 * Parses a call or a batch of calls, and counts their memory for the exchange. Any other form is refused, because a
 * lenient node might read a block in it that the proxy has not seen.
 */
export const parseRequest = (body: Buffer, exchange: Pick<Exchange, "reserveRequestBytes">): RpcRequest => {
  const values = countValues(body)
  if (values > maxValues)
    throw new Refusal(413, errorCodes.limit, `the request has more than ${maxValues} JSON values. Split the batch`)
  // The text exists twice more: in the parsed strings, and in the body for the node.
  if (!exchange.reserveRequestBytes(2 * body.length + values * valueBytes)) throw noRoom()
  let json: unknown
  try {
    json = parseLossless(body.toString())
  } catch {
    throw new Refusal(400, errorCodes.parse, "the request is no JSON in UTF-8")
  }
  const calls: ReadonlyArray<unknown> = Array.isArray(json) ? json : [json]
  if (calls.length === 0 || !calls.every(isJsonObject))
    throw new Refusal(400, errorCodes.invalidRequest, "the request is neither a JSON object nor a list of objects")
  if (isDeeperThan(json, maxDepth))
    throw new Refusal(400, errorCodes.invalidRequest, `the request is nested more than ${maxDepth} levels deep`)
  return { isBatch: Array.isArray(json), calls }
}

/** Returns a call that every node answers, and that has no effect. It takes the place of a call that must fail. */
export const harmlessCall = (id: unknown): JsonObject => ({ jsonrpc: "2.0", id, method: "eth_chainId", params: [] })
