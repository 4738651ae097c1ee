import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { RollupView } from "../../../../src/chains/l1/RollupView.ts"
import { lonely, ProofGossip } from "../../../../src/prover/gossip/ProofGossip.ts"
import { layerUpgradeGossip } from "../../../../src/prover/roles/exchange/UpgradeGossip.ts"
import { SettlerOptions } from "../../../../src/prover/roles/settler/SettlerOptions.ts"
import { stubOf } from "../../../support/stub.ts"
import { IsPaused } from "../../../../src/prover/roles/settler/UpgradeWatch.ts"

/** It can be installed from second 1,000 to second 4,600. */
const named = { predecessors: 0, successor: { dueAt: 1_000n } }
const installed = { predecessors: 1, successor: null }

/**
 * The verdicts on a proof of other keys, at each step of a story. A step has the node's time and L1's in seconds.
 * STAND-INS: the view of L1, and a network that returns its one verdict.
 */
const verdictsOf = (steps) => {
  let view
  const play = Effect.fnUntraced(function*([second, onL1, office]) {
    view = { block: { timestamp: BigInt(onL1) }, ...office }
    yield* TestClock.setTime(1_000 * second)
    let isVerified = false
    const verdict = yield* (yield* ProofGossip).fetch({}, () => Effect.sync(() => (isVerified = true, "reject")))
    assert.strictEqual(isVerified, verdict !== "ignore")
    return verdict
  })
  return Effect.forEach(steps, play).pipe(
    Effect.provide(layerUpgradeGossip),
    Effect.provideService(ProofGossip, stubOf(lonely, { fetch: (_, judge) => judge() })),
    Effect.provideService(IsPaused, false),
    Effect.provideService(RollupView, { present: Effect.sync(() => view) }),
    Effect.provideService(SettlerOptions, { parameters: { successionDelay: 3_600 } })
  )
}

describe("ST-10: a proof of other keys", () => {
  it.effect.each([
    [
      "counts only as useless once an upgrade is due, also by the node's own clock",
      [[999, 900, named], [1_000, 900, named]],
      ["reject", "useless"]
    ],
    [
      "is invalid again when the successor has expired",
      [[4_600, 4_600, named], [4_601, 4_601, named]],
      ["useless", "reject"]
    ],
    [
      "is invalid again five minutes after the installation, also if the view stalls meanwhile",
      [[1_010, 1_010, installed], [1_309, 1_010, installed], [1_310, 1_010, installed]],
      ["useless", "useless", "reject"]
    ],
    [
      "is not verified while an upgrade is due and the view has stalled",
      [[1_200, 900, named], [1_201, 900, named], [9_000, 900, named], [9_001, 9_000, installed]],
      ["useless", "ignore", "ignore", "useless"]
    ],
    [
      "is verified if the view advances, and only the node's clock is ahead",
      [[2_000, 1_000, named], [2_012, 1_012, named]],
      ["ignore", "useless"]
    ],
    [
      "is invalid under a stalled view without a successor",
      [[9_000, 900, { predecessors: 0, successor: null }]],
      ["reject"]
    ]
  ])(
    "%s",
    ([, steps, expected]) => Effect.map(verdictsOf(steps), (verdicts) => assert.deepStrictEqual(verdicts, expected))
  )
})
