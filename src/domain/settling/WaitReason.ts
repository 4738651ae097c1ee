/**
 * What a node waits for while checkpoints wait and the tip stands still. It is pure: facts go in,
 * and one step comes out, with the time that the step takes at most on a healthy rollup.
 */
import type { Hold, OutboxActivity } from "../outbox/OutboxActivity.ts"
import { isLossLimit } from "../outbox/GasPolicy.ts"
import type { PlannerView } from "../planning/PlannerView.ts"
import { explain } from "../planning/Strategy.ts"
import { type Activity, explainActivity } from "./Activity.ts"
import { blockUnit, type Unit } from "../BatchWords.ts"

/** A job that one of the node's hosts works on. */
export interface RunningJob {
  readonly kind: string
  /** The last block that it proves. */
  readonly block: number
  readonly host: string
  readonly stage: string
  readonly fraction: number
}

/** Times are in milliseconds. */
export interface WaitFacts {
  /** The last block that is settled on L1. */
  readonly tip: number
  readonly now: number
  readonly activity: Activity
  /** The settler's newest failure since the tip moved. */
  readonly lastFailure: string | undefined
  /** Undefined until the planner has answered. */
  readonly planner: Pick<PlannerView, "head" | "provenTo" | "next" | "elsewhere"> | undefined
  readonly running: ReadonlyArray<RunningJob>
  /** The number of jobs that wait for a host. */
  readonly queued: number
  /** The longest time that a job of each kind has taken on this node. */
  readonly longestJobs: ReadonlyMap<string, number>
  /** The setting `settling.patience`. */
  readonly patience: number
  /** The length of a race, after which turns begin (ST-6). */
  readonly raceLength: number
  /** The time in which flags raise the price once more (FM-7). */
  readonly raiseTime: number
  /** Default: blocks. */
  readonly unit?: Unit
}

/** A step on the way to the next update. */
export interface WaitReason {
  /** Names the step. It stays the same when the step is repeated. */
  readonly step: string
  /** How far the step is. A higher number is progress. */
  readonly progress: number
  /** How long the step may go without progress, in milliseconds. */
  readonly allowed: number
  /** What the node waits for, without a full stop. */
  readonly reason: string
  readonly cure: string
}

/** Converts minutes to milliseconds. */
const minutes = (count: number) => count * 60_000

/** How long steps may take. L1's limits are longer than those of their own alarms, which come first. */
const limits = {
  node: minutes(5),
  others: minutes(15),
  transaction: minutes(15),
  gasPrice: minutes(25),
  checkpoint: minutes(60),
  shortProof: minutes(10),
  unknownProof: minutes(60)
}

const cures = {
  node: "Read the log, and fix what it names. If it names nothing, restart the node and report the case.",
  proof:
    "Check the host and its prover: `lignum jobs list` shows the attempts. `proving.timeLimit` ends a proof that hangs.",
  price:
    "Lower `work.reservationPrice` to prove it now. Or set `work.unblockAtLoss`, which proves it at a loss once new " +
    "blocks pay your price, within `work.lossAllowance`. " +
    "If they do not, ask the rollup's team to raise `price.floor` and `price.ceiling`.",
  buying: "Raise `buying.dailyBudget` if it is spent. " +
    "Set `work.unblockAtLoss` to take a loss that the pay behind this proof covers, within " +
    "`work.lossAllowance`, or `buying.atLoss` to take any loss.",
  strategy: "Change your program's strategy function, so that it also returns this job when no other prover starts it.",
  raise:
    "Too few provers vote. The node settles again before turns begin. If `flagging.provingCost` is too high, lower it.",
  ledger: "Check that `ledger` in the configuration names a ledger that is in sync.",
  transaction: "Look up the node's account on L1, and check the L1 providers and the limits in `settling`.",
  loss: "Wait until gas is cheaper. To settle at this loss, raise `settling.maxLoss`.",
  others:
    "Check with a block explorer that other provers settle. The node settles as soon as the rules and its settings allow it."
}

/** Builds a `WaitReason` from its fields. */
const awaited = (step: string, allowed: number, reason: string, cure: string, progress = 0): WaitReason => ({
  step,
  progress,
  allowed,
  reason,
  cure
})

/** How long a proof may be silent. One block may take many times as long as those before it. */
export const allowedSilence = (longest: number | undefined): number =>
  longest === undefined
    ? limits.unknownProof
    : Math.max(limits.shortProof, 3 * longest, Math.min(15 * longest, limits.unknownProof))

/** Returns how long to wait for a busy host: the longest silence allowed to any running job, at least 10 minutes. */
const forAnyJob = ({ longestJobs, running }: WaitFacts): number =>
  Math.max(limits.shortProof, ...running.map(({ kind }) => allowedSilence(longestJobs.get(kind))))

/** Returns the wait reason for a running job, with how long the job may go without progress. */
const forJob = (facts: WaitFacts, { block, fraction, host, kind, stage }: RunningJob): WaitReason => {
  const silence = allowedSilence(facts.longestJobs.get(kind))
  const { one } = facts.unit ?? blockUnit
  const reason = `the ${kind === "block" ? one : kind} job for ${one} ${block} makes no progress on ${host} (${stage})`
  // An update that does not pay is made again for more blocks, until the node's patience ends.
  return kind === "block" || kind === "merge"
    ? awaited(`${kind} ${block} ${stage}`, silence, reason, cures.proof, fraction)
    : awaited(`${kind} ${stage}`, silence + facts.patience, reason, cures.proof, fraction)
}

/** Returns the fallback wait reason, which says that the settler stays at its current activity. */
const forSettler = ({ activity, unit }: WaitFacts): WaitReason => {
  return awaited("settler", limits.node, `the settler stays at "${explainActivity(activity, unit)}"`, cures.node)
}

/** Says what the proof of the block after the tip waits for. */
const forProof = (facts: WaitFacts): WaitReason => {
  const { longestJobs, planner, running, tip, unit = blockUnit } = facts
  const block = tip + 1
  if (planner === undefined || planner.provenTo.number >= block) return forSettler(facts)
  const lacking = `${unit.one} ${block} has no proof`
  const own = running.find((job) => job.kind === "block" && job.block === block)
  if (own !== undefined) return forJob(facts, own)
  if (planner.head.number < block) {
    return awaited("ledger", limits.others, `the ledger has not given ${unit.one} ${block}`, cures.ledger)
  }
  const peer = planner.elsewhere.find(({ from, to }) => from < block && block <= to)
  if (peer !== undefined) {
    const allowed = allowedSilence(longestJobs.get("block"))
    return awaited("peer", allowed, `${lacking}: ${peer.prover} says that it works on it`, cures.others)
  }
  const why = planner.next.find(({ from, to }) => from === tip && to === block)?.reason
  if (why?._tag === "DoesNotPay") return awaited("price", limits.others, `${lacking}: ${explain(why)}`, cures.price)
  if (why?._tag === "NotBought") return awaited("buying", limits.others, `${lacking}: ${explain(why)}`, cures.buying)
  if (why?._tag === "NotChosen")
    return awaited("strategy", limits.others, `${lacking}: ${explain(why)}`, cures.strategy)
  if (why?._tag === "AssignedTo" || why?._tag === "LedBy" || why?._tag === "StandsBack") {
    // That wait ends by itself.
    const allowed = facts.now < why.until + limits.node ? Infinity : limits.node
    return awaited("others", allowed, `${lacking}: ${explain(why)}`, cures.node)
  }
  const detail = why?._tag === "LeftTo" || why?._tag === "Quarantined" ? explain(why) : "no host has begun it"
  return awaited("host", forAnyJob(facts), `${lacking}: ${detail}`, cures.proof)
}

/** Says what the assembly of the update to block `last` waits for: a running job, a free host, or a new attempt. */
const forAssembly = (facts: WaitFacts, last: number): WaitReason => {
  const { lastFailure, queued, running, unit = blockUnit } = facts
  const [job] = running.filter(({ block, kind }) => kind !== "block" && block <= last).toSorted((a, b) =>
    a.block - b.block
  )
  if (job !== undefined) return forJob(facts, job)
  const reason = `the update to ${unit.one} ${last} is not assembled`
  if (queued > 0 && running.length > 0)
    return awaited("queue", forAnyJob(facts), `${reason}: all hosts are busy`, cures.proof)
  return awaited("assembly", limits.node, `${reason}: ${lastFailure ?? "no host works on it"}`, cures.node)
}

/** Says what a held transaction waits for. One that is not worth its gas waits until the node's patience ends. */
const forHold = ({ activity, patience }: WaitFacts, hold: Hold | null): WaitReason =>
  hold?._tag === "GasTooDear"
    ? awaited(
      "gas price",
      patience + limits.gasPrice,
      explainActivity(activity),
      isLossLimit(hold.bound) ? cures.loss : cures.transaction
    )
    : awaited("transaction", limits.transaction, explainActivity(activity), cures.transaction)

/** Says what an update's transaction waits for: the end of a hold, inclusion, or more confirmations. */
const forTransaction = (facts: WaitFacts, transaction: OutboxActivity): WaitReason => {
  if (transaction._tag === "Waiting") return forHold(facts, transaction.held)
  const { depth, subject } = transaction
  return awaited(`depth of ${subject}`, limits.transaction, explainActivity(facts.activity), cures.transaction, depth)
}

/** The step that the next update waits for. */
export const awaitedBy = (facts: WaitFacts): WaitReason => {
  const { activity, lastFailure, longestJobs, now, patience, raceLength } = facts
  const said = explainActivity(activity, facts.unit)
  const forRival = Math.max(limits.others, 3 * (longestJobs.get("submission") ?? 0))
  switch (activity._tag) {
    case "RevertAhead":
      return awaitedBy({ ...facts, activity: activity.because })
    case "NoProof":
      return forProof(facts)
    case "TooFewBlocks":
    case "NotMerged":
      return awaited("patience", patience + limits.node, said, cures.node)
    case "NotCheckpointed":
      return awaited("checkpoint", limits.checkpoint, said, "Ask the rollup's team why no further checkpoint comes.")
    case "OthersGoFirst":
      return now < activity.until ? awaited("head start", Infinity, said, cures.others) : forSettler(facts)
    case "AwaitsRaise":
      return awaited("raise", facts.raiseTime, `${said}, but no raise comes`, cures.raise, Number(activity.multiplier))
    case "NotBought":
      return awaited("buying", patience + limits.others, said, cures.buying)
    case "RacingDisabled":
      return awaited("race", raceLength + forRival, said, cures.others)
    case "AnotherProversTurn":
      return awaited("turn", forRival, said, cures.others)
    case "AnotherProversRun":
      // The lead ends by L1's clock. If that clock stands still, L1's own alarm says so.
      return awaited("lead", Infinity, said, cures.others)
    case "Assembling":
      return forAssembly(facts, activity.last)
    case "Held":
      return forHold(facts, activity.hold)
    case "Sending":
      return forTransaction(facts, activity.transaction)
    case "Failed":
      return awaited("failure", limits.node, lastFailure ?? said, cures.node)
    default:
      return forSettler(facts)
  }
}
