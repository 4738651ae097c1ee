/**
 * Decides how long a prover lets others go first with an update (ST-5). Nodes and the simulator share it.
 * Times are in milliseconds.
 *
 * A place in the order is of no use to a node that cannot send then. It would send when its last transaction is
 * confirmed, and that may be the next prover's moment. So such a node goes after all others.
 *
 * Example: three provers catch up after a spike of fees. Alice has just settled, and is drawn first again. Her update
 * is confirmed after 24 seconds, when Bob's head start ends too. So Alice waits 48 seconds, and Bob sends alone.
 */
import type { Lead } from "../contracts/Lead.ts"
import { hasFund } from "../contracts/MarketRules.ts"
import type { Address } from "../Hash.ts"
import { type LostRaces, startsYielded } from "./LostRaces.ts"
import { headStartsBehind, leastHeadStart, scaledHeadStart, startsInRun } from "./RaceOrder.ts"
import type { SettlingPolicy } from "./Settling.ts"
import { fittingWait, type HeadStart, slotTime, startsOfLast, takeoverRoom } from "./Takeover.ts"

type RacePolicy = Pick<
  SettlingPolicy,
  "headStart" | "me" | "parameters" | "patience" | "scalesHeadStart" | "statedAssembly"
>

export interface RaceFacts {
  readonly now: number
  /** The number of registered provers that are not absent. */
  readonly racers: number
  /** The head starts that the draw puts before this prover. */
  readonly behind: number
  readonly lead: Lead | undefined
  readonly absent: ReadonlySet<Address> | undefined
  readonly lostRaces: LostRaces | undefined
  /** How long the prover's last update took to assemble. */
  readonly assemblyTime: number
  readonly isImpatient: boolean
  /** For how long an earlier transaction has kept its account busy since the head starts began. */
  readonly busyFor: number
}

/** The time by which the first goes earlier in a race than the second. */
const headStartOf = (policy: RacePolicy, { assemblyTime, isImpatient }: RaceFacts): HeadStart => {
  // A node without patience still lets others finish their final proofs.
  const least = leastHeadStart(policy.parameters, policy.headStart, isImpatient)
  if (policy.scalesHeadStart !== true) return { learned: least, shortest: least }
  const shortest = least + (policy.statedAssembly ?? 0)
  return { learned: scaledHeadStart(least, assemblyTime, policy.patience), shortest }
}

/** Returns the milliseconds for which this prover lets others go first, counted from when its update is ready. */
export const raceWait = (policy: RacePolicy, facts: RaceFacts): number => {
  const { me, parameters } = policy
  const { absent, behind, busyFor, lead, lostRaces, now, racers } = facts
  const hasLeader = lead?.leader !== undefined
  const headStart = headStartOf(policy, facts)
  const yielded = startsYielded(parameters, lostRaces, racers, now)
  const waitBehind = (starts: number): number => {
    const drawn = startsInRun(lead, me, starts, absent)
    const all = startsInRun(lead, me, starts + yielded, absent)
    const place = { drawn, yielded: all - drawn, last: startsOfLast(racers, hasLeader) }
    return fittingWait(takeoverRoom(parameters, hasLeader), place, headStart)
  }

  const usual = waitBehind(behind)
  // The next prover follows about half a head start later, and needs a slot to see this one's update.
  const slack = Math.max(headStart.shortest / 2 - slotTime, 0)
  const missesPlace = racers > 1 && hasFund(parameters) && busyFor > usual + slack
  return missesPlace ? waitBehind(headStartsBehind(racers) + behind) : usual
}
