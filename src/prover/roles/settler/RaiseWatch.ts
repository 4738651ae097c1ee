/**
 * Tells the settler whether this node waits for a higher price (FM-7). The fee controller knows the state of its flag.
 */
import { Effect, Stream } from "effect"
import type { Rollup } from "../../../chains/l1/RollupView.ts"
import { rulesOf } from "../../../domain/contracts/MarketRules.ts"
import type { ProtocolParameters } from "../../../domain/contracts/ProtocolParameters.ts"
import { epochOf, multiplierIn, quietSignal } from "../../../domain/fees/FeeSignal.ts"
import { type Flagging, wantsRaise } from "../../../domain/fees/FlagPolicy.ts"
import { RoleFibers } from "../../../platform/process/RoleFibers.ts"
import { FeeController } from "../fees/FeeController.ts"

/** Gives the multiplier that this node wants raised, if it does. */
export type RaiseWatch = (seen: Rollup) => bigint | undefined

export const makeRaiseWatch = Effect.fnUntraced(function*(
  parameters: ProtocolParameters,
  holdsUpdates: boolean
): Effect.fn.Return<RaiseWatch, never, FeeController | RoleFibers> {
  if (!holdsUpdates || rulesOf(parameters).signalIdle === 0) return () => undefined
  let flagging: Flagging | undefined
  const prices = (yield* FeeController).changes()
  yield* (yield* RoleFibers).fork(Stream.runForEach(prices, (view) =>
    Effect.sync(() => {
      flagging = view.flagging ?? undefined
    })))
  return ({ block, provers, raise }) => {
    const signal = raise === null ? quietSignal : { ...quietSignal, ...raise, raised: true }
    const multiplier = multiplierIn(parameters, signal, epochOf(parameters, block.timestamp))
    return wantsRaise(flagging, { multiplier, provers: provers.length }, parameters) ? multiplier : undefined
  }
})
