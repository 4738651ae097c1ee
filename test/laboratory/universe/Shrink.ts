/**
 * Reduces a plan that violates an invariant to one that still does, and from which no single fault
 * can be taken away (delta debugging).
 */
import { Array } from "effect"
import type { Fault, Plan } from "./Plan.ts"

/** Whether a plan still violates the same invariant. */
export type Fails = (plan: Plan) => Promise<boolean>

/** Drops runs of faults: first all of them, then halves, quarters and so on down to single ones. */
const dropFaults = async (start: Plan, fails: Fails): Promise<Plan> => {
  let plan = start
  for (let size = plan.faults.length; size > 0;) {
    const before = plan
    // Late faults come first: those after the violation cannot have caused it.
    for (let end = plan.faults.length; end > 0; end -= size) {
      const from = Math.max(end - size, 0)
      const fewer = { ...plan, faults: plan.faults.toSpliced(from, end - from) }
      if (await fails(fewer)) plan = fewer
    }
    // A fault that was needed may have become needless, once another one is gone.
    size = size > 1 ? Math.ceil(size / 2) : plan === before ? 0 : 1
  }
  return plan
}

const withoutProver = (plan: Plan, gone: number): Plan | undefined => {
  const provers = plan.provers.toSpliced(gone, 1)
  const faults = plan.faults.flatMap((fault): ReadonlyArray<Fault> => {
    if (!("provers" in fault)) return [fault]
    const hit = fault.provers.filter((at) => at !== gone).map((at) => at > gone ? at - 1 : at)
    return hit.length === 0 ? [] : [{ ...fault, provers: hit }]
  })
  return Array.isArrayNonEmpty(provers) ? { ...plan, provers, faults } : undefined
}

const dropProvers = async (start: Plan, fails: Fails): Promise<Plan> => {
  let plan = start
  for (let prover = plan.provers.length - 1; prover >= 0; prover--) {
    const fewer = withoutProver(plan, prover)
    if (fewer !== undefined && (await fails(fewer))) plan = fewer
  }
  return plan
}

export const shrink = async (plan: Plan, fails: Fails): Promise<Plan> => {
  if (plan.scenario !== undefined) return plan
  const fewerFaults = await dropFaults(plan, fails)
  if ("side" in plan) return fewerFaults
  const fewerProvers = await dropProvers(fewerFaults, fails)
  return fewerProvers === fewerFaults ? fewerFaults : shrink(fewerProvers, fails)
}
