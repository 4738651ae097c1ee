/**
 * Finds the transaction that created a contract. The code on L1 is not enough to trust a contract: other creation code
 * can leave the same code with a hidden verifier or a proven block in its storage.
 *
 * No standard request returns that transaction, so the search reads whole blocks. Hints only say which ones. An address
 * follows from the transaction's sender and nonce, so a false hint cannot lead to a false creation.
 */
import { Array } from "effect"
import { getContractAddress, type Hex, type PublicClient } from "viem"
import { checkpointRegistryAbi } from "../../chains/l1/contracts/abi.ts"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { type Address, toAddress } from "../../domain/Hash.ts"
import type { Created } from "../decisions/Proposal.ts"

/** The most blocks that are read for one hint. */
export const searched = 1_000

export interface FoundCreation {
  readonly block: number
  /** The creation code, with the constructor's arguments. */
  readonly data: Hex
}

type Found = Promise<FoundCreation | undefined>

export class CreationSearch {
  readonly #client: PublicClient
  readonly #readBlocks = new Set<number>()
  readonly #found = new Map<Address, FoundCreation>()

  constructor(client: PublicClient) {
    this.#client = client
  }

  /** Searches the blocks from `first` on. Fails if the provider lacks one of them. */
  async from(first: number, address: Address): Found {
    const newest = Number(await this.#client.getBlockNumber())
    return this.#among(Array.makeBy(searched, (i) => first + i).filter((block) => block <= newest), address)
  }

  /**
   * Tries every hint, the cheapest first. A provider may lack the old blocks, states or events that one of them needs.
   *
   * @param successor the contract itself, or the successor whose verifier it is
   */
  async anywhere(
    rollup: Pick<Deployment, "block" | "registry">,
    recorded: ReadonlyArray<Created>,
    address: Address,
    successor: Address = address
  ): Found {
    const hint = recorded.findLast(({ contract }) => contract === address)
    const ways: ReadonlyArray<() => Found> = [
      async () => hint === undefined ? this.#found.get(address) : this.from(hint.fromBlock, address),
      async () => this.#among([await this.#firstBlockWithCode(rollup.block, address)], address),
      async () => {
        const last = this.#found.get(successor)?.block ?? await this.#blockOfNaming(rollup, successor)
        if (last === undefined) return undefined
        return this.#among(Array.makeBy(searched, (i) => last - i).filter((block) => block >= rollup.block), address)
      }
    ]
    for (const way of ways) {
      const found = await way().catch(() => undefined)
      if (found !== undefined) return found
    }
    return undefined
  }

  async #among(blocks: ReadonlyArray<number>, address: Address): Found {
    for (const block of blocks) {
      if (this.#found.has(address)) break
      if (this.#readBlocks.has(block)) continue
      const { transactions } = await this.#client.getBlock({ blockNumber: BigInt(block), includeTransactions: true })
      for (const { from, input, nonce } of transactions.filter(({ to }) => to === null)) {
        this.#found.set(toAddress(getContractAddress({ from, nonce: BigInt(nonce) })), { block, data: input })
      }
      this.#readBlocks.add(block)
    }
    return this.#found.get(address)
  }

  /** A binary search, which needs an archive node. */
  async #firstBlockWithCode(least: number, address: Address): Promise<number> {
    let low = least
    let high = Number(await this.#client.getBlockNumber())
    while (low < high) {
      const middle = Math.floor((low + high) / 2)
      if (await this.#client.getCode({ address, blockNumber: BigInt(middle) }) === undefined) low = middle + 1
      else high = middle
    }
    return low
  }

  async #blockOfNaming(
    rollup: Pick<Deployment, "block" | "registry">,
    successor: Address
  ): Promise<number | undefined> {
    const [first] = await this.#client.getContractEvents({
      address: rollup.registry,
      abi: checkpointRegistryAbi,
      eventName: "SuccessorNamed",
      args: { successor },
      fromBlock: BigInt(rollup.block),
      toBlock: await this.#client.getBlockNumber()
    })
    return first && Number(first.blockNumber)
  }
}
