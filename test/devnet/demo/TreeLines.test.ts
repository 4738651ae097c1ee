import { stripVTControlCharacters } from "node:util"
import { expect, it } from "vitest"
import { treeLines } from "../../../src/devnet/demo/TreeLines.ts"
import { block, first, hasForest, merged, onL1, play, proof, proving, second } from "./news.ts"

const blocks = (count) => Array.from({ length: count }, (_, index) => block(index + 1))
const draw = (news, size = {}) =>
  treeLines(play(...news).picture, { columns: 80, blocksPerUpdate: 8, merges: true, ...size }).map(
    stripVTControlCharacters
  )

const leaves = [first, second, second, first, undefined, undefined, second, first].flatMap((prover, from) =>
  prover ? [proof(from, prover)] : []
)
const left = proof(0, first, second)
const right = proof(2, second, first)
const late = proof(6, second, first)
const whole = proof(0, first, second, second, first)
const grown = [
  ...blocks(8),
  hasForest(first, [...leaves, left, right, late, whole], [whole]),
  merged(second, left),
  merged(first, right),
  merged(second, late),
  merged(first, whole)
]

it("OC-2: draws who made each proof, and marks the heaviest tree but not one behind a gap", () => {
  expect(draw(grown)).toEqual([
    "",
    "             ┏━━━━━1━━━━━┓",
    "merged by ┏━━2━━┓     ┏━━1━━┓                 ┌──2──┐",
    "proved by 1     2     2     1                 2     1",
    "blocks    ▣ 1   ▣ 2   ▣ 3   ▣ 4   □ 5   □ 6   ▣ 7   ▣ 8",
    "heaviest  ━━━━━━━━━━━━━━━━━━━━━━ 44,000 prover gas"
  ])
})

it("takes the heaviest tree from the node that knows most", () => {
  expect(draw([...grown, hasForest(second, [left, right], [left, right])])).toEqual(draw(grown))
  expect(draw([...grown, hasForest(first, [], [])]).at(-1)).toContain("no new tree yet")
})

it("RW-4: a settled tree is not the heaviest, and a second proof adds its prover", () => {
  const credit = onL1("Credited", { account: second, kind: "redundancy", block: 4, amount: 1n })
  expect(draw([...grown, onL1("StateUpdated", { to: { number: 4 } }), proving(second, 1), credit]).slice(1, 5)).toEqual(
    [
      "             ┌─────1─────┐",
      "merged by ┌──2──┐     ┌──1──┐                 ┌──2──┐",
      "proved by 1+2   2     2     1+2               2     1",
      "blocks    ■ 1   ■ 2   ■ 3   ■ 4   □ 5   □ 6   ▣ 7   ▣ 8"
    ]
  )
})

it("draws a merge of uneven parts, and one whose maker has not told of it", () => {
  const uneven = proof(0, first, second, second, first)
  expect(draw([...blocks(4), hasForest(first, [left, uneven], [uneven])]).slice(1, 3)).toEqual([
    "             ┏━━━━━━?━┳━━━━━┓",
    "merged by ┏━━?━━┓     ┃     ┃"
  ])
})

it("CP-4: forgets the proofs of replaced blocks", () => {
  expect(draw([...grown, block(4), hasForest(first, [left], [left])]).slice(1, 4)).toEqual([
    "",
    "merged by ┏━━2━━┓",
    "proved by 1     2     2"
  ])
})

it("a new tree begins at the left once the last one is settled, and no line is wider than the terminal", () => {
  const settled = onL1("StateUpdated", { to: { number: 8 } })
  expect(draw([...grown, block(9)])[4]).toMatch(/^blocks +▣ 1 .*□ 9$/)
  expect(draw([...grown, block(9), settled])[4]).toBe("blocks    □ 9")
  for (const columns of [30, 40, 60, 80]) {
    for (const line of draw([...grown, block(9), block(10)], { columns }))
      expect(line.length).toBeLessThanOrEqual(columns)
  }
})
