/**
 * The plan that a new rollup's values would give, from which its further defaults follow. Pure.
 */
import { Result } from "effect"
import { builtInSystems } from "../../domain/BuiltInSystems.ts"
import type { Plan } from "../forecast/Forecast.ts"
import type { Facts } from "./Circumstances.ts"
import { completeTerms } from "./CompleteTerms.ts"
import { plannedTraffic } from "./DerivedSizes.ts"
import { tooLargeForContracts } from "./MarketChecks.ts"
import { withExpectedRules } from "./MarketTerms.ts"
import { refuse, type Resolved, type RollupValues } from "./RollupValues.ts"
import { workloadOf } from "./Workload.ts"

/** Returns the plan for values that have all sizes. It assumes Groth16 if the proving-key folder cannot be read. */
export const planNewRollup = (values: RollupValues, facts: Facts): Resolved<Plan> =>
  Result.gen(function*() {
    const file = yield* completeTerms(values)
    const system = Result.getOrElse(facts.system, () => builtInSystems.groth16)
    const terms = yield* Result.orElse(
      Result.try(() => withExpectedRules(file, system)),
      () => refuse(tooLargeForContracts)
    )
    const traffic = file.source && Result.getOrUndefined(plannedTraffic(values, facts))
    return {
      terms,
      account: {},
      hasSource: file.source !== undefined,
      workload: traffic && workloadOf(terms, traffic, system, facts.speed),
      gasPrice: { baseFee: 0n, priorityFee: 0n },
      mindsGas: false
    }
  })
