/**
 * Finds and replaces the block tags `finalized` and `safe` in a JSON-RPC request. Pure.
 *
 * No table says where each method takes a block, because every client and every chain adds methods. A tag that such a
 * table missed would reach the node, which would answer for an unsettled block. So every string of a call counts,
 * except in the few methods that take free text.
 */
import { Predicate, Record, Result } from "effect"
import { numberToHex } from "viem/utils"

export const settledTags = ["finalized", "safe"] as const
export type SettledTag = typeof settledTags[number]

export interface RpcCall {
  readonly json: unknown
  /** Undefined for a notification, which gets no reply. */
  readonly id: unknown
  readonly tags: ReadonlyArray<SettledTag>
  /** Whether it would store a tag in the node, where the tag's block could neither advance nor be checked again. */
  readonly storesTag: boolean
}

export interface TaggedRequest {
  readonly isBatch: boolean
  readonly calls: ReadonlyArray<RpcCall>
  /** The tags that its calls have, each once. */
  readonly tags: ReadonlyArray<SettledTag>
}

/** Matches every body that a node might read as having a tag, also one with escapes or in UTF-16. */
// oxlint-disable-next-line no-control-regex
const possibleTag = /finalized|safe|\\u|\0/i

/** These methods take passwords, messages to sign or other text, and no block. */
const textMethods = /^(personal_|account_|wallet_|admin_|web3_|eth_sign)/

/**
 * The depth to which a call is searched for tags. The deepest known one has depth 3: the `toBlock` of a filter, in
 * parameters by name.
 */
const maxTagDepth = 8

type Replace = (tag: SettledTag) => unknown

/** Returns a copy of a JSON value with each `finalized` or `safe` replaced, in any case, down to `maxTagDepth`. */
const replaceInValue = (value: unknown, replace: Replace, depth: number): unknown => {
  if (typeof value === "string") {
    const tag = settledTags.find((each) => each.length === value.length && each === value.toLowerCase())
    return tag === undefined ? value : replace(tag)
  }
  if (depth === maxTagDepth || !Predicate.isObjectOrArray(value) || JSON.isRawJSON(value)) return value
  const replaceInMember = (member: unknown): unknown => replaceInValue(member, replace, depth + 1)
  return Array.isArray(value) ? value.map(replaceInMember) : Record.map(value, replaceInMember)
}

/** Returns all `method` fields of a call, in any case. Some forks of geth accept the name in capital letters. */
const methodsOf = (call: Readonly<Record<string, unknown>>): ReadonlyArray<unknown> =>
  Object.entries(call).filter(([name]) => name.toLowerCase() === "method").map(([, method]) => method)

/** Whether a call's method takes free text, such as a message to sign, in which no tag may be replaced. */
const takesText = (call: Readonly<Record<string, unknown>>): boolean => {
  const methods = methodsOf(call)
  return methods.length > 0 && methods.every((method) => typeof method === "string" && textMethods.test(method))
}

/** Replaces the tags in all fields of a call but `id`, because those forks also accept `params` in capital letters. */
const replaceTags = (call: unknown, replace: Replace): unknown => {
  if (!Predicate.isObject(call) || takesText(call)) return call
  return Record.map(call, (value, name) => name === "id" ? value : replaceInValue(value, replace, 1))
}

/** Returns a JSON-RPC message's `id`, or undefined if it has none. */
export const idOf = (message: unknown): unknown => Predicate.isObject(message) ? message["id"] : undefined

/** Extracts a call's id and block tags, and whether it would store a tag in an `eth_newFilter`. */
const describeCall = (json: unknown): RpcCall => {
  const tags: Array<SettledTag> = []
  replaceTags(json, (tag) => tags.push(tag))
  const storesTag = tags.length > 0 && Predicate.isObject(json) && methodsOf(json).includes("eth_newFilter")
  return { json, id: idOf(json), tags, storesTag }
}

/** Matches a JSON text that may contain a number that is no safe integer. */
const possibleLongNumber = /[[:,]\s*-?(\d{16}|\d+[.e])/i

/** A reviver for `JSON.parse` that keeps the source text of each number that is no safe integer. */
const keepDigits = (_: string, value: unknown, { source }: { readonly source?: string }): unknown =>
  typeof value === "number" && !Number.isSafeInteger(value) ? JSON.rawJSON(source!) : value

/** Parses JSON so that `JSON.stringify` gives back every digit of its numbers. A reviver is slow, and rarely needed. */
export const parseLossless = (text: string): unknown =>
  possibleLongNumber.test(text) ? JSON.parse(text, keepDigits) : JSON.parse(text)

/** Returns a request's calls, or undefined if no call has a tag. Fails if the body may have one, and is no JSON. */
export const parseTaggedRequest = (body: Buffer): Result.Result<TaggedRequest | undefined, unknown> => {
  if (!possibleTag.test(body.toString("latin1"))) return Result.succeed(undefined)
  return Result.try(() => {
    const json = parseLossless(body.toString())
    const isBatch = Array.isArray(json)
    const calls = (isBatch ? json : [json]).map(describeCall)
    const tags = settledTags.filter((tag) => calls.some((call) => call.tags.includes(tag)))
    return tags.length > 0 ? { isBatch, calls, tags } : undefined
  })
}

/**
 * Returns the body for the node, with block numbers in the place of tags.
 *
 * A call with an unknown or a stored tag becomes a harmless call, and is not left out. The node then still judges the
 * request's password, origin and length.
 */
export const bodyWithHeights = (
  { calls, isBatch }: TaggedRequest,
  heightOf: (tag: SettledTag) => number | undefined
): string => {
  const rewritten = calls.map(({ id, json, storesTag, tags }) => {
    if (storesTag || tags.some((tag) => heightOf(tag) === undefined))
      return { jsonrpc: "2.0", id, method: "eth_chainId", params: [] }
    return tags.length === 0 ? json : replaceTags(json, (tag) => numberToHex(heightOf(tag)!))
  })
  return JSON.stringify(isBatch ? rewritten : rewritten[0])
}
