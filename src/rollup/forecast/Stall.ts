/**
 * Warns if one costly batch can stall settlement until turns begin (ST-6).
 */
import { Duration } from "effect"
import { deriveSizes, forecast, provingTime, type Workload } from "../../domain/source/Sizing.ts"
import { assumedCostliestGas, worstCase } from "../../domain/source/WorstCase.ts"
import { spanText } from "../../domain/SpanText.ts"
import { sizesOf } from "../config/Workload.ts"
import type { Plan } from "./Forecast.ts"

/** Yields the values below `start` that have two significant digits, from the largest down to 10. */
function* roundValuesBelow(start: number): Generator<number> {
  for (let value = start; value > 10;) {
    const step = 10 ** (String(value - 1).length - 2)
    value = step * Math.floor((value - 1) / step)
    yield value
  }
}

/**
 * Returns the remedy for a stall by a costly batch. `blockGas` is a value that prevents the stall, or undefined if none
 * does.
 */
const cureFor = ({ terms: { settleWithin } }: Plan, workload: Workload, blockGas: number | undefined): string => {
  const wait = "raise `parameters.idleFallback`"
  if (blockGas === undefined)
    return `No \`blockGas\` prevents that: lower the L2's gas limit, use faster proofs, or ${wait}`
  const keepsUp = settleWithin === undefined || deriveSizes(workload, Duration.toMillis(settleWithin), { blockGas })
  if (keepsUp) return `Add "blockGas": ${blockGas} to rollup.json, which costs more L1 gas, or ${wait}`
  return `"blockGas": ${blockGas} would prevent that, but cannot keep \`settleWithin\`: use faster proofs, or ${wait}`
}

/**
 * Returns a warning if the costliest batch stalls settlement until turns begin, with a safer `blockGas` if there is
 * one.
 */
export const stallWarnings = (plan: Plan): ReadonlyArray<string> => {
  const { schedule, terms, workload } = plan
  if (workload === undefined) return []
  const { speed, traffic } = workload
  const { batch, delay } = forecast(workload, sizesOf(terms))
  // Sizes that fall behind have their own warning.
  if (delay === Infinity) return []
  const afterProof = delay - provingTime(speed, batch.mostGas)
  const gasLimit = traffic.gasLimit ?? Math.max(...traffic.gas)
  const stallAt = (blockGas: number): number => {
    const { lostTime, time } = worstCase(speed, { blockGas, firstBlockGas: blockGas, gasLimit, schedule }).batch
    return lostTime + time + afterProof
  }
  const turnsAfter = 1_000 * terms.parameters.idleFallback
  const stall = stallAt(terms.blockGas)
  if (stall < turnsAfter) return []
  const safe = [...roundValuesBelow(terms.blockGas)].find((blockGas) => stallAt(blockGas) < turnsAfter)
  const length = stall === Infinity ? "beyond the nodes' time limits" : `for ${spanText(stall)}`
  const assumed = speed.costliest === undefined ? `, at an assumed ${assumedCostliestGas} times the usual work` : ""
  const problem = `the costliest batch stalls settlement ${length}${assumed}, and turns begin after ${
    spanText(turnsAfter)
  }`
  return [`${problem}. ${cureFor(plan, workload, safe)}`]
}
