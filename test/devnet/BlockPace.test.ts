import { expect, it } from "vitest"
import { waitsForProvers } from "../../src/devnet/BlockPace.ts"
import { defaultDevnet } from "../../src/devnet/DevnetConfig.ts"

it.each([
  ["the first update's blocks are made during the deployment", 2, undefined, false],
  ["a slow deployment leaves no backlog", 3, undefined, true],
  ["provers that keep up hold nothing back", 37, { settled: 30, checkpointed: 36 }, false],
  ["provers that are far behind do", 38, { settled: 30, checkpointed: 36 }, true],
  ["after a revert, the next checkpoint may need further blocks", 38, { settled: 30, checkpointed: 30 }, false]
])("%s", (_, newest, onL1, waits) => {
  expect(waitsForProvers({ ...defaultDevnet, blocksPerUpdate: 3 }, { newest, onL1 })).toBe(waits)
})
