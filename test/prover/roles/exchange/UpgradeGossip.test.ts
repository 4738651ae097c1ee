import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { RollupView } from "../../../../src/chains/l1/RollupView.ts"
import { lonely, ProofGossip } from "../../../../src/prover/gossip/ProofGossip.ts"
import { layerUpgradeGossip } from "../../../../src/prover/roles/exchange/UpgradeGossip.ts"

/** STAND-INS: the view of a provider that stalled at second 900, and a network that returns its one verdict. */
const stalled = { present: Effect.succeed({ block: { timestamp: 900n }, predecessors: 0, successor: { dueAt: 1_000n } }) }
const network = { ...lonely, fetch: (_, judge) => judge() }

it.effect("ST-10: a proof of other keys counts as useless, not as invalid, once an upgrade is due, also if L1's provider stalls", () =>
  Effect.gen(function*() {
    const verdict = (yield* ProofGossip).fetch({}, () => Effect.succeed("reject"))
    yield* TestClock.setTime(999_000)
    assert.strictEqual(yield* verdict, "reject")
    yield* TestClock.setTime(1_000_000)
    assert.strictEqual(yield* verdict, "useless")
  }).pipe(
    Effect.provide(layerUpgradeGossip),
    Effect.provideService(ProofGossip, network),
    Effect.provideService(RollupView, stalled)
  ))
