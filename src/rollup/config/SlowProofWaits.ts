/**
 * Lengthens the waits of a new rollup's contracts if its proofs are too slow for the defaults. Pure.
 *
 * Example: a final proof takes 30 minutes, and an update is on L1 two hours after its checkpoint. With the defaults, a
 * prover could not finish within its turn, and the reserve would pay an age bonus for every batch.
 */
import { Duration, Result } from "effect"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { defaultParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { completionTime } from "../../domain/ProofTimes.ts"
import { needsLongerLead, targetLagFor } from "../../domain/source/LongRuns.ts"
import { forecast, room } from "../../domain/source/Sizing.ts"
import { toWholeMinutes } from "../../domain/SpanText.ts"
import type { Plan } from "../forecast/Forecast.ts"
import { fallbackForVotes } from "../forecast/VoteTime.ts"
import type { Facts } from "./Circumstances.ts"
import { planNewRollup } from "./NewRollupPlan.ts"
import type { Resolved, RollupValues } from "./RollupValues.ts"
import { sizesOf } from "./Workload.ts"

/** The factor by which a turn exceeds the final proof. The rest is for slower provers, and for the transaction. */
const turnSlack = 1.5

/** Returns the milliseconds from a checkpoint until its proofs are done. Without known traffic, gas adds no time. */
const proofDelay = ({ terms, workload }: Plan, speed: Facts["speed"]): number => {
  const planned = workload === undefined ? Infinity : forecast(workload, sizesOf(terms), room).delay
  const { encodeTime = 0, fixedTime: block = 0, mergeTime: merge = 0 } = speed
  return planned < Infinity ? planned : completionTime(terms.settling.blocksPerUpdate, { block, merge }) + encodeTime
}

/** Returns `targetLag`, `turnLength`, `idleFallback` and `proofDeadline` for slow proofs, and nothing for fast ones. */
export const slowProofWaits = (values: RollupValues, facts: Facts): Resolved<RollupValues> =>
  Result.map(planNewRollup(values, facts), (plan) => {
    const { parameters } = plan.terms
    const { encodeTime = 0 } = facts.speed
    const delay = proofDelay(plan, facts.speed)
    const lead = 1_000 * (rulesOf(parameters).leadTime ?? 0)
    const usualLag = 1_000 * defaultParameters.targetLag
    const hasLongRuns = encodeTime > 0 && Math.min(lead, 1_000 * parameters.targetLag) > usualLag
    if (delay <= usualLag && !needsLongerLead(encodeTime) && !hasLongRuns) return {}
    const stated = values.parameters ?? {}
    const atLeast = (name: "idleFallback" | "targetLag" | "turnLength", millis: number): number => {
      return stated[name] ?? Math.max(defaultParameters[name], Duration.toSeconds(toWholeMinutes(millis)))
    }
    const targetLag = atLeast("targetLag", targetLagFor(delay, lead))
    const turnLength = atLeast("turnLength", turnSlack * encodeTime)
    if (stated.proofDeadline !== undefined) return { parameters: { targetLag, turnLength } }
    const forVotes = lead > 0 ? fallbackForVotes({ ...parameters, targetLag }, encodeTime) : 0
    const idleFallback = atLeast("idleFallback", Math.max(2_000 * targetLag, forVotes))
    // Provers keep the default's time for turns before a checkpoint can be reverted.
    const forTurns = Math.max(defaultParameters.proofDeadline - defaultParameters.idleFallback, 2 * turnLength)
    const proofDeadline = Math.max(parameters.proofDeadline, idleFallback + forTurns, targetLag + parameters.bonusRamp)
    return { parameters: { targetLag, turnLength, idleFallback, proofDeadline } }
  })
