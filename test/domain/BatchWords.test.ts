import { expect, it } from "vitest"
import { inBatches } from "../../src/domain/BatchWords.ts"

it.each([
  "/mnt/block/prover.json",
  "block-prover.json",
  "blocks.example.org",
  "blocks:4600",
  "--max-blocks",
  "EVM block 17"
])("leaves %s as it is", (name) => {
  expect(inBatches(`Blocks: ${name} lacks a block.`)).toBe(`Batches: ${name} lacks a batch.`)
})
