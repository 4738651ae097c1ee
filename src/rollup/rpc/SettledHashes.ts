/**
 * Finds out which blocks and transactions of one request are on the settled chain.
 *
 * A number up to the settled height is not enough, because a node still finds the blocks of dropped forks by their
 * hashes. So the node's block of that number must have the same hash. The findings hold only if the settled block is
 * confirmed afterwards.
 */
import { Option, Schema } from "effect"
import { numberToHex } from "viem/utils"
import { isJsonNull, isNodeReply } from "./NodeReplies.ts"
import { missingReply, type Reply } from "./Responses.ts"
import type { NamedHash } from "./SettledCall.ts"
import type { TaggedBlock } from "./SettledTags.ts"

/** Sends calls to the node, and resolves to the reply to each. */
export type AskNode = (
  calls: ReadonlyArray<readonly [method: string, ...params: ReadonlyArray<unknown>]>
) => Promise<ReadonlyArray<Reply>>

/** Whether something is on the settled chain, or the error reply if the node has not said. */
export type Finding = boolean | Reply

/** The maximum size of a settled block's cache of ancestors. */
const maxAncestors = 2 ** 14

const Text = Schema.optionalKey(Schema.NullOr(Schema.String))

/** The fields of a block, and those of a transaction or a receipt, that name a block. */
const decodeFields = Schema.decodeUnknownOption(
  Schema.fromJsonString(Schema.Struct({ number: Text, hash: Text, blockNumber: Text, blockHash: Text }))
)

interface BlockId {
  readonly height: number
  readonly hash: string
}

/**
 * Reads the block that a reply is of. Returns false if the node lacks the block or the transaction, or if that is
 * pending, and the error reply if the node has not said.
 */
const readBlockId = (kind: NamedHash["kind"], reply: Reply): BlockId | false | Reply => {
  if (!isNodeReply(reply) || reply.field === "error") return reply
  if (isJsonNull(reply.value)) return false
  const found = Option.getOrUndefined(decodeFields(`${reply.value}`))
  if (found === undefined) return missingReply
  const [number, hash] = kind === "block" ? [found.number, found.hash] : [found.blockNumber, found.blockHash]
  return hash && number ? { height: Number(number), hash: hash.toLowerCase() } : false
}

const isBlockId = (value: BlockId | Finding): value is BlockId => typeof value === "object" && "height" in value

export class SettledHashes {
  readonly #block: TaggedBlock
  readonly #ask: AskNode
  /** The hashes that this request has found on the node's chain, up to the settled height. */
  readonly #found = new Set<string>()

  constructor(block: TaggedBlock, ask: AskNode) {
    this.#block = block
    this.#ask = ask
  }

  /** Looks up blocks and transactions by their hashes, with at most two requests. Returns a finding for each. */
  async checkHashes(named: ReadonlyArray<NamedHash>): Promise<ReadonlyArray<Finding>> {
    const keyOf = ({ hash, kind }: NamedHash): string => kind + hash
    const unknown = named.filter(({ hash, kind }) => kind === "transaction" || !this.#isKnown(hash))
    const asked = [...new Map(unknown.map((each) => [keyOf(each), each])).values()]
    const replies = await this.#ask(
      asked.map(({ hash, kind }) =>
        kind === "block" ? ["eth_getBlockByHash", hash, false] : ["eth_getTransactionReceipt", hash]
      )
    )
    const findings = await this.#checkBlocks(asked.map(({ kind }, index) => readBlockId(kind, replies[index]!)))
    const byKey = new Map(asked.map((each, index) => [keyOf(each), findings[index]!]))
    return named.map((each) => byKey.get(keyOf(each)) ?? true)
  }

  /** Returns a finding for each reply with a transaction or a receipt. It makes at most one request. */
  checkTransactions(replies: ReadonlyArray<Reply>): Promise<ReadonlyArray<Finding>> {
    return this.#checkBlocks(replies.map((reply) => readBlockId("transaction", reply)))
  }

  /** Adds the found hashes to the settled block's cache. Call it only after that block is confirmed. */
  remember(): void {
    const { ancestors } = this.#block
    for (const hash of this.#found) {
      if (ancestors.size >= maxAncestors) ancestors.clear()
      ancestors.add(hash)
    }
  }

  #isKnown(hash: string): boolean {
    return this.#found.has(hash) || this.#block.ancestors.has(hash)
  }

  /** Replaces each block by whether the node's chain has it, at or below the settled height. */
  async #checkBlocks(blocks: ReadonlyArray<BlockId | Finding>): Promise<ReadonlyArray<Finding>> {
    // The cache is read once, because another request may clear it meanwhile.
    const open = blocks.map((block) =>
      isBlockId(block) ? block.height <= this.#block.height && (this.#isKnown(block.hash) || block) : block
    )
    const heights = [...new Set(open.filter(isBlockId).map(({ height }) => height))]
    const replies = await this.#ask(heights.map((height) => ["eth_getBlockByNumber", numberToHex(height), false]))
    const onChain = new Map(heights.map((height, index) => [height, readBlockId("block", replies[index]!)]))
    return open.map((block) => {
      if (!isBlockId(block)) return block
      const own = onChain.get(block.height)!
      if (!isBlockId(own)) return own
      this.#found.add(own.hash)
      return own.hash === block.hash
    })
  }
}
