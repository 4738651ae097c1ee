/**
 * Reads an OP Stack chain's final blocks, each with the first L1 block from which it can be derived.
 *
 * A range proof needs such an L1 head. The block's L1 origin is too early, because the batcher posts the block later.
 * L1's newest block differs between validators. But op-node records at which L1 blocks its safe head has moved, and
 * those records follow from L1 alone.
 */
import { Schema } from "effect"

export type Call = <A, I>(
  result: Schema.Codec<A, I>,
  method: string,
  ...params: ReadonlyArray<Schema.Json>
) => Promise<A>

/** The nodes will never know this block, so a validator copies its batch from the others. */
export class Pruned extends Error {}

const BlockId = Schema.Struct({ hash: Schema.String, number: Schema.Int })
const SyncStatus = Schema.Struct({
  finalized_l1: BlockId,
  finalized_l2: BlockId,
  unsafe_l2: Schema.optionalKey(BlockId)
})
const RollupConfig = Schema.Struct({ genesis: Schema.Struct({ l1: BlockId, l2: BlockId }) })
const SafeHead = Schema.Struct({ l1Block: BlockId, safeHead: BlockId })
type SafeHead = typeof SafeHead.Type

const Block = Schema.Struct({
  hash: Schema.String,
  parentHash: Schema.String,
  stateRoot: Schema.String,
  gasUsed: Schema.String,
  timestamp: Schema.String
})

const Limited = Schema.Struct({ gasLimit: Schema.String })

/** The blocks from `first` to `safeHead` became safe with `l1Block`. */
type Span = SafeHead & { readonly first: number }

const quantity = (number: number): string => `0x${number.toString(16)}`

export class OpChain {
  readonly #execution: Call
  readonly #opNode: Call
  #lastSpan: Span | undefined
  #gasLimit: number | null = null

  constructor(execution: Call, opNode: Call) {
    this.#execution = execution
    this.#opNode = opNode
  }

  /** The final block, and the newest one. The head shows that the chain makes blocks while its batcher is down. */
  async heights(): Promise<{ readonly height: number; readonly hash: string; readonly head: number }> {
    const { finalized_l2, unsafe_l2 = finalized_l2 } = await this.#opNode(SyncStatus, "optimism_syncStatus")
    return { height: finalized_l2.number, hash: finalized_l2.hash, head: unsafe_l2.number }
  }

  /** Only forecasts use it, so it is read once, and may be unknown. */
  async gasLimit(height: number): Promise<number | null> {
    return this.#gasLimit ??= await this.#execution(Limited, "eth_getBlockByNumber", quantity(height), false)
      .then(({ gasLimit }) => Number(gasLimit), () => null)
  }

  async block(height: number): Promise<Schema.JsonObject & { readonly inbox: string }> {
    const inbox = await this.#l1HeadOf(height)
    const { gasUsed, timestamp, ...hashes } = await this.executed(height)
    return { height, ...hashes, inbox, gas: String(BigInt(gasUsed)), timestamp: String(BigInt(timestamp)) }
  }

  /** The execution node's own block. */
  async executed(height: number): Promise<typeof Block.Type> {
    const block = await this.#execution(Schema.NullOr(Block), "eth_getBlockByNumber", quantity(height), false)
    if (block === null) throw new Error(`the execution node lacks block ${height}`)
    return block
  }

  async #l1HeadOf(height: number): Promise<string> {
    const last = this.#lastSpan
    const span = last && last.first <= height && height <= last.safeHead.number ? last : await this.#findSpan(height)
    this.#lastSpan = undefined
    const { hash, number } = span.safeHead
    if ((await this.executed(number)).hash !== hash) {
      throw new Error(`the two nodes differ at block ${number}. Name the execution node that this op-node drives`)
    }
    this.#lastSpan = span
    return span.l1Block.hash
  }

  async #findSpan(height: number): Promise<Span> {
    const { genesis } = await this.#opNode(RollupConfig, "optimism_rollupConfig")
    if (height === genesis.l2.number) return { first: height, safeHead: genesis.l2, l1Block: genesis.l1 }

    const { finalized_l1 } = await this.#opNode(SyncStatus, "optimism_syncStatus")
    const final = await this.#recordAt(finalized_l1.number)
    if (final === undefined || final.safeHead.number < height) {
      throw new Error(`op-node has not derived block ${height} from finalized L1 blocks yet`)
    }
    let found: SafeHead = final
    let tooEarly = genesis.l1.number
    while (tooEarly + 1 < found.l1Block.number) {
      const middle = Math.floor((tooEarly + found.l1Block.number) / 2)
      const record = await this.#recordAt(middle)
      if (record !== undefined && record.safeHead.number >= height) found = record
      else tooEarly = middle
    }
    // Without a record before it, the block may have been safe for long, and other validators would know better.
    const before = await this.#recordAt(tooEarly)
    if (before === undefined || before.safeHead.number >= height) {
      throw new Pruned(`op-node's records in --safedb.path only cover the blocks after ${found.safeHead.number}`)
    }
    return { ...found, first: before.safeHead.number + 1 }
  }

  /** The newest record up to an L1 block. */
  async #recordAt(l1Number: number): Promise<SafeHead | undefined> {
    try {
      return await this.#opNode(SafeHead, "optimism_safeHeadAtL1Block", quantity(l1Number))
    } catch (error) {
      if (error instanceof Error && error.message.endsWith("failed: not found")) return undefined
      throw error
    }
  }
}
