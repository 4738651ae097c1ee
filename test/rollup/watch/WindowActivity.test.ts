import { expect, it } from "vitest"
import { proversIn } from "../../../src/rollup/watch/WindowActivity.ts"
import { alice, bob } from "./readings.ts"

it("RW-14: a prover's share counts each block of a stretch once, also if only its debt's payment credits it", () => {
  const credit = (account, block, more = {}) => ({
    _tag: "Credited",
    account,
    block,
    kind: "leaf",
    amount: 1n,
    ...more
  })
  const events = [
    credit(alice, 96, { blocks: 96 }),
    credit(alice, 96, { blocks: 96, kind: "bonus" }),
    { _tag: "PotShort", block: 128, blocks: 32 },
    credit(bob, 128),
    credit(bob, 128)
  ]
  expect(proversIn(events, { proverCount: 2, provers: [alice, bob] })).toMatchObject([
    { address: alice, blocks: 96, share: 0.75 },
    { address: bob, blocks: 32, share: 0.25 }
  ])
})
