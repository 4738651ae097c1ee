/** The provider is a STAND-IN with 1,000 blocks. The registry appears in block 100. */
import { expect, it } from "vitest"
import { CreationSearch } from "../../../src/rollup/trust/CreationSearch.ts"

const noCode = () => undefined
const error = () => Promise.reject(new Error("missing trie node"))

const isFromFactory = ({ createdIn, oldest = 0, pruned = error, transactions = [{ to: "factory" }] }) => {
  const since = { contract: createdIn, registry: 100 }
  const client = {
    getBlockNumber: async () => 1_000n,
    getBlock: async () => ({ transactions }),
    getCode: async ({ address, blockNumber }) => blockNumber < oldest ? pruned() : blockNumber >= (since[address] ?? 0) ? "0x01" : undefined
  }
  return new CreationSearch(client).isFromFactory({ registry: "registry" }, "contract")
}

it.each([
  ["an archive node shows it", { createdIn: 500 }, true],
  ["it shows a creation before the rollup's", { createdIn: 50 }, true],
  ["a pruned provider shows a recent creation", { createdIn: 990, oldest: 900 }, true],
  ["a refused state shows nothing", { createdIn: 500, oldest: 900 }, false],
  ["a state that the provider calls empty shows nothing", { createdIn: 500, oldest: 900, pruned: noCode }, false],
  ["a provider that answers with the newest state shows nothing", { createdIn: 500, oldest: 900, pruned: () => "0x01" }, false],
  ["a block without its transactions shows nothing", { createdIn: 500, transactions: [] }, false],
  ["an address without code shows nothing", { createdIn: Infinity }, false]
])("a creation by a factory: %s", async (_, provider, wanted) => {
  expect(await isFromFactory(provider)).toBe(wanted)
})
