/** The provider is a STAND-IN with 1,000 blocks. The registry appears in block 100. */
import { getContractAddress, zeroAddress } from "viem"
import { expect, it } from "vitest"
import { HistoryMissing, ProvidersFail } from "../../../src/chains/l1/providers/Provider.ts"
import { toAddress } from "../../../src/domain/Hash.ts"
import { CreationSearch } from "../../../src/chains/l1/contracts/CreationSearch.ts"
import { readVerifierOrigin } from "../../../src/rollup/trust/VerifierOrigin.ts"

const noCode = () => undefined
const failures = [{ provider: "a", reason: "an error" }]
const error = () => Promise.reject(new HistoryMissing({ failures }))

const isFromFactory = ({ createdIn, oldest = 0, pruned = error, transactions = [{ to: "factory" }] }) => {
  const since = { contract: createdIn, registry: 100 }
  const client = {
    getBlockNumber: async () => 1_000n,
    getBlock: async () => ({ transactions }),
    getCode: async ({ address, blockNumber }) =>
      blockNumber < oldest ? pruned() : blockNumber >= (since[address] ?? 0) ? "0x01" : undefined
  }
  return new CreationSearch(client).isFromFactory({ registry: "registry" }, "contract")
}

it.each([
  ["an archive node shows it", { createdIn: 500 }, true],
  ["it shows a creation before the rollup's", { createdIn: 50 }, true],
  ["a pruned provider shows a recent creation", { createdIn: 990, oldest: 900 }, true],
  ["a refused state shows nothing", { createdIn: 500, oldest: 900 }, false],
  ["a state that the provider calls empty shows nothing", { createdIn: 500, oldest: 900, pruned: noCode }, false],
  [
    "a provider that answers with the newest state shows nothing",
    { createdIn: 500, oldest: 900, pruned: () => "0x01" },
    false
  ],
  ["a block without its transactions shows nothing", { createdIn: 500, transactions: [] }, false],
  ["an address without code shows nothing", { createdIn: Infinity }, false]
])("a creation by a factory: %s", async (_, provider, wanted) => {
  expect(await isFromFactory(provider)).toBe(wanted)
})

it("a successor's naming leads to its creation, although the provider has no states and limits the range of logs", async () => {
  const successor = toAddress(getContractAddress({ from: zeroAddress, nonce: 0n }))
  const client = {
    getBlockNumber: async () => 1_000n,
    getCode: error,
    getBlock: async ({ blockNumber }) => ({
      transactions: blockNumber === 490n ? [{ from: zeroAddress, to: null, nonce: 0, input: "0x01" }] : []
    }),
    getContractEvents: async ({ fromBlock, toBlock }) => {
      return toBlock - fromBlock >= 10 ? error() : fromBlock <= 500 && toBlock >= 500 ? [{ blockNumber: 500n }] : []
    }
  }
  expect(await new CreationSearch(client).anywhere({ block: 100, registry: "registry" }, [], successor)).toEqual({
    block: 490,
    data: "0x01"
  })
})

const created = toAddress(getContractAddress({ from: zeroAddress, nonce: 0n }))
const rollup = { block: 100, registry: "registry" }

/** The contract is created in block 490. `failing` has the errors of some requests. */
const searchWith = (failing) => {
  const unless = (request, answer) => failing[request] === undefined ? answer : Promise.reject(failing[request])
  const creation = { from: zeroAddress, to: null, nonce: 0, input: "0x01" }
  return new CreationSearch({
    getBlockNumber: async () => 1_000n,
    getCode: async ({ blockNumber }) => unless("code", blockNumber >= 490 ? "0x01" : undefined),
    getBlock: async ({ blockNumber }) => unless(blockNumber, { transactions: blockNumber === 490n ? [creation] : [] }),
    getContractEvents: async () => []
  })
}

it.each([
  ["a block that is too large", { 490: new ProvidersFail({ failures, tooLarge: true }) }],
  ["a block that times out", { 490: new ProvidersFail({ failures }) }],
  ["a state that the provider fails to read", { code: new ProvidersFail({ failures }) }]
])("%s fails the search, and is never a creation that was not found", async (_, failing) => {
  await expect(searchWith(failing).anywhere(rollup, [], created)).rejects.toThrow("an error")
  await expect(searchWith(failing).isFromFactory(rollup, created)).rejects.toThrow("an error")
})

it("a stranger's large block does not hide a creation in a later one", async () => {
  const search = searchWith({ 485: new ProvidersFail({ failures, tooLarge: true }) })
  expect(await search.from(480, created)).toEqual({ block: 490, data: "0x01" })
})

it("a verifier that the provider fails to call does not count as one that refuses junk", async () => {
  const client = { readContract: () => Promise.reject(new ProvidersFail({ failures })) }
  await expect(readVerifierOrigin({ client, built: [] }, created, undefined)).rejects.toThrow("an error")
})
