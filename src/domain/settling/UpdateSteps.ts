/**
 * Where the time of a block went, from the ledger to its prover's credit.
 */
import type { Lead } from "../contracts/Lead.ts"
import type { Address } from "../Hash.ts"

/** A step that ended at a time in milliseconds since 1970, or `null` if that is unknown. */
export interface Milestone {
  readonly step: string
  readonly at: number | null
}

export interface TimedStep {
  readonly step: string
  readonly milliseconds: number
}

/**
 * Splits the time since `start` among steps, in their order. A step that ended before the one before it took no time,
 * and a step whose end is unknown is left out.
 */
export const stepsOf = (start: number, milestones: ReadonlyArray<Milestone>): ReadonlyArray<TimedStep> => {
  let reached = start
  return milestones.flatMap(({ at, step }) => {
    if (at === null) return []
    const milliseconds = Math.max(0, at - reached)
    reached += milliseconds
    return [{ step, milliseconds }]
  })
}

/** How an update got onto L1. Times are in milliseconds since 1970. */
export interface Settlement {
  readonly submitter: Address
  readonly includedAt: number
  /** When its sender signed it. Only that node knows this. */
  readonly signedAt: number | null
  readonly isInTurn: boolean
  /** The lead of its run. Undefined if the run had no leader. */
  readonly lead: Lead | "unknown" | undefined
}

/** The right by which a prover has sent an update. */
export type SettlingRight = "leader" | "deputy" | "race" | "turn" | "unknown"

/** Returns the right by which the update's submitter has settled. */
export const rightOf = ({ includedAt, isInTurn, lead, submitter }: Settlement): SettlingRight => {
  if (isInTurn) return "turn"
  if (lead === undefined || lead === "unknown") return lead ?? "race"
  if (submitter === lead.leader) return "leader"
  return submitter === lead.deputy?.prover && includedAt < 1_000 * Number(lead.endsAt) ? "deputy" : "race"
}

const ownWaits: Readonly<Record<SettlingRight, string>> = {
  leader: "preparing the update",
  deputy: "preparing the update",
  unknown: "preparing the update, or waiting for its leader",
  race: "waiting in the race",
  turn: "waiting for a turn"
}

/** Returns the steps from an update's checkpoint to its L1 block. They begin with the waits for absent leaders. */
export const settlingMilestones = (settlement: Settlement): ReadonlyArray<Milestone> => {
  const { includedAt, lead, signedAt, submitter } = settlement
  const right = rightOf(settlement)
  const until = (step: string, end: bigint): Milestone => ({ step, at: Math.min(1_000 * Number(end), includedAt) })
  const waits: Array<Milestone> = []
  if (typeof lead === "object" && submitter !== lead.leader) {
    const { deputy, endsAt } = lead
    waits.push(until("waiting for the leader", deputy?.from ?? endsAt))
    if (deputy !== undefined && submitter !== deputy.prover) waits.push(until("waiting for the deputy", endsAt))
  }
  const unseen = right === "turn" || right === "unknown" ? "waiting, proving" : "proving"
  const lastStep = signedAt === null ? `${unseen} and getting onto L1` : "getting onto L1"
  return [...waits, { step: ownWaits[right], at: signedAt }, { step: lastStep, at: includedAt }]
}
