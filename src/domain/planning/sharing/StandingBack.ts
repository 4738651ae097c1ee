/**
 * Decides when a node stands back: it stops proving because another prover replaces nearly all of its proofs with its
 * own. Times are in milliseconds, by the node's own clock.
 *
 * A pause must not make blocks late, even if all nodes pause. So a node still proves a block that has waited clearly
 * longer than usual. Retests cost work, and a restart forgets the evidence.
 */
import type { ProtocolParameters } from "../../contracts/ProtocolParameters.ts"

const minute = 60_000

/** The numbers of replaced proofs and of updates after which a node stands back. Fewer can be bad luck in the race. */
export const evidence: Pick<Losses, "proofs" | "updates"> = { proofs: 64, updates: 12 }

/** Proving counts as paid if L1 pays for more than one proof in so many. */
const paidOneIn = 16

/** A retest ends when so many of its proofs were replaced. Fewer can be ordinary duplicates. */
const retestProofs = 8

/** The time between two retests doubles from the first to the longest. */
const pauses = { first: 15 * minute, longest: 8 * 60 * minute }

/** The number of updates that show how long blocks usually wait. */
const rememberedWaits = 8

/** What an update did with this node's proofs. */
export interface PaidUpdate {
  /** Its blocks that this node proved and expected pay for. */
  readonly proofs: number
  /** Its blocks for which L1 paid this node. */
  readonly paid: number
  /** How long its first block waited. */
  readonly waited: number
  /** Whether other provers had shared most of the proofs that L1 paid for. */
  readonly isShared: boolean
}

/** This node's proofs since they last counted as paid. */
export interface Losses {
  readonly updates: number
  readonly proofs: number
  readonly paid: number
}

export interface Proving {
  readonly _tag: "Proving"
  readonly losses: Losses
}

export interface StandingBack {
  readonly _tag: "StandingBack"
  /** The reason. */
  readonly losses: Losses
  /** How long the first blocks of the newest updates waited. */
  readonly waits: ReadonlyArray<number>
  readonly wasShared: boolean
  /** The next retest, in which the node proves as usual to see whether that pays again. */
  readonly retest: { readonly pausedAt: number; readonly pause: number; readonly at: number; readonly replaced: number }
}

export type Participation = Proving | StandingBack

export const proving: Proving = { _tag: "Proving", losses: { updates: 0, proofs: 0, paid: 0 } }

/** Whether L1 has paid for more than one in `paidOneIn` of the proofs. */
const isPaid = (paid: number, proofs: number): boolean => paid * paidOneIn > proofs

/** Schedules the next retest `pause` milliseconds from now. */
const retestAfter = (pause: number, now: number): StandingBack["retest"] => {
  return { pausedAt: now, pause, at: now + pause, replaced: 0 }
}

/** Adds an update to a proving node's losses. The node stands back once enough of its proofs were replaced. */
const whileProving = (before: Proving, update: PaidUpdate, now: number): Participation => {
  if (update.proofs === 0) return before
  const { paid, proofs, updates } = before.losses
  const losses = { updates: updates + 1, proofs: proofs + update.proofs, paid: paid + update.paid }
  if (isPaid(losses.paid, losses.proofs)) return proving
  const isEvident = losses.updates >= evidence.updates && losses.proofs >= evidence.proofs
  if (!isEvident || isPaid(update.paid, update.proofs)) return { _tag: "Proving", losses }
  const retest = retestAfter(pauses.first, now)
  return { _tag: "StandingBack", losses, waits: [update.waited], wasShared: update.isShared, retest }
}

/** Updates the retest schedule after an unpaid update. A failed retest doubles the pause, up to 8 hours. */
const nextRetest = ({ retest, wasShared }: StandingBack, update: PaidUpdate, now: number): StandingBack["retest"] => {
  // Provers have begun to share again.
  if (now < retest.at && update.isShared && !wasShared) return { ...retest, at: retest.pausedAt + pauses.first }
  if (now < retest.at) return retest
  const replaced = retest.replaced + update.proofs
  return replaced < retestProofs
    ? { ...retest, replaced }
    : retestAfter(Math.min(2 * retest.pause, pauses.longest), now)
}

/** Resumes proving if an update paid this node enough. Otherwise records the update's wait, and updates the retest. */
const whileStandingBack = (before: StandingBack, update: PaidUpdate, now: number): Participation =>
  isPaid(update.paid, update.proofs) ? proving : {
    ...before,
    waits: [...before.waits, update.waited].slice(-rememberedWaits),
    wasShared: update.isShared,
    retest: nextRetest(before, update, now)
  }

/** Returns whether the node proves or stands back after an update, judged by how many of its proofs L1 paid for. */
export const afterUpdate = (participation: Participation, update: PaidUpdate, now: number): Participation =>
  participation._tag === "Proving"
    ? whileProving(participation, update, now)
    : whileStandingBack(participation, update, now)

/**
 * The longest time for which a node leaves a block to others: two thirds of `targetLag`, or half of `idleFallback` if
 * that is less. So it ends before blocks are late or turns begin.
 */
export const longestWaitOf = (
  { idleFallback, targetLag }: Pick<ProtocolParameters, "idleFallback" | "targetLag">
): number => Math.floor(1_000 * Math.min(2 * targetLag / 3, idleFallback / 2))

/**
 * The time at which the node proves again, unless an update comes first. Undefined if it proves now.
 *
 * @param oldestSince when the node first saw the oldest block that is not settled
 */
export const standsBackUntil = (
  participation: Participation,
  oldestSince: number,
  longestWait: number,
  now: number
): number | undefined => {
  // A clock that was set back must not prolong the wait.
  if (participation._tag === "Proving" || now < oldestSince) return undefined
  const wait = Math.min(1.5 * Math.max(...participation.waits) + 2 * minute, longestWait)
  const until = Math.ceil(Math.min(oldestSince + wait, participation.retest.at))
  return now < until ? until : undefined
}
