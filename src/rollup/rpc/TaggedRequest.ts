/**
 * Finds and replaces the block tags `finalized` and `safe` in a JSON-RPC request at the path `/`.
 *
 * No table says where each method takes a block, because every client and every chain adds methods. A tag that such a
 * table missed would reach the node, which would answer for an unsettled block. So every string of a call counts,
 * except in the few methods that take free text.
 */
import { Predicate } from "effect"
import { numberToHex } from "viem/utils"
import { harmlessCall, type JsonObject, type RpcRequest } from "./RequestBody.ts"

export const settledTags = ["finalized", "safe"] as const
export type SettledTag = typeof settledTags[number]

export interface RpcCall {
  readonly json: JsonObject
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

// oxlint-disable-next-line no-control-regex
const possibleTag = /finalized|safe|\\u|\0/i

/** Whether a node might read a body as having a tag, also with escapes or in UTF-16. */
export const mayHaveTag = (body: Buffer): boolean => possibleTag.test(body.toString("latin1"))

/** These methods take passwords, messages to sign or other text, and no block. */
const textMethods = /^(personal_|account_|wallet_|admin_|web3_|eth_sign)/

/** Returns the text that takes a tag's place. */
type Replace = (tag: SettledTag) => string

/** Replaces each `finalized` or `safe` in one member of an object or a list, in any case and at any depth. */
const replaceInMember = (holder: JsonObject, key: string | number, replace: Replace): void => {
  const value = holder[key]
  if (typeof value === "string") {
    const tag = settledTags.find((each) => each.length === value.length && each === value.toLowerCase())
    if (tag !== undefined) holder[key] = replace(tag)
  } else if (Predicate.isObjectOrArray(value)) {
    const keys = Array.isArray(value) ? value.keys() : Object.keys(value)
    for (const inner of keys) replaceInMember(value as JsonObject, inner, replace)
  }
}

/** Returns all `method` fields of a call, in any case. Some forks of geth accept the name in capital letters. */
const methodsOf = (call: JsonObject): ReadonlyArray<unknown> =>
  Object.keys(call).filter((name) => name.toLowerCase() === "method").map((name) => call[name])

/** Whether a call's method takes free text, such as a message to sign, in which no tag may be replaced. */
const takesText = (call: JsonObject): boolean => {
  const methods = methodsOf(call)
  return methods.length > 0 && methods.every((method) => typeof method === "string" && textMethods.test(method))
}

/** Replaces the tags in all fields of a call but `id`, because those forks also accept `params` in capital letters. */
const replaceTags = (call: JsonObject, replace: Replace): void => {
  if (takesText(call)) return
  for (const name of Object.keys(call)) if (name !== "id") replaceInMember(call, name, replace)
}

/** Extracts a call's id and block tags, and whether it would store a tag in an `eth_newFilter`. */
const describeCall = (json: JsonObject): RpcCall => {
  const found = new Set<SettledTag>()
  replaceTags(json, (tag) => (found.add(tag), tag))
  const storesTag = found.size > 0 && methodsOf(json).includes("eth_newFilter")
  return { json, id: json["id"], tags: [...found], storesTag }
}

/** Finds the tags of each call of a request. */
export const findTags = (request: RpcRequest): TaggedRequest => {
  const calls = request.calls.map(describeCall)
  const tags = settledTags.filter((tag) => calls.some((call) => call.tags.includes(tag)))
  return { isBatch: request.isBatch, calls, tags }
}

/**
 * Returns the body for the node, with block numbers in the place of tags. It changes the calls' JSON, because a copy of
 * a large batch would double its memory.
 *
 * A call with an unknown or a stored tag becomes a harmless call, and is not left out. The node then still judges the
 * request's password, origin and length.
 */
export const bodyWithHeights = (
  { calls, isBatch }: TaggedRequest,
  heightOf: (tag: SettledTag) => number | undefined
): string => {
  const rewritten = calls.map(({ id, json, storesTag, tags }) => {
    if (storesTag || tags.some((tag) => heightOf(tag) === undefined)) return harmlessCall(id)
    if (tags.length > 0) replaceTags(json, (tag) => numberToHex(heightOf(tag)!))
    return json
  })
  return JSON.stringify(isBatch ? rewritten : rewritten[0])
}
