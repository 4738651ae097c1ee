/** Tests at which block `decideSettling` ends an update. */
import { assert, describe, expect, it } from "@effect/vitest"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { defaultParameters as defaults, ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { decideSettling } from "../../../src/domain/settling/Settling.ts"
import { checkpoint, ref } from "../builders.ts"
import { decide, fresh, me, policy, proven, rollup, settlableAtZero, word } from "./states.ts"

it("CP-6: after a checkpoint between two multiples, a small update goes as soon as the fund refunds it in full", () => {
  const market = { ...noMarketRules, refundMaxBaseFee: 1n, refundUpdateGas: 1, updateBlocks: 8, updateInterval: 120 }
  const sizes = { parameters: new ProtocolParameters({ ...defaults, market }), blocksPerUpdate: 8 }
  const stepAt = (timestamp: bigint, checkpointInterval: number, blocks = 4) => {
    return word(decide({ rollup: { timestamp }, proven: blocks, policy: { ...sizes, checkpointInterval } }).step)
  }
  assert.deepStrictEqual([stepAt(119n, 8), stepAt(120n, 8)], ["TooFewBlocks", "Submit to 4"])
  assert.deepStrictEqual([stepAt(120n, 2), stepAt(120n, 8, 3)], ["TooFewBlocks", "TooFewBlocks"])
})

it("ST-2: after a short update, the next one ends at the checkpoint again", () => {
  const parameters = {
    ...defaults,
    market: { ...noMarketRules, refundMaxBaseFee: 1n, refundUpdateGas: 1, updateBlocks: 4 }
  }
  const open = [{ checkpoint: checkpoint(8), registeredAt: 0n }]
  const settled = { ...checkpoint(4), parent: checkpoint(0).id }
  const facts = { now: 0, rollup: rollup({ tip: ref(5), settled, open }), heaviest: proven(9).slice(5) }
  assert.strictEqual(
    word(decideSettling(fresh, facts, { ...policy, parameters, blocksPerUpdate: 4 }).step),
    "Submit to 8"
  )
})

describe("ST-2: with updates of 4 blocks, a fund and the tip at block 9, the next update", () => {
  const market = { ...noMarketRules, refundMaxBaseFee: 1n, updateBlocks: 4, updateInterval: 120 }
  const later = (number) => ({ ...checkpoint(number), parent: checkpoint(0).id })
  const usual = { settled: later(8), checkpoints: [12, 16], provenTo: 15, market, checkpointInterval: 4 }
  const decideWith = (change) => {
    const { checkpointInterval, checkpoints, completeTo, market, provenTo, sizes, ...seen } = { ...usual, ...change }
    const open = checkpoints.map((number) => ({ checkpoint: checkpoint(number), registeredAt: 0n }))
    return decide({
      rollup: { tip: ref(9), open, ...seen },
      facts: { heaviest: proven(provenTo).slice(9), completeTo },
      policy: { parameters: { ...defaults, market }, blocksPerUpdate: 4, checkpointInterval, ...sizes }
    })
  }
  const noFund = { market: noMarketRules }
  const lead = { leader: me, lastBlock: 20, endsAt: 900n }
  const paused = { checkpoints: [10, 11], provenTo: 11, timestamp: 170n, updatedAt: 50n }

  it.each([
    ["returns to the checkpoints' multiples", {}, "Submit to 12"],
    ["has the usual size without a fund", noFund, "Submit to 13"],
    ["has the usual size in a led run", { lead }, "Submit to 13"],
    ["has the usual size if a checkpoint is at no multiple", { checkpoints: [12, 18] }, "Submit to 13"],
    [
      "has the usual size while no settled checkpoint is known",
      { settled: undefined, checkpointInterval: 1 },
      "Submit to 13"
    ],
    [
      "counts from the last settled checkpoint",
      { settled: later(6), checkpoints: [14, 18], checkpointInterval: 2 },
      "Submit to 14"
    ],
    [
      "returns to the multiples after a checkpoint between them",
      { settled: later(9), checkpoints: [18] },
      "Submit to 12"
    ],
    ["counts from a settled checkpoint at an odd block", {
      settled: later(7),
      checkpoints: [11, 15],
      checkpointInterval: 1
    }, "Submit to 15"],
    ["ends at a multiple if the tip is genesis", { settled: checkpoint(9), ...noFund }, "Submit to 12"],
    ["has the usual size at any later checkpoint", { settled: later(9), ...noFund }, "Submit to 13"],
    ["has the usual size once the tip has left genesis", { settled: checkpoint(8), ...noFund }, "Submit to 13"],
    ["has the usual size at genesis in a led run", { settled: checkpoint(9), lead }, "Submit to 13"],
    ["is the rest of a led run, and no more", { lead: { ...lead, lastBlock: 11 } }, "Submit to 11"],
    [
      "stays within the maximum size",
      { lead, checkpoints: [20], provenTo: 20, sizes: { maxBlocks: 7 } },
      "Submit to 13"
    ],
    [
      "stays within the reach of an ancestry proof",
      { checkpoints: [20], sizes: { maxHeaders: 4 } },
      "CheckpointTooFar"
    ],
    ["waits for the merges", { completeTo: 11 }, "NotMerged"],
    ["CP-6: is small once a pause is refunded in full", paused, "Submit to 11"],
    ["CP-6: is small if the pause has the only checkpoint", { ...paused, checkpoints: [11] }, "Submit to 11"],
    ["CP-6: is not small a second earlier", { ...paused, timestamp: 169n }, "TooFewBlocks"],
    ["CP-6: is not small without a fund", { ...paused, ...noFund }, "TooFewBlocks"],
    ["CP-6: is not small before the newest checkpoint is proven", { ...paused, provenTo: 10 }, "TooFewBlocks"]
  ])("%s", (_, change, step) => expect(word(decideWith(change).step)).toBe(step))
})

it.each([
  ["the operator's size", 5, 2],
  ["the rollup's size", 2, 5]
])(
  "the patience starts anew after a full update of %s, if that is the larger one",
  (_, blocksPerUpdate, updateBlocks) => {
    const sinceAt = (tip) =>
      decide({
        now: 700,
        rollup: { tip: ref(tip), open: [{ checkpoint: checkpoint(8), registeredAt: 0n }] },
        facts: { heaviest: proven(8).slice(tip) },
        policy: { blocksPerUpdate, parameters: { ...defaults, market: { ...noMarketRules, updateBlocks } } },
        memory: { settlable: { ...settlableAtZero, marks: [{ to: 8, at: 0 }] } }
      }).memory.settlable.since
    expect([sinceAt(4), sinceAt(5)]).toEqual([0, 700])
  }
)
