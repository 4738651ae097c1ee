/**
 * Keeps the allowance for losses in the store. A loss is stored before its proof begins, so neither a restart nor a
 * move to another host refills the allowance, or draws a block's loss again.
 */
import { Effect, Option, Schema } from "effect"
import type { LedgerPlan } from "../../../domain/planning/LedgerPlan.ts"
import type { LedgerPlanner } from "../../../domain/planning/LedgerPlanner.ts"
import {
  allowanceAt,
  draw,
  Drawn,
  type LossAllowance,
  nothingDrawn
} from "../../../domain/planning/pay/LossAllowance.ts"
import { Charge } from "../../../domain/planning/pay/Losses.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"
import { inJson } from "../../store/Rows.ts"
import { Store } from "../../store/Store.ts"

const name = "loss allowance"
const Note = inJson(Schema.Struct({ ...Drawn.fields, charges: Schema.optionalKey(Schema.Array(Charge)) }))
const decode = Option.flatMap(Schema.decodeUnknownOption(Note))
const encode = Schema.encodeSync(Note)

export interface StoredAllowance {
  /** The charges that the store had when it was opened. */
  readonly charges: ReadonlyArray<Charge>
  readonly read: (daily: bigint) => LossAllowance
  /** Stores a plan's loss. It also raises or ends the alarm, so call it even without a loss. */
  readonly draw: (
    daily: bigint,
    plan: Pick<LedgerPlan, "loss" | "refusedLoss">,
    planner: Pick<LedgerPlanner, "charges">
  ) => Effect.Effect<void>
}

/**
 * Loads from the store how much of the daily loss allowance is used, and returns functions to read it and draw on it.
 */
export const openAllowance = Effect.fnUntraced(function*(
  now: () => number
): Effect.fn.Return<StoredAllowance, never, Alarms | Store> {
  const alarms = yield* Alarms
  const store = yield* Store
  const { amount, at, charges = [] }: typeof Note.Type = Option.getOrElse(
    decode(yield* store.note(name)),
    () => nothingDrawn
  )
  // The clock of the last process may have been ahead.
  let drawn = { amount, at: Math.min(at, now()) }
  const read = (daily: bigint): LossAllowance => allowanceAt(drawn, daily, now())
  return {
    charges,
    read,
    draw: Effect.fnUntraced(function*(daily, { loss, refusedLoss: needed }, planner) {
      if (loss > 0n) {
        drawn = draw(drawn, daily, now(), loss)
        yield* store.putNote(name, encode({ ...drawn, charges: planner.charges }))
      }
      const { left } = read(daily)
      const low = { _tag: "LossAllowanceLow", left, daily, ...needed !== undefined && { needed } } as const
      yield* alarms.observe(name, 2n * left < daily || needed !== undefined ? low : undefined)
    })
  }
})
