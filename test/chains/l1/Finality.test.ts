/** Each condition under which a program calls a checkpoint revert or a reward final. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { finalGeneration } from "../../../src/chains/l1/view/FinalReverts.ts"
import { makeIsFinal } from "../../../src/prover/roles/auditor/L1Finality.ts"

/** A view of L1 block 200, with one revert in block 100. */
const rollup = { block: { number: 200 }, generation: 1, reverts: [{ event: { at: { block: 100 } } }] }
const finalReverts = ({ finalized = 100, stored = 1, confirmations = 101 }) =>
  finalGeneration(
    { confirmations, finalized: Effect.succeed(finalized), generationAt: () => Effect.succeed(stored) },
    rollup
  )

it.effect.each([
  ["is final in a finalized block", {}, 1],
  ["is not final before its block is finalized", { finalized: 99 }, 0],
  ["is not final in a view that is behind the finalized block", { finalized: 201 }, 0],
  ["is not final without its confirmations", { confirmations: 102 }, 0],
  ["is not final if only the logs have it", { stored: 0 }, 0],
  ["that the view lacks does not count", { stored: 2 }, 1]
])("a revert %s", ([, facts, count]) => Effect.map(finalReverts(facts), (found) => assert.strictEqual(found, count)))

it.effect.each([
  ["is final if it is deep and finalized", 100, 164, true],
  ["is not final before its block is finalized", 99, 164, false],
  ["is not final in a view that is behind the finalized block", 165, 164, false],
  ["is not final on a provider's word alone", 100, 163, false]
])("a reward %s", ([, finalized, head, expected]) =>
  makeIsFinal({ finalized: Effect.succeed(finalized) }).pipe(
    Effect.flatMap((isFinal) => isFinal(100, head)),
    Effect.map((found) => assert.strictEqual(found, expected))
  ))
