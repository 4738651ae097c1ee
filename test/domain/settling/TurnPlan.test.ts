import { describe, expect, it } from "vitest"
import { expectedRedundantGas } from "../../../src/domain/fees/CallGas.ts"
import { blocksThatFit, hasTimeForTurn, planTurn, timeForBlocks } from "../../../src/domain/settling/TurnPlan.ts"

const minute = 60_000
const host = (workers, minutes) => ({ workers, pace: minutes * minute })

describe("RW-4: the blocks that fit into an hour", () => {
  it.each([
    ["whole rounds of two workers", [host(2, 10)], 0, 10],
    ["less the merges and the final proof", [host(2, 10)], 15, 6],
    ["none, if those take all of it", [host(2, 0)], 54, 0],
    ["half of a large prover's workers", [host(20, 10)], 0, 50],
    ["the fastest workers of unequal hosts", [host(7, 50), host(1, 1)], 0, 57],
    ["any number at an unknown pace", [host(1, 0)], 0, Infinity],
    ["none without a host", [], 0, 0]
  ])(
    "%s",
    (_, hosts, assembly, blocks) =>
      expect(blocksThatFit({ hosts, assembly: assembly * minute }, 60 * minute)).toBe(blocks)
  )
})

describe("RW-4: a turn's plan", () => {
  const block = (has, pay, cost = 1n) => ({ has, pay, cost })

  it.each([
    ["counts only the best blocks that fit", [block("copy", 3n), block("copy", 9n), block("copy", 5n)], 2, {
      prove: [1, 2],
      worth: 12n
    }],
    ["copies a block that costs more than it pays", [block("copy", 3n, 4n), block("copy", 3n)], 2, {
      prove: [1],
      worth: 2n
    }],
    ["counts a finished proof without its cost", [block("own", 3n, 9n), block("copy", 3n)], 0, {
      prove: [],
      worth: 3n
    }],
    ["proves a block without a copy first, even at a loss", [block("copy", 9n), block("none", 0n)], 2, {
      prove: [1, 0],
      worth: 7n
    }],
    ["is worth nothing if that loss exceeds the pay", [block("own", 1n), block("none", 0n, 5n)], 1, {
      prove: [1],
      worth: 0n
    }],
    ["copies a block that only pays its cost", [block("copy", 3n, 3n)], 1, { prove: [], worth: 0n }],
    ["does not prove its own block again", [block("own", 9n)], 1, { prove: [], worth: 9n }],
    ["proves a paying block without a copy once", [block("none", 9n)], 2, { prove: [0], worth: 8n }],
    ["does not exist if such blocks do not fit", [block("none", 9n), block("none", 9n)], 1, undefined]
  ])("%s", (_, blocks, room, plan) => expect(planTurn(blocks, room)).toEqual(plan))
})

it("RW-4: the first estimate for a rollup's own verifier counts the contracts' gas for each block", () => {
  expect(expectedRedundantGas("own", 64, undefined) - expectedRedundantGas("own", 1, undefined)).toBe(63n * 7_900n)
})

it("RW-4: blocks get nine tenths of the window, less the assembly, and never a negative time", () => {
  expect([1_000, 100].map((left) => timeForBlocks({ hosts: [], assembly: 200 }, left))).toEqual([700, 0])
})

it.each([
  ["begins on an idle worker", {}, true],
  ["does not begin without one", { idle: 0 }, false],
  ["does not begin while the holder leads a run", { isLeading: true }, false],
  ["may be a small prover's fourth", { turnProofs: 3 }, true],
  ["may not be its fifth", { turnProofs: 4 }, false],
  ["may take the sixth of eleven workers", { workers: 11, turnProofs: 5 }, true],
  ["may not take the seventh", { workers: 11, turnProofs: 6 }, false]
])("RW-4: a further proof of a turn %s", (_, load, begins) => {
  expect(hasTimeForTurn({ workers: 5, idle: 1, turnProofs: 0, isLeading: false, ...load })).toBe(begins)
})
