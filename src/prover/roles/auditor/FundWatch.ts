/**
 * Warns while the settlement fund cannot pay for a full update (RW-11).
 */
import { Effect, Option, Stream } from "effect"
import { L1 } from "../../../chains/l1/L1.ts"
import { type Rollup, RollupView } from "../../../chains/l1/RollupView.ts"
import { fetchActiveParameters } from "../../../chains/l1/upgrades/ActiveParameters.ts"
import { rulesOf } from "../../../domain/contracts/MarketRules.ts"
import type { ProtocolParameters } from "../../../domain/contracts/ProtocolParameters.ts"
import { fullUpdateCost } from "../../../domain/fees/MarketSizing.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"

/**
 * Follows L1, and raises `SettlementFundLow` while the fund cannot pay for a full update at the current base fee. The
 * alarm is off while `ProofsNotTaken` is active.
 */
export const watchFund = Effect.fnUntraced(function*(
  configured: ProtocolParameters
): Effect.fn.Return<void, never, Alarms | L1 | RollupView> {
  const alarms = yield* Alarms
  const l1 = yield* L1
  const { changes, expectDeposit } = yield* RollupView

  const areProofsRefused = Stream.runHead(alarms.changes).pipe(
    Effect.map(Option.exists((active) => active.some(({ cause }) => cause._tag === "ProofsNotTaken")))
  )

  const checkFund = Effect.fnUntraced(function*(seen: Rollup) {
    const holds = seen.books.settlementFund ?? 0n
    const rules = rulesOf(yield* fetchActiveParameters(l1, seen, configured))
    // Providers count requests, and a fund that suffices at any base fee needs none.
    if (holds >= fullUpdateCost(rules, rules.refundMaxBaseFee)) return yield* alarms.observe("the fund", undefined)
    // A wind-down empties the fund, and no deposit would bring an update.
    if (yield* areProofsRefused) return yield* alarms.observe("the fund", undefined)
    const needed = fullUpdateCost(rules, (yield* l1.gasMarket).baseFee)
    if (holds < needed) expectDeposit?.()
    yield* alarms.observe("the fund", holds < needed ? { _tag: "SettlementFundLow", holds, needed } : undefined)
  })

  // If L1 does not answer, the alarm stays as it is. That has an alarm of its own.
  const newest = Stream.buffer(changes, { capacity: 1, strategy: "sliding" })
  yield* Stream.runForEach(newest, (seen) => Effect.ignore(checkFund(seen)))
})
