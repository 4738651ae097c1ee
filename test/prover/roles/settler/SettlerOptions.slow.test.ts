/** How the operator's settings and the proof system's limits become the settler's policy. */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { policyOf } from "../../../../src/prover/roles/settler/SettlerOptions.ts"
import { me, parameters, provideStandIn } from "./standIn.ts"

const options = {
  parameters,
  blocksPerUpdate: 8,
  maxBlocks: 24,
  checkpointInterval: 4,
  patience: "70 seconds",
  scalesHeadStart: true,
  when: "race",
  revertUnproven: false
}
const proofs = { maxLeaves: 25, maxHeaders: 11, usualTimes: { block: 500, merge: 30, submission: 9_000 } }

/** The patience includes one block proof and three levels of merges. */
const usual = {
  me,
  parameters,
  blocksPerUpdate: 8,
  maxBlocks: 24,
  maxHeaders: 11,
  checkpointInterval: 4,
  patience: 70_590,
  headStart: undefined,
  scalesHeadStart: true,
  statedAssembly: 9_000,
  races: true,
  revertsUnproven: false
}

it.effect.each([
  ["the operator's settings", {}, {}, {}],
  ["the proof system's lower maximum of blocks", {}, { maxLeaves: 23 }, { maxBlocks: 23 }],
  ["the operator's head start", { headStart: "3 seconds" }, {}, { headStart: 3_000 }],
  [
    "no head start if none is set and none scales",
    { scalesHeadStart: false },
    {},
    { headStart: 0, scalesHeadStart: false }
  ],
  ["a fixed head start if the final proof is no work", {}, { updateWork: false }, { scalesHeadStart: false }]
])("the policy has %s", ([, settings, limits, changes]) =>
  Effect.gen(function*() {
    const provide = provideStandIn({ proofs: { ...proofs, ...limits } })
    expect(yield* provide(policyOf({ ...options, ...settings }))).toEqual({ ...usual, ...changes })
  }))
