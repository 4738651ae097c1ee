/**
 * Finds the transaction that created a contract. The code on L1 is not enough to trust a contract: other creation code
 * can leave the same code with a hidden verifier or a settled block in its storage.
 *
 * No standard request returns that transaction, so the search reads whole blocks. Hints only say which ones. An address
 * follows from the transaction's sender and nonce, so a false hint cannot lead to a false creation.
 */
import { Array } from "effect"
import { BlockNotFoundError, getContractAddress, type Hex, type PublicClient } from "viem"
import { type Address, toAddress } from "../../../domain/Hash.ts"
import { hasAny, newestLogs } from "../logs/Pages.ts"
import { isTooLarge, lacksHistory } from "../Providers.ts"
import { checkpointRegistryAbi } from "./abi.ts"
import type { Deployment } from "./Deployment.ts"

/** The maximum number of blocks, or of ranges of logs, that are read for one hint. */
export const maxBlocksPerHint = 1_000

export interface FoundCreation {
  readonly block: number
  /** The creation code, with the constructor's arguments. */
  readonly data: Hex
}

/**
 * The standard factory for CREATE2, which every public chain has had for years. Code at an old block shows that the
 * provider has that block's state.
 */
const ancientContract = toAddress("0x4e59b44847b379578588920cA78FbF26c0B4956C")

type Found = Promise<FoundCreation | undefined>

/**
 * Returns `absent` if the provider has pruned what a reading needs. Any other failure fails the search: the checked
 * party could cause it, with a block that is too large, to avoid the check.
 */
export const unlessPruned = <A, B>(reading: Promise<A>, absent: B): Promise<A | B> =>
  reading.catch((error: unknown) => {
    if (lacksHistory(error) || error instanceof BlockNotFoundError) return absent
    throw error
  })

/** Searches L1's blocks for the transactions that created contracts, and caches the blocks that it has read. */
export class CreationSearch {
  readonly #client: PublicClient
  /** The number of transactions in each block that was read. */
  readonly #readBlocks = new Map<number, number>()
  readonly #firstBlocks = new Map<Address, number>()
  readonly #found = new Map<Address, FoundCreation>()

  constructor(client: PublicClient) {
    this.#client = client
  }

  /** Searches up to `maxBlocksPerHint` blocks, from `first` on. Fails if the provider lacks one of them. */
  async from(first: number, address: Address): Found {
    const newest = Number(await this.#client.getBlockNumber())
    return this.#searchBlocks(
      Array.makeBy(maxBlocksPerHint, (i) => first + i).filter((block) => block <= newest),
      address
    )
  }

  /**
   * Finds a contract's creation by every hint, the cheapest first. Returns undefined if none leads to it. A provider
   * may lack the old blocks, states or events that one of them needs.
   *
   * @param successor the contract itself, or the successor whose verifier it is
   */
  async anywhere(
    rollup: Pick<Deployment, "block" | "registry">,
    recorded: ReadonlyArray<{ readonly contract: Address; readonly fromBlock: number }>,
    address: Address,
    successor: Address = address
  ): Found {
    const hint = recorded.findLast(({ contract }) => contract === address)
    const ways: ReadonlyArray<() => Found> = [
      async () => hint === undefined ? this.#found.get(address) : this.from(hint.fromBlock, address),
      async () => this.#searchBlocks([await this.#firstBlockWithCode(address)], address),
      async () => {
        const last = this.#found.get(successor)?.block ?? await this.#blockOfNaming(rollup, successor)
        if (last === undefined) return undefined
        return this.#searchBlocks(
          Array.makeBy(maxBlocksPerHint, (i) => last - i).filter((block) => block >= rollup.block),
          address
        )
      }
    ]
    for (const way of ways) {
      const found = await unlessPruned(way(), undefined)
      if (found !== undefined) return found
    }
    return undefined
  }

  /**
   * Whether L1 shows that another contract has created this one: its code appears in a block in which no transaction
   * creates it. False if the provider cannot show that.
   */
  async isFromFactory({ registry }: Pick<Deployment, "registry">, address: Address): Promise<boolean> {
    const isShown = async (): Promise<boolean> => {
      const first = await this.#firstBlockWithCode(address)
      if (first === 0 || await this.#searchBlocks([first], address) !== undefined || !this.#readBlocks.get(first))
        return false
      // A provider may answer with no code, and with no error, for a state that it has deleted.
      const hasState = await this.#hasCode(registry, first - 1) || await this.#hasCode(ancientContract, first - 1)
      return hasState && !(await this.#hasCode(address, first - 1)) && await this.#hasCode(address, first)
    }
    return unlessPruned(isShown(), false)
  }

  async #hasCode(address: Address, block: number): Promise<boolean> {
    return await this.#client.getCode({ address, blockNumber: BigInt(block) }) !== undefined
  }

  /** Reads blocks until one has the contract's creation. */
  async #searchBlocks(blocks: ReadonlyArray<number>, address: Address): Found {
    let refusal: unknown
    for (const block of blocks) {
      if (this.#found.has(address)) break
      if (this.#readBlocks.has(block)) continue
      // An attacker's large block must not fail the search for a contract in a later one.
      await this.#read(block).catch((error: unknown) => isTooLarge(error) ? refusal = error : Promise.reject(error))
    }
    if (refusal !== undefined && !this.#found.has(address)) throw refusal
    return this.#found.get(address)
  }

  /** Fetches a block, and caches the contracts that its transactions create and its number of transactions. */
  async #read(block: number): Promise<void> {
    const { transactions } = await this.#client.getBlock({ blockNumber: BigInt(block), includeTransactions: true })
    for (const { from, input, nonce } of transactions.filter(({ to }) => to === null)) {
      this.#found.set(toAddress(getContractAddress({ from, nonce: BigInt(nonce) })), { block, data: input })
    }
    this.#readBlocks.set(block, transactions.length)
  }

  /**
   * Finds the first block in which an address has code, by a binary search. A pruned provider leads it to its oldest
   * state. It covers the whole chain, because a forger can create its contract before the rollup.
   */
  async #firstBlockWithCode(address: Address): Promise<number> {
    if (this.#firstBlocks.has(address)) return this.#firstBlocks.get(address)!
    let low = 0
    let high = Number(await this.#client.getBlockNumber())
    while (low < high) {
      const middle = Math.floor((low + high) / 2)
      if (await unlessPruned(this.#hasCode(address, middle), false)) high = middle
      else low = middle + 1
    }
    this.#firstBlocks.set(address, low)
    return low
  }

  /** Finds the block in which a successor was scheduled, by the event `SuccessorNamed`. */
  async #blockOfNaming(
    rollup: Pick<Deployment, "block" | "registry">,
    successor: Address
  ): Promise<number | undefined> {
    const naming = {
      address: rollup.registry,
      abi: checkpointRegistryAbi,
      eventName: "SuccessorNamed",
      args: { successor }
    } as const
    const to = Number(await this.#client.getBlockNumber())
    const search = { from: rollup.block, to, mostRequests: maxBlocksPerHint, isEnough: hasAny }
    const [first] = await newestLogs((range) => this.#client.getContractEvents({ ...naming, ...range }), search)
    return first && Number(first.blockNumber)
  }
}
