// @module-tag realtime
import { assert, describe, it } from "@effect/vitest"
import { Effect, Metric } from "effect"
import { TestClock } from "effect/testing"
import { metricsOf } from "../../../src/prover/api/Metrics.ts"
import { countMessage, countTransaction, measureProof } from "../../../src/platform/telemetry/Measures.ts"
import { hasPromtool, promtool } from "../../support/prometheus.ts"
import { startingState, state } from "./states.ts"

/** The values of a page by series. */
const seriesOf = (page: string) =>
  Object.fromEntries(
    page.split("\n").filter((line) => /^\w/.test(line)).map((line) => line.split(/ (?=\S+$)/) as [string, string])
  )

const fresh = Effect.provideServiceEffect(Metric.MetricRegistry, Effect.sync(() => new Map()))

describe("the metrics of a node", () => {
  it.effect("tell what the state tells: how far and how late proving is, money, peers and conditions", () =>
    Effect.gen(function*() {
      yield* TestClock.setTime(100_000)
      const series = seriesOf(yield* metricsOf(state))
      const expected = {
        prover_head_block: "9",
        prover_proven_block: "7",
        prover_settled_block: "5",
        // Block 8 is from second 80, and block 6 from second 60.
        prover_proven_lag_seconds: "20",
        prover_settled_lag_seconds: "40",
        prover_claimable_wei: "3000000000000000000",
        prover_earned_wei_total: "5000000000000000000",
        "lignum_condition{code=\"AccountLow\",severity=\"warning\"}": "1",
        "lignum_condition{code=\"ClockOff\",severity=\"warning\"}": "0",
        "lignum_role_restarts_total{role=\"settler\"}": "2",
        "lignum_jobs{state=\"waiting\"}": "4",
        "lignum_peers{direction=\"outbound\"}": "1",
        "lignum_settling_phase{phase=\"race\"}": "1"
      }
      assert.deepStrictEqual(Object.fromEntries(Object.keys(expected).map((name) => [name, series[name]])), expected)
    }).pipe(fresh))

  it.effect("leave out what no role has told yet, and count from zero", () =>
    Effect.gen(function*() {
      const series = seriesOf(yield* metricsOf(startingState))
      assert.isUndefined(series["prover_claimable_wei"])
      assert.strictEqual(series["prover_proofs_total{kind=\"block\",outcome=\"failed\"}"], "0")
    }).pipe(fresh))

  it.effect("do not call an unknown phase idle", () =>
    Effect.gen(function*() {
      const settling = { ...state.settling!, phase: "idle", isPhaseUnknown: true } as const
      assert.isUndefined(seriesOf(yield* metricsOf({ ...state, settling }))["lignum_settling_phase{phase=\"idle\"}"])
    }).pipe(fresh))

  it.effect("count proofs by outcome with their time, transactions with their cost, and messages of peers", () =>
    Effect.gen(function*() {
      yield* measureProof("block")(TestClock.adjust("2 seconds"))
      yield* Effect.ignore(measureProof("block")(Effect.andThen(TestClock.adjust("3 seconds"), Effect.fail("broken"))))
      yield* Effect.exit(measureProof("block")(Effect.andThen(TestClock.adjust("5 seconds"), Effect.interrupt)))
      yield* countTransaction("update", "done", 10n ** 18n)
      yield* countTransaction("claim", "done", 1n)
      yield* countMessage("hint", "accept")
      const series = seriesOf(yield* metricsOf(startingState))
      for (const [outcome, seconds] of [["made", "2"], ["failed", "3"], ["stopped", "5"]]) {
        assert.strictEqual(series[`prover_proofs_total{kind="block",outcome="${outcome}"}`], "1")
        assert.strictEqual(series[`prover_proving_seconds_total{kind="block",outcome="${outcome}"}`], seconds)
      }
      assert.strictEqual(series["prover_gas_cost_wei_total"], "1000000000000000001")
      assert.strictEqual(series["lignum_transactions_total{kind=\"update\",outcome=\"done\"}"], "1")
      assert.strictEqual(series["lignum_gossip_messages_total{kind=\"hint\",verdict=\"accept\"}"], "1")
    }).pipe(fresh))

  it.effect.skipIf(!hasPromtool)("are as Prometheus wants them", () =>
    Effect.gen(function*() {
      yield* measureProof("block")(Effect.void)
      yield* countTransaction("update", "done", 1n)
      assert.strictEqual(promtool(["check", "metrics"], yield* metricsOf(state)), "")
    }).pipe(fresh))
})
