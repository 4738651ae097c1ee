/**
 * Reads the state of the gas account for `claimWorth`. The outbox's loop may run on another host, so its findings come
 * through the alarms, which all hosts share.
 */
import { Effect, Stream } from "effect"
import { L1 } from "../../../chains/l1/L1.ts"
import type { Rollup } from "../../../chains/l1/RollupView.ts"
import type { Condition } from "../../../domain/Condition.ts"
import type { GasAccount } from "../../../domain/settling/Claiming.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"

/** Returns how many updates the gas account can still pay for according to an alarm, or Infinity for other alarms. */
const updatesBy = (cause: Condition): number =>
  cause._tag === "AccountEmpty" ? 0 : cause._tag === "AccountLow" ? cause.updates : Infinity

export interface GasAccountReader {
  /** Emits whenever the account's alarms change. Run it once. */
  readonly changes: Stream.Stream<unknown>
  readonly isLow: () => boolean
  /**
   * Reads the account's balance. Undefined if the account needs no ether, if a claim would pay another one, or if L1
   * does not answer.
   */
  readonly read: (rollup: Rollup) => Effect.Effect<GasAccount | undefined>
}

/** Creates a cached reader of the gas account's balance, which learns from the alarms whether the account is low. */
export const makeGasAccountReader: Effect.Effect<GasAccountReader, never, Alarms | L1> = Effect.gen(function*() {
  const alarms = yield* Alarms
  const l1 = yield* L1
  let updatesLeft = Infinity
  let last: { readonly asOf: string; readonly account: GasAccount | undefined } | undefined

  /**
   * Returns the cache key of a reading. It changes with the credit, or with each block while the account is low, to
   * save requests.
   */
  const asOf = ({ block, own }: Rollup): string =>
    updatesLeft < Infinity ? block.hash : `${own.credited} ${own.claimed}`

  const ask = Effect.fnUntraced(function*({ own }: Rollup) {
    const balance = yield* l1.balance
    const needsEther = updatesLeft < Infinity || balance < own.credited - own.claimed
    return needsEther && (yield* l1.payee) === l1.sender ? { balance, updatesLeft } : undefined
  })

  return {
    changes: alarms.changes.pipe(
      Stream.map((all) => Math.min(...all.map(({ cause }) => updatesBy(cause)))),
      Stream.changes,
      Stream.tap((updates) =>
        Effect.sync(() => {
          updatesLeft = updates
          last = undefined
        })
      )
    ),
    isLow: () => updatesLeft < Infinity,
    read: Effect.fnUntraced(function*(rollup) {
      if (last?.asOf !== asOf(rollup)) last = { asOf: asOf(rollup), account: yield* ask(rollup) }
      return last.account
    }, Effect.orElseSucceed(() => undefined))
  }
})
