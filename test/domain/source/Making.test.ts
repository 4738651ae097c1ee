import { assert, it } from "@effect/vitest"
import * as Making from "../../../src/domain/source/Making.ts"
import { batchesUpTo, blockAt, rules } from "../../rollup/validator/model.ts"

const batches = batchesUpTo(6)
const syncStatus = {
  oldest: 0,
  newest: batches[6],
  confirmed: batches[2],
  contradicted: undefined,
  restarted: undefined
}
const anchor = { number: 2, hash: batches[2].header.hash, totals: batches[2].totals }
const usual = {
  syncStatus,
  head: 2,
  tip: 0,
  fixed: batches[2],
  restart: { _tag: "None" },
  now: 1_000,
  pace: rules,
  generation: 0,
  isRevertFinal: true
}
const looked = (finalHeight) => Making.afterLook(Making.startMaking(batches[6]), finalHeight, { at: 0, agrees: true })
const inStep = { ...looked(6), confirmed: { number: 2, at: 0 } }

for (
  const [name, state, facts, step, agreement] of [
    ["the node has no further block", inStep, {}, "Wait", "InStep"],
    ["it has just waited", Making.nextStep(inStep, usual).state, {}, "Look", "InStep"],
    ["the node has a further block", looked(7), {}, "Read", "InStep"],
    ["a block ends the batch", Making.afterBlock(looked(7), rules, blockAt(7)), { now: 9_000 }, "Close", "InStep"],
    ["the last comparison is old", looked(7), { now: 2_000 }, "Look", "InStep"],
    ["the node has lost blocks", looked(5), {}, "Behind", "InStep"],
    ["L1 has later batches", inStep, { head: 8 }, "Behind", "InStep"],
    ["L1 confirms nothing for five minutes", inStep, { now: 300_000 }, "Forget", "InStep"],
    ["L1 has reverted", inStep, { generation: 1, endsWithRevert: true }, "Forget", "Unchecked"],
    [
      "L1 has another checkpoint",
      inStep,
      { syncStatus: { ...syncStatus, contradicted: 4 } },
      "Contradicted",
      "Unchecked"
    ],
    ["L1 has settled another batch", inStep, { tip: 3, hasOtherTip: true }, "Contradicted", "Unchecked"],
    ["L1's claims are above the totals", inStep, { shortfall: "fees" }, "Stranded", "Unchecked"],
    [
      "a restart is due, whatever L1 has",
      inStep,
      { shortfall: "fees", restart: { _tag: "Due", anchor } },
      "Restart",
      "Unchecked"
    ],
    [
      "the terms are new, which a restart needs first",
      inStep,
      { hasNewTerms: true, restart: { _tag: "Due" } },
      "ChangeTerms",
      "InStep"
    ]
  ]
) {
  it(`${name}: ${step}`, () => {
    const next = Making.nextStep(state, { ...usual, ...facts })
    assert.deepStrictEqual([next.step._tag, next.state.agreement._tag], [step, agreement])
  })
}

it("a stored batch gives way after 30 seconds and a final revert, unless L1 has fixed it", () => {
  const { refusal, state } = Making.dispute(inStep, usual, 3)
  const later = { ...usual, now: 31_000 }
  assert.include(refusal, "another batch 3")
  assert.isUndefined(Making.dispute(state, later, 3).refusal)
  assert.include(Making.dispute(state, { ...later, isRevertFinal: false }, 3).refusal, "not final")
  assert.include(Making.dispute(state, later, 2).refusal, "another batch 2")
})
