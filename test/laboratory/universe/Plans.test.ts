/** Plans, their shrinking, and the checks of alarms. No node runs here. */
import { assert, describe, test } from "@effect/vitest"
import { Schema } from "effect"
import { Alarm } from "../../../src/domain/Alarm.ts"
import { alarmWithoutCause, silentStall, silentWait } from "./AlarmChecks.ts"
import { clusterPlanOf } from "./cluster/Plan.ts"
import { Fault, ledgerFaults, Plan, proverFaults, providerFaults } from "./Plan.ts"
import { planOf } from "./RandomPlan.ts"
import { rollupPlanOf } from "./rollup/RandomPlan.ts"
import { plansOf } from "./scenarios/ScenarioPlans.ts"
import { scenarioNames } from "./scenarios/Scenarios.ts"
import { shrink } from "./Shrink.ts"
import { isCalm } from "./Truth.ts"
import { defaultRollupOf } from "./World.ts"

const prover = { providers: 2, workers: 1, flags: false }
const planWith = (...faults) => ({ ...planOf(1), provers: [prover, prover, prover], faults })

describe("plans", () => {
  test("those of 200 seeds are valid, and have every kind of fault", () => {
    const plans = Array.from({ length: 200 }, (_, seed) => Schema.decodeUnknownSync(Plan)(planOf(seed)))
    const faults = plans.flatMap(({ faults }) => faults)
    assert.hasAllKeys(new Set(faults.map(({ _tag }) => _tag)), Object.keys(Fault.cases))
    assert.hasAllKeys(new Set(faults.flatMap((fault) => fault.how ?? [])), [
      ...providerFaults,
      ...proverFaults,
      ...ledgerFaults
    ])
  })

  test("most seeds of each side play the default rollup, with its leads and its leader's proof time", () => {
    for (const make of [planOf, clusterPlanOf, rollupPlanOf]) {
      const plans = Array.from({ length: 90 }, (_, at) => make(700_000 + at))
      assert.closeTo(plans.filter(({ isDefault }) => isDefault).length, 60, 10)
    }
    const { parameters, leaderProofTime } = defaultRollupOf(planOf(700_001)).rollup
    assert.isAbove(parameters.market.leadTime, 0)
    assert.isDefined(leaderProofTime)
  })

  test("any 100 seeds in a row have a valid plan for every scenario, runs without faults, and runs with a fund", () => {
    const plans = Array.from({ length: 100 }, (_, at) => plansOf(77 + at)).flat().map((plan) =>
      Schema.decodeUnknownSync(Plan)(plan)
    )
    assert.hasAllKeys(new Set(plans.flatMap(({ scenario }) => scenario ?? [])), [...scenarioNames])
    const random = plans.filter(({ scenario }) => scenario === undefined)
    assert.isAtLeast(random.filter(isCalm).length, 14)
    assert.isAtLeast(random.filter(({ market }) => market !== undefined).length, 9)
  })

  test("some have buyers, several workers, merges, unequal provers and a backlog together, and some a tight budget", () => {
    const backlogs = Array.from({ length: 200 }, (_, seed) => planOf(seed)).filter(({ backlog, proofs }) =>
      backlog && proofs !== "joined"
    )
    const fleets = backlogs.map(({ provers }) => provers).filter((all) =>
      all.some(({ buys, workers }) => buys && workers > 2)
    )
    assert.isTrue(fleets.some((all) => all.some(({ slowness }) => slowness > 1)))
    assert.isTrue(fleets.some(([{ budget }]) => budget !== undefined))
  })

  test("one that names an unknown prover is refused", () => {
    assert.throws(
      () => Schema.decodeUnknownSync(Plan)(planWith({ _tag: "Kill", at: 1, lasts: 1, provers: [3] })),
      /list of provers/
    )
  })

  test("a failure shrinks to the faults and the provers that it needs", async () => {
    const noise = Array.from({ length: 30 }, (_, at) => ({ _tag: "MempoolLost", at }))
    const outage = { _tag: "LedgerOutage", at: 5, lasts: 9 }
    const kill = { _tag: "Kill", at: 20, lasts: 9, provers: [1] }
    const plan = planWith(...noise.slice(0, 6), outage, ...noise.slice(6, 21), kill, ...noise.slice(21))
    const needs = ["LedgerOutage", "Kill"]
    const { faults, provers } = await shrink(
      plan,
      async ({ faults }) => needs.every((tag) => faults.some(({ _tag }) => _tag === tag))
    )
    assert.deepStrictEqual(faults, [outage, { ...kill, provers: [0] }])
    assert.lengthOf(provers, 1)
  })
})

describe("alarms", () => {
  const alarms = [new Alarm({ cause: { _tag: "LedgerUnavailable", reason: "it is away" }, since: 0 })]
  const outage = { _tag: "LedgerOutage", at: 100, lasts: 200 }
  const calm = {
    plan: planWith(),
    prover: 0,
    runsSince: 0,
    hasProven: true,
    alarms: [],
    alarmedUntil: -Infinity,
    stallsSince: Infinity,
    stalledUntil: -Infinity
  }

  test("an alarm needs a fault, and must not outlive it", () => {
    assert.isString(alarmWithoutCause({ ...calm, alarms, now: 200 }))
    assert.isUndefined(alarmWithoutCause({ ...calm, plan: planWith(outage), alarms, now: 200 }))
    assert.isString(alarmWithoutCause({ ...calm, plan: planWith(outage), alarms, now: 900 }))
  })

  test("a late checkpoint needs an alarm, even while the tip moves", () => {
    const late = { ...calm, lateSince: 1_000, now: 1_200 }
    assert.isString(silentWait(late))
    assert.isUndefined(silentWait({ ...late, alarms }))
  })

  test("a long stall needs an alarm of each node that has seen all of it", () => {
    const stall = { ...calm, stallsSince: 100, now: 1_400 }
    assert.isString(silentStall(stall))
    assert.isUndefined(silentStall({ ...stall, alarms }))
    assert.isUndefined(silentStall({ ...stall, runsSince: 1_000 }))
  })
})
