// @module-tag realtime
/** Node processes whose command merges. The prover is the rig's stand-in; nodes, network and contracts are real. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { startRig } from "../../../bench/rig/Rig.ts"

it.live("RW-3: two nodes share the proofs and merges of a command, and L1 pays for each merge", () =>
  Effect.gen(function*() {
    const rig = yield* startRig({ prover: { merges: true, seconds: { prove: 2, merge: 2 } } })
    yield* rig.startNodes(2)
    yield* rig.addBlocks(8)
    yield* rig.settled(8)

    const credits = yield* rig.credits
    const paidFor = (work: string) => credits.filter(({ kind }) => kind === work).map(({ account }) => account)
    assert.strictEqual(paidFor("merge").length, 8 - (yield* rig.updates).length)
    assert.strictEqual(new Set([...paidFor("leaf"), ...paidFor("merge")]).size, 2)
    assert.strictEqual((yield* rig.requests).filter(({ role }) => role === "prove").length, 2)
  }).pipe(Effect.scoped))
