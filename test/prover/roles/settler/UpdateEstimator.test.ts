/** The earnings, the gas and the size with which an update is priced (ST-1, ST-12, RW-11). */
import { describe, expect, it } from "@effect/vitest"
import { Effect, Result } from "effect"
import { CallRefused, outOfGas } from "../../../../src/chains/l1/L1.ts"
import { NewPayees } from "../../../../src/prover/roles/settler/NewPayees.ts"
import { UpdateEstimator } from "../../../../src/prover/roles/settler/UpdateEstimator.ts"
import { market, me, parameters, policy, provideStandIn, rival, submit } from "./standIn.ts"

const choose = (estimator, step, services) => provideStandIn(services)(estimator.choose(step))

const record = (estimator, { plan }, dryRun, { bytes = 900, mergers = [] } = {}) =>
  estimator.simulateAndRecord({ plan, update: { mergers }, parts: { proof: { system: "groth16" } } }).pipe(
    provideStandIn({ l1: { dryRun: () => dryRun, sizeOf: () => bytes } })
  )

// Each block earns the submitter a share of 100 wei, and a refund of 770 wei.
describe("an update's worth", () => {
  const led = { ...policy, parameters: { ...parameters, market: { ...market, leadTime: 60 } } }

  // A booking takes 65,000 gas, so each earlier block of a run of eight was refunded 56,875 wei for it.
  it.effect.each([
    ["the last two blocks of the own run", 6, 8, 8, 1_740n + 341_250n],
    ["the last seven blocks of the own run", 1, 8, 8, 6_090n + 56_875n],
    ["the whole own run", 0, 8, 8, 6_960n],
    ["two blocks before the end of the own run", 5, 7, 8, 1_740n],
    ["the last two blocks of another prover's run", 6, 8, undefined, 1_740n]
  ])(
    "includes the prepaid booking only at the end of the own run: %s",
    ([, from, to, ownRunEnd, worth]) =>
      Effect.gen(function*() {
        const { price } = yield* choose(new UpdateEstimator(led), submit(from, to, { ownRunEnd }))
        expect(price.weight.worth).toBe(worth)
      })
  )

  it.effect("has no prepaid booking if the budget cuts the update before the run's end", () =>
    Effect.gen(function*() {
      // Two blocks take at least 180,800 gas.
      const bidFor = ({ gas }) => gas > 180_800n ? Result.fail({ _tag: "BudgetSpent" }) : Result.succeed({})
      const { plan, price } = yield* choose(new UpdateEstimator(led), submit(4, 8, { ownRunEnd: 8 }), { bidFor })
      expect([plan.end.number, price.weight.worth]).toEqual([6, 1_740n])
    }))

  // The merge share of three blocks is 450 wei.
  it.effect.each([
    ["both merges, before the update is built", undefined, 450n],
    ["the built update's one own merge", [rival, me], 225n]
  ])("includes %s", ([, mergers, share]) =>
    Effect.gen(function*() {
      const estimator = new UpdateEstimator(policy)
      if (mergers) yield* record(estimator, submit(0, 3), Effect.succeed(400_000n), { mergers })
      const { price } = yield* choose(estimator, submit(0, 3), { proofs: { mergeWork: true } })
      expect(price.weight.worth).toBe(2_610n + share)
    }))
})

describe("an update's gas", () => {
  it.effect.each([["without", false, 188_700n], ["with", true, 192_900n]])(
    "is the contracts' minimum before any estimate, %s merges",
    ([, mergeWork, gas]) =>
      Effect.gen(function*() {
        const { price } = yield* choose(new UpdateEstimator(policy), submit(0, 3), { proofs: { mergeWork } })
        expect(price.weight.gas).toBe(gas)
      })
  )

  it.effect.each([
    ["L1's newest estimate for the same blocks", 0, 4, { gas: 800_000n, bytes: 1_234 }],
    ["57,000 more for a further block with Groth16", 0, 5, { gas: 857_000n, bytes: 0 }],
    ["an eighth less from another tip", 4, 8, { gas: 700_000n, bytes: 0 }],
    ["an eighth less than 743,000 for the last three of these blocks", 1, 4, { gas: 650_125n, bytes: 0 }]
  ])("is %s", ([, from, to, weight]) =>
    Effect.gen(function*() {
      const estimator = new UpdateEstimator(policy)
      yield* record(estimator, submit(0, 4), Effect.succeed(900_000n))
      yield* record(estimator, submit(0, 4), Effect.succeed(800_000n), { bytes: 1_234 })
      expect((yield* choose(estimator, submit(from, to))).price.weight).toMatchObject(weight)
    }))

  it.effect("is forgotten when L1 refuses the update", () =>
    Effect.gen(function*() {
      const estimator = new UpdateEstimator(policy)
      const step = submit(0, 4)
      const refusal = new CallRefused({ error: "ST1_NotTheTip" })
      yield* record(estimator, step, Effect.succeed(800_000n))
      expect(yield* Effect.flip(record(estimator, step, Effect.fail(refusal)))).toBe(refusal)
      expect(estimator.isBuilt(step.plan)).toBe(false)
    }))
})

describe("an update's size", () => {
  it.effect.each([
    ["stays at the gas cap", 4, Effect.succeed(16_777_216n), 900, 4],
    ["is halved above the gas cap", 4, Effect.succeed(16_777_217n), 900, 2],
    ["stays above the gas cap if it is one block", 1, Effect.succeed(16_777_217n), 900, 1],
    ["stays at the maximum of bytes", 4, Effect.succeed(800_000n), 130_872, 4],
    ["is halved above the maximum of bytes", 4, Effect.succeed(800_000n), 130_873, 2],
    ["is halved if the estimate runs out of gas", 4, Effect.fail(new CallRefused({ error: outOfGas })), 900, 2]
  ])("%s", ([, blocks, dryRun, bytes, end]) =>
    Effect.gen(function*() {
      const estimator = new UpdateEstimator(policy)
      expect(yield* record(estimator, submit(0, blocks), dryRun, { bytes })).toBe(end === blocks)
      expect((yield* choose(estimator, submit(0, blocks))).plan.end.number).toBe(end)
    }))

  it.effect.each([[[2], 6], [[3, 2], 3], [[7, 2], 6]])(
    "is the largest built one once two parts of the plan have final proofs: %j",
    ([built, end]) =>
      Effect.gen(function*() {
        const estimator = new UpdateEstimator(policy)
        for (const to of built) yield* record(estimator, submit(0, to), Effect.succeed(800_000n))
        expect((yield* choose(estimator, submit(0, 6))).plan.end.number).toBe(end)
      })
  )
})

describe("new payees", () => {
  const l1With = (updates, credit) => ({
    reputationOf: (payee) => Effect.succeed({ updates: payee === rival ? updates : 5n }),
    creditOf: (payee) => Effect.succeed(payee === rival ? credit : 0n)
  })
  const overLossLimit = { _tag: "GasTooDear", bound: { _tag: "Earnings", maxLoss: 1n } }

  // A new payee's storage takes 97,200 gas.
  it.effect.each([
    ["a new prover, at the limit of loss", overLossLimit, 0n, 0n, 680_400n],
    ["a prover with an earlier update", overLossLimit, 1n, 0n, 0n],
    ["a prover with a credit", overLossLimit, 0n, 1n, 0n],
    ["a new prover, at the stop-loss", { _tag: "GasTooDear", bound: { _tag: "StopLoss" } }, 0n, 0n, 0n]
  ])(
    "add their storage to the allowed loss only if they need it: %s",
    ([, hold, updates, credit, firstPay]) =>
      Effect.gen(function*() {
        const services = { l1: l1With(updates, credit), bidFor: () => Result.fail(hold) }
        const { price } = yield* choose(new UpdateEstimator(policy), submit(0, 2), services)
        expect(price.weight.firstPay).toBe(firstPay)
      })
  )

  it.effect("count only at the tip at which L1 was asked", () =>
    Effect.gen(function*() {
      const payees = new NewPayees()
      yield* provideStandIn({ l1: l1With(0n, 0n) })(payees.ask("tip", [rival]))
      expect([payees.has("tip", rival), payees.has("next tip", rival)]).toEqual([true, false])
      yield* provideStandIn({ l1: l1With(1n, 0n) })(payees.ask("next tip", [rival]))
      expect(payees.has("next tip", rival)).toBe(false)
    }))
})
