/**
 * Rewrites one call at the path `/settled`, so that the node answers as if its chain ended with the settled block.
 *
 * A tag or an omitted block becomes the settled block's number. A later block becomes a block that no node has, so that
 * the client gets the node's own answer for a missing block. That answer differs between methods and between nodes.
 *
 * Example: block 492 is settled, and the node is at block 700. A call for block 500 asks for block 2^48 + 500. If the
 * node says "requested 281474976711156, head 700", the client reads "requested 500, head 492".
 */
import { Option, Schema } from "effect"
import { hexToBytes, numberToHex } from "viem/utils"
import { excerpt } from "../../platform/errors/Excerpt.ts"
import { isJsonList, type NodeReply, splitFields, splitJson } from "./NodeReplies.ts"
import { harmlessCall, isJsonObject, type JsonObject } from "./RequestBody.ts"
import { errorCodes, errorReply, Refusal, type Reply } from "./Responses.ts"
import { type BlockUse, settledMethods } from "./SettledMethods.ts"

/** What is added to a later block's number. No chain is that long. */
const missingOffset = 2n ** 48n

/** The hash of no block and no transaction. */
const missingHash = `0x${"f".repeat(64)}`

const headTags = new Set(["latest", "pending", "safe", "finalized"])
const numberPattern = /^0x[0-9a-f]{1,16}$/i
const hashPattern = /^0x[0-9a-f]{64}$/i

const blockFields = new Set(["blockNumber", "blockHash", "requireCanonical"])
const filterFields = new Set(["fromBlock", "toBlock", "blockHash", "address", "topics"])

const invalidParams = (message: string): Reply => errorReply({ code: errorCodes.invalidParams, message })

const invalidBlock = invalidParams("the block is neither a tag, a hexadecimal number, a hash nor an object of EIP-1898")
const invalidHash = invalidParams("the hash is not 0x and 64 hexadecimal digits")
const invalidFilter = invalidParams("a filter has address, topics, and either blockHash or fromBlock and toBlock")
const namedParams = invalidParams("/settled takes parameters only as a list")
const notFound = errorReply({ code: errorCodes.invalidInput, message: "not found in the settled chain" })
/** In geth's words. */
const rangeBeyondHead = invalidParams("block range extends beyond current head block")

/** Returns the reply to a method that the table lacks. */
const refuseMethod = (method: string): Reply => {
  const reason = /send/i.test(method)
    ? "which only reads. Send transactions to the path /"
    : /filter|subscribe/i.test(method)
    ? "because it could tell of unsettled blocks. Poll eth_getLogs instead"
    : "because it could tell of unsettled blocks. Use the path / for it"
  const message = `the method ${excerpt(method.slice(0, 64))} is not available at /settled, ${reason}`
  return errorReply({ code: errorCodes.methodNotFound, message })
}

const decodeError = Schema.decodeUnknownOption(
  Schema.fromJsonString(Schema.Struct({ code: Schema.Int, message: Schema.String }))
)

/** Whether a result is one of those by which nodes say that they lack something. */
const isEmptyResult = (text: Buffer): boolean => text.length <= 4 && ["null", "[]", `"0x"`].includes(`${text}`)

/** Matches a hash, as digits or as Go prints its bytes, or a number. */
const hashOrNumber = /\b(0x)?([0-9a-f]{64})\b|(\[\d+(?: \d+){31}\])|\b(?:0x[0-9a-f]+|\d+)\b/gi

/** Matches an error that says that a range of blocks is too long, and captures the node's limit if that follows. */
const rangeLimit = /(?:max(?:imum)? (?:block )?range|range (?:is )?(?:too|limit))\D*(\d*)/i

/** Whether a log's text has a `blockNumber` of at most `height`. */
const isLogUpTo = (log: Buffer, height: number): boolean =>
  Number(`${splitFields(log).get("blockNumber")}`.replaceAll(`"`, "")) <= height

export interface NamedHash {
  readonly kind: "block" | "transaction"
  /** In lowercase. */
  readonly hash: string
}

export class SettledCall {
  /** Undefined for a notification, which gets no reply. */
  readonly id: unknown
  /** Undefined if the method is refused. */
  readonly use: BlockUse | undefined
  /** The reply if the call has failed. The node then gets a harmless call, or its reply is dropped. */
  failure: Reply | undefined
  /** The hash that the call names, which must be settled. Set by `confineTo`. */
  named: NamedHash | undefined
  readonly #method: string
  readonly #params: Array<unknown> = []
  #height = 0
  #asksForMissing = false
  /** The client's `toBlock` minus its `fromBlock`. Set only if the range begins in the settled chain, and leaves it. */
  #crossingRangeLength: number | undefined
  /** The object or list that has the named hash, and the hash's key in it. */
  #hashSlot: readonly [holder: JsonObject, key: string | number] | undefined

  /** Throws a `Refusal` if the object is no call. */
  constructor({ id, method, params }: JsonObject) {
    if (typeof method !== "string") throw new Refusal(400, errorCodes.invalidRequest, "a call has no `method`")
    this.id = id
    this.use = settledMethods.get(method)
    this.#method = method
    if (this.use === undefined) this.failure = refuseMethod(method)
    else if (Array.isArray(params)) this.#params = params
    else if (params !== undefined && params !== null) this.failure = namedParams
  }

  /** Whether the call's reply depends on the settled block. */
  get needsBlock(): boolean {
    return this.failure === undefined && this.use !== "none"
  }

  /** Whether the node's reply can reach the client unread, once the settled block is confirmed. */
  get passesUnread(): boolean {
    const isReadUse = this.use === "result" || this.use === "head" || this.use === "syncing"
    return this.failure === undefined && !isReadUse && !this.#asksForMissing
  }

  /** Rewrites the parameters for a chain that ends at a height. Sets `failure` if a block's form is unknown. */
  confineTo(height: number): void {
    const { use } = this
    const params = this.#params as unknown as JsonObject
    this.#height = height
    if (typeof use === "number") this.#confineBlock(params, use)
    else if (use === "filter") this.#confineFilter(params[0])
    else if (use === "transaction") this.#nameHash(params, 0, "transaction")
  }

  /** Replaces the named hash by one that the node lacks. */
  hideHash(): void {
    const [holder, key] = this.#hashSlot!
    holder[key] = missingHash
    this.#asksForMissing = true
  }

  /** Returns the call for the node. It has only the fields that the proxy has read. */
  forNode(id: unknown): JsonObject {
    return this.failure ? harmlessCall(id) : { jsonrpc: "2.0", id, method: this.#method, params: this.#params }
  }

  /** Converts the node's reply to the rewritten call into the client's. A result of the use `result` is not checked. */
  convertReply(reply: NodeReply): Reply {
    const { field, value } = reply
    if (field === "error") return this.#asksForMissing ? this.#rewordError(value) : reply
    if (this.use === "head") return { field, value: `"${numberToHex(this.#height)}"` }
    // A node that has the settled block has the whole chain of this path.
    if (this.use === "syncing") return { field, value: "false" }
    if (!this.#asksForMissing || isEmptyResult(value)) return reply
    if (this.use !== "filter" || !isJsonList(value)) return notFound
    // Some nodes end a range at their head, where others refuse it.
    const logs = splitJson(value).filter((log) => isLogUpTo(log, this.#height))
    let end = 1
    for (const log of logs) {
      if (end > 1) end += value.write(",", end)
      end += log.copy(value, end)
    }
    return { field, value: value.subarray(0, end + value.write("]", end)) }
  }

  /** Rewrites a block parameter of any form. */
  #confineBlock(holder: JsonObject, key: number): void {
    const block = holder[key]
    if (typeof block === "string" && hashPattern.test(block)) return this.#nameHash(holder, key, "block")
    if (!isJsonObject(block)) return this.#confineNumber(holder, key)
    this.#keepFields(block, blockFields, invalidBlock)
    if ("blockHash" in block === "blockNumber" in block) this.failure = invalidBlock
    else if ("blockHash" in block) this.#nameHash(block, "blockHash", "block")
    else this.#confineNumber(block, "blockNumber")
  }

  #confineFilter(filter: unknown): void {
    if (!isJsonObject(filter)) return void (this.failure = invalidFilter)
    this.#keepFields(filter, filterFields, invalidFilter)
    if (!("blockHash" in filter)) this.#confineRange(filter)
    else if ("fromBlock" in filter || "toBlock" in filter) this.failure = invalidFilter
    else this.#nameHash(filter, "blockHash", "block")
  }

  #confineRange(filter: JsonObject): void {
    const { toBlock } = filter
    for (const end of ["fromBlock", "toBlock"]) this.#confineNumber(filter, end)
    if (this.failure !== undefined || !this.#asksForMissing) return
    const from = filter["fromBlock"] === "earliest" ? 0 : Number(filter["fromBlock"])
    if (from <= this.#height) this.#crossingRangeLength = Number(toBlock) - from
  }

  /** Removes an object's null fields, and fails the call for an unknown one, which a node might read as a block. */
  #keepFields(object: JsonObject, known: ReadonlySet<string>, failure: Reply): void {
    for (const [name, value] of Object.entries(object)) {
      if (value === null) delete object[name]
      else if (!known.has(name)) this.failure = failure
    }
  }

  /** Rewrites a tag, a number or an omitted block. */
  #confineNumber(holder: JsonObject, key: string | number): void {
    const given = holder[key] ?? "latest"
    const text = typeof given === "number" && given >= 0 ? numberToHex(given) : given
    if (typeof text !== "string") this.failure = invalidBlock
    else if (headTags.has(text.toLowerCase())) holder[key] = numberToHex(this.#height)
    else if (text.toLowerCase() === "earliest") holder[key] = "earliest"
    else if (!numberPattern.test(text)) this.failure = invalidBlock
    else if (Number(text) <= this.#height) holder[key] = text
    else {
      holder[key] = numberToHex(BigInt(text) < missingOffset ? BigInt(text) + missingOffset : BigInt(text))
      this.#asksForMissing = true
    }
  }

  /** Records a hash that must be looked up. */
  #nameHash(holder: JsonObject, key: string | number, kind: NamedHash["kind"]): void {
    const hash = holder[key]
    if (typeof hash !== "string" || !hashPattern.test(hash)) return void (this.failure = invalidHash)
    this.named = { kind, hash: hash.toLowerCase() }
    this.#hashSlot = [holder, key]
  }

  /**
   * Returns the node's error for a missing block, with the client's own number or hash in it. Any other number above
   * the settled height may be the node's head, and becomes that height. A limit on ranges is kept, because indexers
   * shrink their ranges to it. If only the offset has exceeded that limit, the error is that of a missing block.
   */
  #rewordError(text: Buffer): Reply {
    const error = Option.getOrUndefined(decodeError(`${text}`))
    if (error === undefined) return notFound
    const limit = rangeLimit.exec(error.message)?.[1]
    const length = this.#crossingRangeLength
    if (limit !== undefined && length !== undefined && length <= Number(limit || Infinity)) return rangeBeyondHead
    const height = BigInt(this.#height)
    const digits = (this.named?.hash ?? missingHash).slice(2)
    const message = error.message.replace(hashOrNumber, (word, prefix = "", hash, bytes) => {
      if (hash !== undefined) return prefix + digits
      if (bytes !== undefined) return `[${hexToBytes(`0x${digits}`).join(" ")}]`
      const number = BigInt(word)
      if (number <= height || number >= 2n * missingOffset || (word === limit && number < missingOffset)) return word
      const shown = number >= missingOffset ? number - missingOffset : height
      return /x/i.test(word) ? numberToHex(shown) : `${shown}`
    })
    return errorReply({ code: error.code, message })
  }
}
