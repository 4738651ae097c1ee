/**
 * The limits of led runs whose length follows the latency target, and not the lead (ST-12). Times are in milliseconds.
 *
 * L1 counts the lead from a run's checkpoint, which comes at the run's end. So L1's lead can be short: it needs to
 * cover only the leader's last steps. The helpers' waits cannot be that short. They prove a shunned leader's batches
 * one priority time after seeing each, so they work in vain as far as runs outgrow that time.
 *
 * So a rollup's sizes are chosen for a long lead, which is also the priority time. `shortLeadFor` then shortens L1's.
 */
import { backlogLeadOf, hasShortLead, type LeadRules } from "../contracts/Lead.ts"
import { patienceWithin } from "../fees/MarketSizing.ts"
import { minute, toWholeMinutes } from "../SpanText.ts"

/** The default long lead. Only with this lead may a run outgrow it. */
const defaultLongLead = 21 * minute

/**
 * The minimum short lead. With less time in a backlog, a prover that is four times as fast takes its rivals' runs after
 * an outage.
 */
const shortestLead = 8 * minute

/** The maximum length of a run. With longer ones, provers need days to earn their vote on the price (FM-3). */
const longestRun = 80 * minute

/** From a finished update to its block on L1. */
const inclusionTime = 12_000

/** The factor by which a leader may exceed the planned time for a batch. */
const leaderSlack = 3

/**
 * Returns the minimum long lead, in milliseconds of whole minutes. A leader after a late one has only a quarter of it
 * for the final proof.
 */
export const minLongLead = (encodeTime: number): number => minute * (Math.floor(4 * encodeTime / minute) + 1)

/** Whether a final proof is too slow for the default long lead. */
export const needsLongerLead = (encodeTime: number): boolean => defaultLongLead < minLongLead(encodeTime)

/**
 * The long leads that a new rollup tries, the best first. Shorter ones are for short targets. Longer ones are for a
 * slow final proof.
 */
export const leadsFor = (encodeTime: number): ReadonlyArray<number> => {
  const minutes = needsLongerLead(encodeTime) ? [24, 27] : [21, 18, 15, 12, 9, 6]
  return minutes.map((each) => each * minute).filter((lead) => lead >= minLongLead(encodeTime))
}

/** The longest time for which an absent leader and its deputy keep a run. */
export const absenceFor = (lead: number): number => lead + lead / 8

/**
 * Returns the time for which an absent leader holds up a backlog, until another prover's update is on L1. Behind
 * shorter runs, these delays add up.
 */
export const holdInBacklog = (rules: LeadRules, encodeTime: number): number => {
  return 1_000 * (backlogLeadOf(rules) + (rules.leadTime ?? 0) / 8) + encodeTime + inclusionTime
}

/** Converts a lead and a patience to the rules that L1 would have. */
export const toLeadRules = (lead: number, patience: number): LeadRules => {
  return { leadTime: Math.ceil(lead / 1_000), updateInterval: Math.ceil(patience / 1_000) }
}

export interface Run {
  /** Its planned length, and that at twice the traffic. */
  readonly time: number
  readonly busyTime: number
  /** The planned time of one batch's proof. */
  readonly batchProof: number
}

/** Whether runs suit a long lead. */
export const suitsLead = (lead: number, { batchProof, busyTime, time }: Run, encodeTime: number): boolean => {
  const longest = lead < defaultLongLead ? lead : longestRun
  const hold = holdInBacklog(toLeadRules(lead, patienceWithin(lead)), encodeTime)
  return time <= longest && busyTime >= hold && batchProof <= lead / 3
}

/**
 * Whether a leader can finish its run within a long lead, also in a backlog. The run must also be no longer than that
 * requires, unless it is within the usual maximum.
 *
 * @param lastProofs the planned time for the proof of a run's last batch, and for the merges after it
 */
export const canLeaderFinish = (lead: number, runTime: number, lastProofs: number, encodeTime: number): boolean => {
  const neededLead = Math.max(lastProofs + encodeTime + inclusionTime, minLongLead(encodeTime))
  const hold = holdInBacklog(toLeadRules(lead, patienceWithin(lead)), encodeTime)
  return lead >= neededLead && runTime >= hold && runTime <= Math.max(longestRun, 1.5 * neededLead)
}

/**
 * Returns the `targetLag` with which neither the proofs nor a leader and its deputy earn the age bonus (RW-6).
 *
 * @param delay from a checkpoint until L1 has its update
 * @param lead 0 in an open race
 */
export const targetLagFor = (delay: number, lead: number): number => {
  return toWholeMinutes(Math.max(delay * 5 / 4, lead * 7 / 6))
}

/**
 * Returns the short lead for runs with one checkpoint each. Undefined if that lead would exceed the patience, or if a
 * backlog would grow beside leaders that use all their time.
 *
 * @param lastProofs the planned time for the proof of a run's last batch, and for the merges after it
 * @param busyRun the length of a run at twice the traffic
 */
export const shortLeadFor = (
  patience: number,
  lastProofs: number,
  encodeTime: number,
  busyRun: number
): number | undefined => {
  const lead = Math.max(toWholeMinutes(leaderSlack * (lastProofs + encodeTime + inclusionTime)), shortestLead)
  const rules = toLeadRules(lead, patience)
  return hasShortLead(rules) && holdInBacklog(rules, encodeTime) <= busyRun ? lead : undefined
}

/**
 * Returns the longest proof of a run's last batch with which the final proof still ends within the lead, in whole
 * seconds.
 */
export const longestProof = (lead: number, encodeTime: number): number => {
  return 1_000 * Math.floor((lead - encodeTime) / 1_000)
}

/**
 * The `leaderProofTime` (OC-7). It leaves half of the lead to the rest, unless that would exclude the planned speed. It
 * is at least a minute if the lead has room for that, because a real proof of an empty batch takes time too.
 */
export const leaderProofTimeFor = (batchProof: number, lead: number, encodeTime: number): number => {
  const wanted = Math.max(Math.min(leaderSlack * batchProof, lead / 2), 1.5 * batchProof, minute)
  return Math.max(Math.min(wanted, longestProof(lead, encodeTime)), batchProof)
}
