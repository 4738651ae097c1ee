/** Reads the rollup's contracts on anvil, past lignum's own readers. */
import assert from "node:assert/strict"
import { createTestClient, getContract, http, parseEther, parseGwei, publicActions, walletActions } from "viem"
import { checkpointRegistryAbi, rewardVaultAbi, stateUpdateAbi } from "../../../../src/chains/l1/contracts/abi.ts"

export class Contracts {
  constructor(url) {
    const settings = { mode: "anvil", transport: http(url, { timeout: 60_000 }), cacheTime: 0, pollingInterval: 200 }
    this.client = createTestClient(settings).extend(publicActions).extend(walletActions)
  }

  attach({ registry, vault }) {
    this.registry = getContract({ address: registry, abi: checkpointRegistryAbi, client: this.client })
    this.vault = getContract({ address: vault, abi: rewardVaultAbi, client: this.client })
  }

  fund = (address) => this.client.setBalance({ address, value: parseEther("10000") })

  async send(account, { data, to }) {
    // Unlike L1, anvil lets blocks share a timestamp, and no revert can be announced in its checkpoint's second.
    await this.client.increaseTime({ seconds: 1 })
    const hash = await this.client.sendTransaction({ account, chain: null, data, to, gasPrice: parseGwei("2") })
    assert.equal((await this.client.waitForTransactionReceipt({ hash })).status, "success")
  }

  active = () => this.registry.read.stateUpdate()

  async #ask(functionName, at) {
    return this.client.readContract({ address: await this.active(), abi: stateUpdateAbi, functionName, ...at })
  }

  settled = async () => Number((await this.#ask("tip"))[1])
  checkpointed = async () => Number((await this.registry.read.record([await this.registry.read.headId()])).number)

  /** All figures are of one L1 block. `held` is what the vault has beside the provers' credits. */
  async books() {
    const at = { blockNumber: await this.client.getBlockNumber() }
    // While anvil mines, it answers for its newest block with the state of the next one.
    await this.client.mine({ blocks: 1, interval: 0 })
    const { address, getEvents, read } = this.vault
    const sum = async (amounts) => (await Promise.all(amounts)).reduce((total, amount) => total + amount, 0n)
    const accounts = new Set((await getEvents.Credited({}, { fromBlock: 0n })).map(({ args }) => args.account))
    const pots = ["unallocated", "redundancyReserve", "protocolReserve", "settlementFund"]
    return {
      at,
      balance: await this.client.getBalance({ address, ...at }),
      credits: await sum([...accounts].map((account) => read.creditOf([account], at))),
      held: await sum(pots.map((name) => read[name](at))),
      owed: await read.owed(at)
    }
  }

  async tip(at) {
    const [[, number], [fees, gas]] = await Promise.all([this.#ask("tip", at), this.#ask("claimed", at)])
    return { number: Number(number), totals: { fees: String(fees), gas: String(gas) } }
  }
}
