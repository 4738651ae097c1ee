/**
 * Raises an alarm when something has held back the node's transactions for too long.
 */
import { Clock, Effect } from "effect"
import type { ConditionCode } from "../../../domain/Condition.ts"
import { alarmingHolds, type Hold } from "../../../domain/outbox/Activity.ts"
import { isLossLimit } from "../../../domain/outbox/GasPolicy.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"

type AlarmingHold = Extract<Hold, { readonly _tag: keyof typeof alarmingHolds }>

const minute = 60_000
/** How long each hold may last before it becomes an alarm. L1 usually includes the operator's own transfers within minutes. */
const alarmAfter: Readonly<Record<AlarmingHold["_tag"], number>> = {
  BudgetSpent: 0,
  AccountEmpty: 0,
  RepeatedReverts: 0,
  StoredTransactionUnreadable: 0,
  TransactionTooLarge: 0,
  NonceUnexplained: minute,
  SignatureMissing: minute,
  ForeignTransaction: 10 * minute,
  GasTooDear: 20 * minute,
  TransactionRefused: 10 * minute
}
/** A hold that has not been reported for this long is over, because roles repeat their offers. */
const forgottenAfter = 2 * minute

/** A transaction that is not worth its gas may wait for ever. One that only the operator's limit holds back may not. */
const isAlarming = (hold: Hold): hold is AlarmingHold =>
  hold._tag === "GasTooDear" ?
    hold.bound._tag === "StopLoss" || hold.bound._tag === "Tip" || isLossLimit(hold.bound)
    // Only a large update keeps the node from settling.
    : hold._tag in alarmingHolds && (hold._tag !== "TransactionTooLarge" || hold.kind === "update")

export const makeHoldAlarms = Effect.gen(function*() {
  const alarms = yield* Alarms
  const met = new Map<string, { readonly code: ConditionCode; readonly subject: string; readonly since: number; readonly last: number }>()

  return {
    /** Reports that a transaction is being held back. */
    met: Effect.fnUntraced(function*(hold: Hold) {
      if (!isAlarming(hold)) return
      const now = yield* Clock.currentTimeMillis
      const subject = hold._tag === "RepeatedReverts" ? hold.kind : ""
      const key = `${hold._tag} ${subject}`
      const since = met.get(key)?.since ?? now
      met.set(key, { code: hold._tag, subject, since, last: now })
      if (now - since >= alarmAfter[hold._tag]) yield* alarms.raise(hold)
    }),
    /** Reports that the account could pay for a transaction. */
    afforded: alarms.end("AccountEmpty"),
    /** Ends the alarms of holds that are over. */
    tidy: Effect.gen(function*() {
      const now = yield* Clock.currentTimeMillis
      for (const [key, { code, last, subject }] of met) {
        if (now - last < forgottenAfter) continue
        met.delete(key)
        yield* alarms.end(code, subject)
      }
    })
  }
})
