/** The example's search for a block's L1 head. The nodes are STAND-INS that answer as op-node's `safedb` does. */
import { expect, it } from "vitest"
import { OpChain, Pruned } from "../../../examples/op-stack/opChain.ts"

const id = (chain, number) => ({ hash: `${chain} ${number}`, number })

/** Each has an L1 block, and the safe head after it. */
const allRecords = [[0, 0], [101, 1], [102, 4], [150, 5], [190, 8], [201, 9]]

const chainWith = ({ executed = "L2", final = 200, records = allRecords }) => {
  const opNode = {
    optimism_rollupConfig: () => ({ genesis: { l1: id("L1", 100), l2: id("L2", 0) } }),
    optimism_syncStatus: () => ({ finalized_l1: id("L1", final) }),
    optimism_safeHeadAtL1Block: (number) => {
      const record = records.findLast(([l1]) => l1 <= Number(number))
      if (record === undefined) throw new Error("op-node: optimism_safeHeadAtL1Block failed: not found")
      return { l1Block: id("L1", record[0]), safeHead: id("L2", record[1]) }
    }
  }
  return new OpChain(
    async (_, _method, height) => ({ hash: id(executed, Number(height)).hash, gasUsed: "0x1", timestamp: "0x1" }),
    async (_, method, ...params) => opNode[method](...params)
  )
}

it.each([190, 200, 999])("names the same L1 heads in any order, when L1 has finalized block %i", async (final) => {
  const heads = [...[100, 101, 102, 102, 102, 150, 190, 190, 190].entries()]
  const chain = chainWith({ final })
  for (const [height, head] of [...heads, ...heads.toReversed()]) {
    expect((await chain.block(height)).inbox).toBe(`L1 ${head}`)
  }
})

it("does not guess where the records begin too late", async () => {
  const chain = chainWith({ records: allRecords.slice(2) })
  for (const height of [1, 4]) await expect(chain.block(height)).rejects.toBeInstanceOf(Pruned)
  expect((await chain.block(5)).inbox).toBe("L1 150")
})

it("names no L1 head that is not final, and no block of another chain", async () => {
  await expect(chainWith({}).block(9)).rejects.toThrow("has not derived block 9")
  await expect(chainWith({ executed: "fork" }).block(3)).rejects.toThrow("differ at block 4")
})
