/**
 * The limits of led runs whose length follows the latency target, and not the lead (ST-12). Times are in milliseconds.
 *
 * L1 counts the lead from a run's checkpoint, which comes at the run's end. So a long run needs no long lead, and all
 * waits can follow the lead. A lead of just the time that the last proofs need fails, though: helpers prove a shunned
 * leader's batches one lead after seeing each, so they work in vain as far as runs outgrow the lead.
 */
import { minute } from "../SpanText.ts"

/** Only with this lead may a run outgrow it. */
const usualLead = 21 * minute

/** With longer runs, provers need days to earn their vote on the price (FM-3). */
const longestRun = 80 * minute

/** From a finished update to its block on L1. */
const inclusionTime = 12_000

/** A leader may need so many times the planned time for a batch. */
const leaderSlack = 3

/**
 * The leads that a new rollup tries, the best first. Shorter ones are for short targets. Longer ones are for a slow
 * proof for L1, for which a leader after a late one has only a quarter of the lead.
 */
export const leadsFor = (encodeTime: number): ReadonlyArray<number> => {
  const minutes = usualLead > 4 * encodeTime ? [21, 18, 15, 12, 9, 6] : [24, 27]
  return minutes.map((each) => each * minute).filter((lead) => lead > 4 * encodeTime)
}

/** The longest time for which an absent leader and its deputy keep a run. */
export const absenceFor = (lead: number): number => lead + lead / 8

/** The same in a backlog, until another prover's update is on L1. Behind shorter runs, these delays add up. */
export const holdInBacklog = (lead: number, encodeTime: number): number => {
  return lead / 4 + lead / 8 + encodeTime + inclusionTime
}

export interface Run {
  /** Its planned length, and that at twice the traffic. */
  readonly time: number
  readonly busyTime: number
  /** The planned time of one batch's proof. */
  readonly batchProof: number
}

export const suitsLead = (lead: number, { batchProof, busyTime, time }: Run, encodeTime: number): boolean => {
  const longest = lead < usualLead ? lead : longestRun
  return time <= longest && busyTime >= holdInBacklog(lead, encodeTime) && batchProof <= lead / 3
}

/** With a longer proof of a run's last batch, the final proof ends after the lead. In whole seconds. */
export const longestProof = (lead: number, encodeTime: number): number => {
  return 1_000 * Math.floor((lead - encodeTime) / 1_000)
}

/**
 * The `leaderProofTime` (OC-7). It leaves half of the lead to the rest, unless that would exclude the planned speed.
 * It is at least a minute, because a real proof of an empty batch takes time too.
 */
export const leaderProofTimeFor = (batchProof: number, lead: number, encodeTime: number): number => {
  const wanted = Math.max(Math.min(leaderSlack * batchProof, lead / 2), 1.5 * batchProof, minute)
  return Math.max(Math.min(wanted, longestProof(lead, encodeTime)), batchProof)
}
