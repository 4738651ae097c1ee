/**
 * Finds the refunds of the `StateUpdate` contract that an upgrade proposes.
 */
import { Effect, Option, Schema, Struct } from "effect"
import { RefundGas } from "../../domain/contracts/MarketRules.ts"
import type { Vintage } from "../../domain/fees/ForkGas.ts"
import { explainRefund } from "../../domain/fees/RefundSizing.ts"
import { readConfigurationFile, writeJson } from "../../platform/config/ConfigurationFile.ts"
import type { Deployable } from "../deploy/Deployable.ts"
import { refundsOf, withRules } from "../deploy/RollupRefunds.ts"
import { explainOrigin } from "../refund/Refunds.ts"
import type { FileStep } from "./RollupFiles.ts"

/** Whether two refunds differ by at most 500 gas in each part. A call's gas varies by a few units with L1's time. */
const isAlike = (a: RefundGas, b: RefundGas): boolean => {
  return a.stepHeaders === b.stepHeaders && Struct.keys(a).every((part) => Math.abs(a[part] - b[part]) <= 500)
}

/**
 * Measures a successor's refunds over the rollup's own vault. An earlier run's figures stay if they still hold, so no
 * contract is made twice.
 */
export const withSuccessorRefunds = Effect.fnUntraced(function*(
  rollup: Deployable,
  vintage: Vintage
): FileStep<Deployable> {
  if (rollup.file.market === undefined) return rollup
  const path = rollup.at("successor-refunds.json")
  const earlier = Option.getOrUndefined(yield* Effect.option(readConfigurationFile(Schema.Array(RefundGas), path)))
  const refunds: Array<RefundGas> = []
  for (const [index, refund] of (yield* refundsOf(withRules(rollup, vintage))).entries()) {
    const { figures, origin, warning } = refund
    const before = earlier?.[index]
    const kept = origin === "measured on L1" && before !== undefined && isAlike(before, figures) ? before : figures
    refunds.push(kept)
    if (warning !== undefined) yield* Effect.logWarning(warning)
    yield* Effect.logInfo(
      `the refund for ${rollup.systems[index]!.id}, ${explainOrigin(refund)}, is ${explainRefund(kept)}`
    )
  }
  yield* writeJson(path, refunds)
  return withRules(rollup, { refunds })
})
