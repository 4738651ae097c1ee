/**
 * Plays Sepolia's consensus layer for two execution clients, which propose in turn. It is no consensus client: it only
 * tells them, by the Engine API, what one would.
 *
 * - Some slots have no block.
 * - A block is final when two further epochs have begun, which is after 13 to 19 minutes.
 * - Some blocks come late, and only their proposer takes them. The other node builds on their parent in the next slot,
 *   and wins. That happens once to every third transaction of each user, beginning with the first.
 */
import { setTimeout } from "node:timers/promises"
import { type Address, type Hex, keccak256, toHex, zeroAddress, zeroHash } from "viem"
import { bid, blockGasLimit, gasSink } from "./Crowd.ts"
import type { ExecutionClient } from "./ExecutionClient.ts"
import type { Pace } from "./Pace.ts"

export const slotTime = 12
export const epochSlots = 32

const isMissed = (slot: number): boolean => slot % 13 === 0
const isRush = (slot: number): boolean => slot % 19 >= 17

interface Block {
  readonly slot: number
  readonly hash: Hex
}

/** A user's transaction in a node's pool. */
interface Waiting {
  readonly from: Address
  readonly hash: Hex
  readonly nonce: Hex
  readonly signed: Hex
}

const waitingAt = async ({ rpc }: ExecutionClient): Promise<ReadonlyArray<Waiting>> => {
  const all = Object.values((await rpc("txpool_content")).pending).flatMap(Object.values)
  const ofUsers = all.filter(({ to }) => to !== gasSink.address)
  const waiting = await Promise.all(
    ofUsers.map(async (each) => ({ ...each, signed: await rpc("eth_getRawTransactionByHash", each.hash) }))
  )
  return waiting.filter(({ signed }) => signed !== null)
}

const expectValid = ({ status, validationError }): void => {
  if (status !== "VALID") throw new Error(`geth calls a block ${status}: ${validationError}`)
}

export class Consensus {
  /** What has happened so far. `reorged` has the sender of each user's transaction that lost its block. */
  readonly seen = { missedSlots: 0, fullBlocks: 0, reorged: [] as Array<Address> }
  readonly #nodes: ReadonlyArray<ExecutionClient>
  readonly #pace: Pace
  readonly #genesisTime: number
  readonly #chain: Array<Block>
  readonly #spared = new Set<string>()
  /** The node that has not seen the last slot's block. */
  #rival: ExecutionClient | undefined

  constructor(nodes: readonly [ExecutionClient, ExecutionClient], pace: Pace, genesis: { hash: Hex; timestamp: Hex }) {
    this.#nodes = nodes
    this.#pace = pace
    this.#genesisTime = Number(genesis.timestamp)
    this.#chain = [{ slot: 0, hash: genesis.hash }]
  }

  /** Whether the slots of the past are played. */
  get isLive(): boolean {
    return this.#pace.now - this.#timeOf(this.#chain.at(-1).slot) < 2 * slotTime
  }

  /** Plays the slots since the genesis as fast as it can, and then each at its time. */
  async run(signal: AbortSignal): Promise<void> {
    for (let slot = 1; !signal.aborted; slot++) {
      await this.#pace.reach(this.#timeOf(slot) - slotTime / 4)
      if (isMissed(slot)) this.seen.missedSlots++
      else await this.#play(slot)
    }
  }

  #timeOf(slot: number): number {
    return this.#genesisTime + slot * slotTime
  }

  /** The block at which an epoch began, some epochs before a slot. */
  #checkpoint(slot: number, epochs: number): Hex {
    const start = (Math.floor(slot / epochSlots) - epochs) * epochSlots
    return (this.#chain.findLast((block) => block.slot <= start) ?? this.#chain[0]).hash
  }

  async #choose({ engine }: ExecutionClient, { hash, slot }: Block, attributes: object | null = null): Promise<Hex> {
    const state = {
      headBlockHash: hash,
      safeBlockHash: this.#checkpoint(slot, 1),
      finalizedBlockHash: this.#checkpoint(slot, 2)
    }
    const { payloadId, payloadStatus } = await engine("engine_forkchoiceUpdatedV4", state, attributes)
    expectValid(payloadStatus)
    return payloadId
  }

  /** Builds a block on the chain's head, and gives it to the receivers. */
  async #propose(proposer: ExecutionClient, slot: number, receivers: ReadonlyArray<ExecutionClient>) {
    await bid(proposer, slot, isRush(slot))
    const id = await this.#choose(proposer, this.#chain.at(-1), {
      timestamp: toHex(this.#timeOf(slot)),
      slotNumber: toHex(slot),
      targetGasLimit: toHex(blockGasLimit),
      prevRandao: keccak256(toHex(slot)),
      parentBeaconBlockRoot: zeroHash,
      suggestedFeeRecipient: zeroAddress,
      withdrawals: []
    })
    // geth has an empty block at once, and fills it in the background.
    await Promise.all([setTimeout(100), this.#pace.reach(this.#timeOf(slot))])
    const { executionPayload: payload, executionRequests } = await proposer.engine("engine_getPayloadV6", id)
    const block: Block = { slot, hash: payload.blockHash }
    await Promise.all(receivers.map(async (node) => {
      expectValid(await node.engine("engine_newPayloadV5", payload, [], zeroHash, executionRequests))
      await this.#choose(node, block)
    }))
    return { block, payload }
  }

  /** Returns false if no waiting transaction is due for a reorganisation. */
  async #proposeLate(slot: number, pools: ReadonlyArray<ReadonlyArray<Waiting>>): Promise<boolean> {
    const keyOf = ({ from, nonce }: Waiting): string => `${from} ${nonce}`
    const isDue = (each: Waiting): boolean => Number(each.nonce) % 3 === 0 && !this.#spared.has(keyOf(each))
    const index = pools.findIndex((pool) => pool.some(isDue))
    if (index < 0) return false
    const { payload } = await this.#propose(this.#nodes[index], slot, [this.#nodes[index]])
    for (const each of pools[index].filter(({ signed }) => payload.transactions.includes(signed))) {
      this.#spared.add(keyOf(each))
      this.seen.reorged.push(each.from)
    }
    // A transaction that this block has left out must not keep the chain forking.
    for (const each of pools[index].filter(isDue)) this.#spared.add(keyOf(each))
    this.#rival = this.#nodes[1 - index]
    return true
  }

  /** The nodes have no peers, so this passes their transactions on. As between peers, a refusal means nothing. */
  async #gossip(pools: ReadonlyArray<ReadonlyArray<Waiting>>): Promise<void> {
    for (const [index, pool] of pools.entries()) {
      for (const { signed } of pool)
        await this.#nodes[1 - index].rpc("eth_sendRawTransaction", signed).catch(() => undefined)
    }
  }

  async #play(slot: number): Promise<void> {
    if (this.#rival === undefined) {
      const pools = await Promise.all(this.#nodes.map(waitingAt))
      if (await this.#proposeLate(slot, pools)) return
      await this.#gossip(pools)
    }
    const { block, payload } = await this.#propose(this.#rival ?? this.#nodes[slot % 2], slot, this.#nodes)
    this.#rival = undefined
    this.#chain.push(block)
    if (Number(payload.gasUsed) > 0.999 * blockGasLimit) this.seen.fullBlocks++
  }
}
