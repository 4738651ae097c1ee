import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Duration, Effect, Result } from "effect"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { closeBatch } from "../../../src/domain/source/Batch.ts"
import { mismatchOf, rulesAt, standingChanges } from "../../../src/domain/source/Terms.ts"
import { scheduleWarnings } from "../../../src/rollup/deploy/SourceTerms.ts"
import { KnownTerms } from "../../../src/rollup/terms/KnownTerms.ts"
import { nextChange, warningsOf } from "../../../src/rollup/terms/NextChange.ts"
import { blockAt, genesis, rules } from "../validator/model.ts"

const change = (fromBatch, values) => ({
  fromBatch,
  floor: 1_000n,
  blockGas: 100,
  blockTime: rules.blockTime,
  ...values
})
const capped = [change(41, { ceiling: 2_000n })]
const having = (...lists) => lists.map((changes) => ({ changes }))

const survey = {
  path: "terms.json",
  join: { rollup: { ...rules, parameters: { ...defaultParameters, market: { minPot: 12_500n } } }, settling: rules },
  changes: capped,
  validators: having(capped, capped, capped, []),
  newest: 50,
  recent: { batchTime: 5_000 }
}

it.each([
  [
    "an hour at the real pace, and moves the ceiling with the floor",
    { floor: 7n },
    {},
    change(771, { floor: 7n, ceiling: 14n })
  ],
  [
    "the batch after a checkpoint",
    { ceiling: 3_000n, notice: Duration.seconds(1) },
    {},
    change(53, { ceiling: 3_000n })
  ],
  [
    "a past batch with --replace",
    { ceiling: 3_000n, fromBatch: 41, replace: true },
    {},
    change(41, { ceiling: 3_000n })
  ],
  [
    "a ceiling for terms that had none",
    { blockGas: 50 },
    { changes: [], validators: having([]) },
    change(771, { blockGas: 50, ceiling: 4_000n })
  ]
])("takes %s", (_, request, facts, expected) => {
  expect(Result.merge(nextChange({ ...survey, ...facts }, request))).toEqual(expected)
})

it.each([
  ["already have batch 50", { floor: 7n, fromBatch: 50 }, {}],
  ["--replace needs", { floor: 7n, replace: true }, {}],
  ["both say when", { floor: 7n, fromBatch: 60, notice: Duration.zero }, {}],
  ["shorter --block-time", { blockTime: Duration.days(3_650) }, {}],
  ["below the floor", { floor: 3_000n, ceiling: 2_000n }, {}],
  ["already have these terms", { floor: 1_000n }, {}],
  ["no validator tells", { floor: 7n }, { newest: undefined }],
  ["terms.json lacks", { floor: 7n }, { changes: [] }]
])("refuses with: %s", (reason, request, facts) => {
  expect(nextChange({ ...survey, ...facts }, request).failure).toContain(reason)
})

it.each([
  [[], change(60, { floor: 10_000n })],
  [["check the unit"], change(60, { floor: 10n ** 9n })],
  [["minPot"], change(60, { floor: 100n })],
  [["lignum simulate"], change(60, { blockGas: 200 })],
  [["already made batches 41 to 50", "replaces the change"], change(41)]
])("warns of %j", (words, next) => {
  expect([...warningsOf(survey, next)]).toEqual(words.map((word) => expect.stringContaining(word)))
})

it("a ceiling limits the provers' multiplier until a change lifts it", () => {
  const priceOf = (batch) =>
    closeBatch(rulesAt(rules, [...capped, change(45)], batch), genesis, { last: blockAt(1), gas: 7n }, 8_000_000n)
      .header.proverPrice
  expect([40, 41, 44, 45].map(priceOf)).toEqual([8_000n, 2_000n, 2_000n, 8_000n])
})

it("tells which side lacks a change, and ignores one that was taken back", () => {
  expect(mismatchOf(rules, capped, [])).toMatchObject({ batch: 41, lacks: true })
  expect(mismatchOf(rules, capped, [change(9, { floor: 1n })])).toMatchObject({ batch: 9, lacks: true })
  expect(mismatchOf(rules, [], capped)).toMatchObject({ batch: 41, lacks: false })
  expect(mismatchOf(rules, [...capped, change(41)], [])).toBeUndefined()
})

it.effect("alarms expect the next checkpoint by the longer of two batch times", () =>
  Effect.gen(function*() {
    const terms = yield* KnownTerms.follow(
      rules,
      Effect.succeed([change(4, { blockTime: Duration.hours(1) }), change(8)])
    )
    expect([0, 2, 6, 8].map((head) => Duration.toSeconds(terms.after(head).blockTime))).toEqual([10, 3_600, 3_600, 10])
  }))

it.effect("a change that was taken back does not stand, and its schedule blocks no upgrade", () =>
  Effect.gen(function*() {
    const changes = [change(100), change(900, { schedule: { KZG: 3 } }), change(200), change(200, { floor: 2n })]
    expect(standingChanges(changes)).toEqual([changes[0], changes[3]])
    const unscheduled = { at: () => import.meta.dirname, file: { source: {}, proofSystems: [{ keys: "keys" }] } }
    expect(yield* scheduleWarnings(unscheduled, changes.slice(0, 2), 150)).toHaveLength(1)
    expect(yield* scheduleWarnings(unscheduled, changes, 150)).toEqual([])
  }).pipe(Effect.provide(NodeServices.layer)))
