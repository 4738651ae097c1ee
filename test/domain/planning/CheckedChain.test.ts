import { expect, it } from "vitest"
import { CheckedChain } from "../../../src/domain/planning/CheckedChain.ts"

/** "b2" is block 2 of chain b. */
const blocksOf = (names) =>
  (names.match(/\w+/g) ?? []).map((hash) => ({ hash, number: Number(hash[1]), parentHash: `${hash[0]}${hash[1] - 1}` }))

// Each step has the ledger's new blocks, the live checkpoints, and the change.
it.each([
  ["believes blocks beyond the checkpoints", [["a1 a2", "a0", "a1 a2"]]],
  ["holds blocks back until a checkpoint confirms them", [
    ["a1", "a2 a4", ""],
    ["a2 a3", "a2 a4", "a1 a2"],
    ["a4 a5", "a2 a4", "a3 a4 a5"]
  ]],
  ["keeps blocks while the ledger is a moment behind", [["a1", "", "a1"], ["", "a2", ""], ["a2", "a2", "a2"]]],
  ["drops what a new checkpoint contradicts", [
    ["a1 b2 b3 b4", "a1", "a1 b2 b3 b4"],
    ["", "a1 a3", "drop>1"],
    ["a2 a3", "a1 a3", "a2 a3"]
  ]],
  ["drops what leads to a contradicted block", [["b1", "", "b1"], ["b2", "a2", "drop>0"]]],
  ["refuses blocks that do not continue a settled checkpoint", [["b1", "a0", ""]]],
  ["lets no wrong server displace confirmed blocks", [
    ["a1 a2", "a2", "a1 a2"],
    ["b1 b2", "a2", ""],
    ["a1 a2 a3", "a2", "a3"]
  ]],
  ["takes replacements once the revert is seen", [["a1 a2", "a2", "a1 a2"], ["b1 b2", "a2", ""], ["", "", "b1 b2"]]],
  ["believes blocks again when L1 drops the checkpoint", [["b1", "", "b1"], ["", "a1", "drop>0"], ["", "", "b1"]]]
])("%s", (_, steps) => {
  const chain = new CheckedChain(1)
  for (const [offered, checkpoints, expected] of steps) {
    for (const block of blocksOf(offered)) chain.offer(block)
    const { blocks, dropAfter } = chain.check(blocksOf(checkpoints))
    expect([...(dropAfter === undefined ? [] : [`drop>${dropAfter}`]), ...blocks.map(({ hash }) => hash)].join(" "))
      .toBe(expected)
  }
})
