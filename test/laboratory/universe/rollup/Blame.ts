/** While checkpoints stand still, each poster's alarms must name a party that has a fault. */
import type { Alarm } from "../../../../src/domain/Alarm.ts"
import { endOf } from "../Plan.ts"
import type { Party } from "./Party.ts"
import type { Fault } from "./Plan.ts"
import { blockTime, type World } from "./World.ts"

/**
 * The seconds after a missed checkpoint within which the alarm is due. A pool of providers also backs off for so long.
 */
const patience = 300

/** These leave batches or signatures behind, which may take a revert to get rid of. */
const lingers = ({ _tag, how }: Fault): boolean =>
  ["Rollback", "Folder", "OtherFile", "Theft", "HeavyBlocks", "EarlyRevert"].includes(_tag) ||
  /^(forked|wrong)/.test(how)

/** The validators that have an alarm of their own, and those that `PostingStalled` sets apart from all sound ones. */
const namedValidators = (alarms: ReadonlyArray<Alarm>, faulty: ReadonlySet<string>): ReadonlyArray<string> =>
  alarms.flatMap(({ cause }) => {
    const groups = cause._tag === "ValidatorFailing"
      ? [cause.validator]
      : cause.waitsFor?.match(/Validators? [^:]*:/g) ?? []
    return groups.map((group) => group.match(/validator-\d/g) ?? []).filter((names) =>
      names.every((name) => faulty.has(name))
    ).flat()
  })

/** The words by which an alarm names a fault that is no validator's. */
const wordsFor = ({ _tag, parties }: Fault, poster: Party): RegExp | undefined => {
  if (parties !== undefined && !parties.includes(poster.name)) return undefined
  return {
    Provider: /provider/,
    FeeSpike: /gas/,
    NoFinality: /final/,
    Rollback: /node is (forked|behind)/,
    Theft: /checkpoint|batch/,
    HeavyBlocks: /finalized its revert/,
    HandOver: /join\.json/,
    OtherFile: /validator-\d\.old/
  }[_tag]
}

/** @param since the second of L1's last new checkpoint, or of the team's last procedure */
export const unnamedCause = (
  { journal: { now }, plan, source }: World,
  poster: Party,
  since: number
): string | undefined => {
  // Without final blocks, no checkpoint is due.
  const quiet = (plan.traffic ?? []).filter(({ at, how }) => at <= now && (how === "pause" || how === "stall"))
  const busySince = source.hasEnded ? Infinity : Math.max(0, ...quiet.map(endOf))
  const faults = plan.faults.filter((fault) => fault.at <= now && (lingers(fault) || now < endOf(fault) + patience))
  // A node that stands still looks like a chain without users, which gets its warning after 15 minutes.
  const due = faults.some(({ _tag, how }) => _tag === "Source" && how === "frozen")
    ? 900 + patience
    : plan.checkpointInterval * blockTime + patience
  if (now < Math.max(since, busySince, poster.runsSince) + due) return undefined
  const { alarms } = poster
  const messages = alarms.map(({ message }) => message).join("; ")
  const isNamed = namedValidators(alarms, new Set(faults.flatMap(({ parties = [] }) => parties))).length > 0 ||
    faults.some((fault) => wordsFor(fault, poster)?.test(messages))
  return isNamed
    ? undefined
    : `no checkpoint came since second ${since}, and ${poster.name} names no party at fault: ${messages || "no alarm"}`
}
