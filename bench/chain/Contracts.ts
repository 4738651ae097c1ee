/**
 * Reads a run's contracts on anvil, without the code that the run measures.
 */
import { createTestClient, http, publicActions, walletActions } from "viem"
import { anvil } from "viem/chains"
import type { JoinFile } from "../../src/chains/JoinFile.ts"
import { checkpointRegistryAbi, rewardVaultAbi, stateUpdateAbi } from "../../src/chains/l1/contracts/abi.ts"
import { sumOf } from "../../src/domain/Amount.ts"
import { advanceFor } from "../../src/domain/fees/MarketSizing.ts"
import { depositDue } from "../../src/domain/fees/FundDeposit.ts"

export const clientOf = (url: string) =>
  createTestClient({ mode: "anvil", chain: anvil, transport: http(url), cacheTime: 0, pollingInterval: 300 })
    .extend(publicActions).extend(walletActions)

const ever = { fromBlock: 0n, strict: true } as const
const settlementFund = 2
const leafCredit = 0

export class Contracts {
  readonly client: ReturnType<typeof clientOf>
  readonly join: JoinFile
  readonly registry
  readonly #vault

  constructor(url: string, join: JoinFile) {
    this.client = clientOf(url)
    this.join = join
    this.registry = { address: join.registry, abi: checkpointRegistryAbi } as const
    this.#vault = { address: join.vault, abi: rewardVaultAbi } as const
  }

  async stateUpdate(): Promise<{ readonly address: `0x${string}`; readonly abi: typeof stateUpdateAbi }> {
    return {
      address: await this.client.readContract({ ...this.registry, functionName: "stateUpdate" }),
      abi: stateUpdateAbi
    }
  }

  async tip(): Promise<number> {
    return Number((await this.client.readContract({ ...await this.stateUpdate(), functionName: "tip" }))[1])
  }

  async head(): Promise<number> {
    const id = await this.client.readContract({ ...this.registry, functionName: "headId" })
    return Number((await this.client.readContract({ ...this.registry, functionName: "record", args: [id] })).number)
  }

  /** All that were ever registered, from genesis on. */
  async checkpoints() {
    const logs = await this.client.getContractEvents({ ...this.registry, ...ever, eventName: "CheckpointRegistered" })
    return logs.map(({ args, blockNumber }) => ({ ...args, blockNumber }))
  }

  async passTime(seconds: number): Promise<void> {
    await this.client.increaseTime({ seconds: Math.ceil(seconds) })
    await this.client.mine({ blocks: 1 })
  }

  /** What the vault got for blocks, less what the newest checkpoint certifies. */
  async feesOverpaid(): Promise<bigint> {
    const events = await this.client.getContractEvents({ ...this.#vault, ...ever })
    const paid = sumOf(events.map((event) => {
      if (event.eventName === "Funded") return event.args.amount
      return event.eventName === "Reserved" && event.args.lastNumber === 0n ? -event.args.amount : 0n
    }))
    return paid - (await this.checkpoints()).at(-1)!.totalProverFees
  }

  async blocksPaidTwice(): Promise<number> {
    const credits = await this.client.getContractEvents({ ...this.#vault, ...ever, eventName: "Credited" })
    const numbers = credits.flatMap(({ args }) => args.kind === leafCredit ? [args.number] : [])
    return numbers.length - new Set(numbers).size
  }

  async depositBlocksAfter(block: bigint): Promise<ReadonlyArray<bigint>> {
    const deposits = { eventName: "Reserved", args: { reserve: settlementFund }, fromBlock: block + 1n } as const
    return (await this.client.getContractEvents({ ...this.#vault, ...deposits })).map(({ blockNumber }) => blockNumber)
  }

  /**
   * Deposits into a settlement fund that already held the cost of all batches that waited. The checkpoints after a
   * deposit do not tell which did: the other poster may register fewer, or a revert may come first.
   *
   * @param offeredBy the highest number that could have had a checkpoint by an L1 block
   */
  async needlessDeposits(offeredBy: (block: bigint) => number): Promise<number> {
    const rules = this.join.rollup.parameters.market!
    const checkpoints = await this.checkpoints()
    const events = await this.client.getContractEvents({ ...this.#vault, ...ever })
    const tipIn = (block: bigint): bigint =>
      events.flatMap((event) => event.eventName === "Credited" && event.blockNumber <= block ? [event.args.number] : [])
        .at(-1) ?? 0n
    let fund = 0n
    let needless = 0
    for (const event of events) {
      if (event.eventName === "Released" && event.args.reserve === settlementFund) fund -= event.args.amount
      if (event.eventName !== "Reserved" || event.args.reserve !== settlementFund) continue
      // The poster has planned with L1 as of the checkpoint before, or later.
      const { blockNumber } = checkpoints.findLast((each) => each.blockNumber < event.blockNumber)!
      const baseFee = (await this.client.getBlock({ blockNumber })).baseFeePerGas!
      const waitingBlocks = offeredBy(event.blockNumber) - Number(tipIn(blockNumber))
      if (depositDue(rules, { fund, advance: advanceFor(rules), baseFee, waitingBlocks }) === 0n) needless++
      fund += event.args.amount
    }
    return needless
  }
}
