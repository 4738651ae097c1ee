/**
 * Caps the rates of a gas schedule, so that users cannot spend the rollup's money at a discount.
 *
 * A call of a precompile that fails burns all its gas, and is no work to prove. At KZG's measured rate of 33, the
 * rollup would pay provers for 34 times the gas that the sender has bought. Other counters, such as the receipts of L1,
 * keep their rates: they count real work.
 */
import { Record } from "effect"
import type { GasSchedule } from "../../domain/source/Surcharge.ts"
import { precompiles } from "./CallCounter.ts"

export const rateCap = 3

/** Whether a counter measures calls of precompiles, so that `rateCap` applies to it. */
export const countsCalls = (counter: string): boolean => counter === "BULK_CALLS" || Object.hasOwn(precompiles, counter)

/** Returns the schedule with each rate for precompile calls limited to `rateCap`. */
export const cappedRates = (measured: GasSchedule): GasSchedule => {
  return Record.map(measured, (rate, counter) => countsCalls(counter) ? Math.min(rate, rateCap) : rate)
}

/** Returns a warning if a rate of precompile calls exceeds the cap, else nothing. */
export const rateWarnings = (schedule: GasSchedule | undefined): ReadonlyArray<string> => {
  const highest = Math.max(...Object.values(Record.filter(schedule ?? {}, (_, counter) => countsCalls(counter))))
  if (highest <= rateCap) return []
  return [
    `the gas schedule has rates up to ${highest}. With failing precompile calls, any user can make the rollup pay for ` +
    `${highest + 1} times their gas. \`lignum terms change --schedule capped\` limits the rates to ${rateCap}`
  ]
}
