/**
 * The invariants about alarms: every alarm has a cause in the plan, and a node that cannot work says
 * so in time. The checks are pure.
 */
import type { Alarm } from "../../../src/domain/Alarm.ts"
import type { ConditionCode } from "../../../src/domain/Condition.ts"
import { mustRecover } from "./Economy.ts"
import {
  endOf,
  type Fault,
  type FaultOf,
  faultsOf,
  hits,
  type LedgerFault,
  type Plan,
  type ProverFault,
  type ProviderFault
} from "./Plan.ts"

/** A node and its surroundings at one moment. Times are in seconds. */
export interface Moment {
  readonly plan: Plan
  readonly now: number
  readonly prover: number
  readonly runsSince: number
  /** Whether its present process has finished a proof. */
  readonly hasProven: boolean
  /** When it last stored an audit or a transaction. */
  readonly storedAt: number
  readonly alarms: ReadonlyArray<Alarm>
  /** When it last had an alarm. */
  readonly alarmedUntil: number
  /** Since when a checkpoint has waited on L1 while the tip has not moved. Infinite if none waits. */
  readonly stallsSince: number
  /** When the last such wait of a minute or more has ended. */
  readonly stalledUntil: number
  /** Since when, and until when, some checkpoint has waited on L1 for longer than the node's target. */
  readonly lateSince: number
  readonly lateAt: number
}

const minute = 60

/** The faults that explain an alarm, and how long it may outlast them. */
export interface Explanation {
  readonly by: ReadonlyArray<Fault["_tag"] | ProviderFault | ProverFault | LedgerFault>
  readonly lingers: number
}

const provingFaults = ["ProverFails", "ProverHangs", "ProverWrong", "UnprovableBlock", "WorkFails"] as const

/** The alarm expires if peers leave the node no proof of that kind to buy. */
export const refusedOrders: Explanation = { by: ["ServiceDown", "WorkFails"], lingers: 12 * minute }

/** Every other alarm is false in all plans. */
const explanations: Readonly<Partial<Record<ConditionCode, Explanation>>> = {
  // The supervisor wants five minutes without a failure.
  RoleFailing: { by: ["Crash", "LedgerBreaks"], lingers: 6 * minute },
  // Only the next proof can show that the prover works again.
  ProverFailing: { by: [...provingFaults, "crashingData"], lingers: Infinity },
  JobQuarantined: { by: [...provingFaults, "LedgerWrong"], lingers: Infinity },
  NodeUntimed: {
    by: [...provingFaults, "LedgerWrong", "LedgerOutage", "Underpriced", "CostlyBlock"],
    lingers: Infinity
  },
  ProofServiceFailing: refusedOrders,
  // The same holds for the next update. `Agreement.ts` checks that a success ends these alarms.
  ProofRefused: { by: ["wrongBuild", "KeyUpgrade"], lingers: Infinity },
  ProofsNotTaken: { by: ["KeyUpgrade"], lingers: minute },
  LedgerUnavailable: { by: ["LedgerOutage", "wrongParent"], lingers: 3 * minute },
  DatabaseUnavailable: { by: ["DiskFull"], lingers: minute },
  L1Unavailable: { by: ["Provider"], lingers: 6 * minute },
  L1Unreadable: { by: ["Provider"], lingers: 6 * minute },
  ProviderFailing: { by: ["Provider"], lingers: 6 * minute },
  // If every provider's logs miss the vault's balances, the vault may be at fault.
  MoneyDiffers: { by: ["hidesLogs", "inventsLogs"], lingers: 6 * minute },
  ProvidersDisagree: { by: ["Provider"], lingers: 6 * minute },
  StepFailing: { by: ["Provider", "LedgerOutage", "DiskFull"], lingers: 3 * minute },
  NonceUnexplained: { by: ["Provider"], lingers: 3 * minute },
  // The node raises the fee of a transaction that it does not see arrive.
  BudgetSpent: { by: ["FeeSpike", "dropsTransactions", "frozen"], lingers: 3 * minute },
  GasTooDear: { by: ["FeeSpike", "dropsTransactions", "frozen"], lingers: 3 * minute },
  // A provider that is behind hides that the nonce is used.
  TransactionRefused: { by: ["dropsTransactions", "frozen", "syncing"], lingers: 3 * minute },
  // Its cure names this cause. A node alone cannot tell old blocks from a fast clock.
  ClockOff: { by: ["ClockJump", "syncing"], lingers: 3 * minute }
}

/** A node has no reason to ask a spare provider for logs or estimates again. It forgets the failure instead. */
export const spareRefusal: Explanation = { by: ["refusesLogs", "refusesCalls"], lingers: 16 * minute }

/** A provider whose logs were refuted rests, and its warning lasts as long. */
export const refutedLogs: Explanation = { by: ["hidesLogs", "inventsLogs"], lingers: 16 * minute }

const isOfKind = (fault: Fault, kind: Explanation["by"][number]): boolean => {
  return fault._tag === kind || ("how" in fault && fault.how === kind)
}

/** Whether an operator's own limits explain an alarm. It may then outlast the run. */
export const followsFromLimits = (plan: Plan, prover: number, code: ConditionCode): boolean => {
  const { allowance, funds } = plan.provers[prover]!
  return code === "LossAllowanceLow"
    ? allowance < 100
    : funds !== undefined && ["AccountLow", "AccountEmpty"].includes(code)
}

const hasCause = ({ lateAt, now, plan, prover, stalledUntil, stallsSince }: Moment, { cause }: Alarm): boolean => {
  const recently = ({ by, lingers }: Explanation) =>
    plan.faults.some((fault) =>
      hits(fault, prover) && by.some((kind) => isOfKind(fault, kind)) && fault.at <= now &&
      now <= endOf(fault) + lingers
    )
  if (followsFromLimits(plan, prover, cause._tag)) return true
  if (cause._tag === "ProofBudgetSpent") return plan.provers[prover]!.budget !== undefined
  if (cause._tag === "SettlingLate") {
    return now - lateAt <= minute || recently({ by: ["Provider", "DiskFull"], lingers: 3 * minute })
  }
  if (cause._tag === "SettlingStalled") {
    const stalls = now - stallsSince >= minute || now - stalledUntil <= minute
    // A node without L1's news cannot know that the tip has moved.
    return stalls || recently({ by: ["Provider", "DiskFull"], lingers: 3 * minute })
  }
  // All provers race for each revert, and one may lose three races in a row.
  if (cause._tag === "RepeatedReverts" && ["announce", "revert"].includes(cause.kind)) {
    return plan.provers.length > 1 && recently({ by: [...provingFaults, "ServiceDown"], lingers: Infinity })
  }
  // After a revert has dropped blocks, the ledger lacks them until it has made new ones.
  if (cause._tag === "LedgerUnavailable" && cause.reason.includes("the newest block is")) {
    return recently({ by: ["UnprovableBlock"], lingers: Infinity })
  }
  // A node without L1's news still believes in the checkpoints that a revert has ended.
  const missesCheckpoint = cause._tag === "LedgerContradicted" ||
    (cause._tag === "LedgerUnavailable" && cause.reason.startsWith("L1 has a checkpoint"))
  const mayMissRevert = () =>
    recently({ by: ["UnprovableBlock"], lingers: Infinity }) && recently({ by: ["Provider"], lingers: 6 * minute })
  if (missesCheckpoint && mayMissRevert()) return true
  if (cause._tag === "ProviderFailing" && cause.provider !== "provider-0" && recently(spareRefusal)) return true
  if (cause._tag === "ProviderFailing" && recently(refutedLogs)) return true
  // A host whose roles have moved no longer makes the request that failed, so its warning ends only by expiring.
  const mayBeIdle = cause._tag === "ProviderFailing" && plan.provers[prover]!.twoHosts
  if (mayBeIdle && recently({ ...spareRefusal, by: ["Provider"] })) return true
  // The pool finds that a proof is invalid which its host has accepted. A resident program may outlast its fault.
  const blamesProver = cause._tag === "StepFailing" && /prove|proof/.test(cause.step)
  if (blamesProver && recently({ by: ["ProverWrong"], lingers: 15 * minute })) return true
  const explanation = explanations[cause._tag]
  return explanation !== undefined && recently(explanation)
}

/** Finds an alarm that no fault explains, or that has outlived its fault. */
export const alarmWithoutCause = (moment: Moment): string | undefined => {
  const found = moment.alarms.find((alarm) => !hasCause(moment, alarm))
  return found && `${found.cause._tag}: ${found.message}`
}

/** For how long the tip may stand while a node that runs all the time has no alarm. */
const longestSilence = ({ hasProven, plan, prover }: Moment): number => {
  // A node cannot know how long its first proof may take.
  const hangs = faultsOf(plan, "ProverHangs").some((fault) => fault.forEver && hits(fault, prover))
  if (hangs && !hasProven) return 62 * minute
  return (faultsOf(plan, "FeeSpike").length > 0 ? 25 : 20) * minute
}

/** Provider faults after which no request about L1's newest block is answered. */
const outages: ReadonlyArray<ProviderFault> = ["unreachable", "hangs", "quotaSpent", "webPage"]

/** Finds a stall or an outage that has lasted without an alarm. */
export const silentStall = (moment: Moment): string | undefined => {
  const { alarmedUntil, alarms, now, plan, prover, runsSince, stallsSince } = moment
  if (alarms.length > 0) return undefined
  const hasLasted = (since: number, seconds: number) => now - Math.max(since, runsSince) > seconds
  const lasts = (seconds: number) => {
    return (fault: Fault) => hits(fault, prover) && hasLasted(fault.at, seconds) && now < endOf(fault)
  }
  if (hasLasted(Math.max(stallsSince, alarmedUntil), longestSilence(moment))) {
    return `the tip has stood since second ${stallsSince}`
  }
  // A node asks the ledger only when the next block is there, and after a start only once it has read L1.
  if (hasLasted(alarmedUntil, 2 * minute) && faultsOf(plan, "LedgerOutage").some(lasts(2 * minute))) {
    return "the ledger has been away for two minutes"
  }
  const away = faultsOf(plan, "Provider").filter(lasts(2 * minute)).filter(({ how }) => outages.includes(how))
  const lost = away.find(lasts(4 * minute))?.providers.find((place) => place < plan.provers[prover]!.providers)
  if (lost !== undefined) return `provider-${lost} has been away for four minutes`
  const places = Array.from({ length: plan.provers[prover]!.providers }, (_, place) => place)
  const areAllAway = places.every((place) => away.some(({ providers }) => providers.includes(place)))
  return areAllAway ? "all L1 providers have been away for two minutes" : undefined
}

/** Finds a wait beyond the target without an alarm. Unlike a stall, such a wait goes on through small updates. */
export const silentWait = ({ alarmedUntil, alarms, lateSince, now, runsSince }: Moment): string | undefined => {
  // A node needs a moment to read L1, and its own outage of L1 needs two minutes to become an alarm.
  const isSilent = alarms.length === 0 && now - Math.max(lateSince, runsSince, alarmedUntil) > 3 * minute
  return isSilent ? `a checkpoint has been late since second ${lateSince}` : undefined
}

/** The alarms that name the part at fault. The first row that fits a fault counts. */
const blame: ReadonlyArray<readonly [Explanation["by"][number], ReadonlyArray<ConditionCode>]> = [
  ["wrongBuild", ["ProofRefused", "ProverFailing", "JobQuarantined"]],
  // A node cannot tell a prover that fails on a right witness from a ledger that serves a wrong one.
  ["refusesWitnesses", ["ProverFailing", "JobQuarantined"]],
  ["ProverWrong", ["ProverFailing"]],
  ["ProverFails", ["ProverFailing"]],
  ["ServiceDown", ["ProofServiceFailing", "ProofBudgetSpent"]],
  ["WorkFails", ["ProverFailing", "JobQuarantined", "ProofServiceFailing", "ProofBudgetSpent"]],
  ["crashingData", ["ProverFailing", "JobQuarantined"]],
  ["wrongParent", ["LedgerUnavailable"]],
  ["LedgerWrong", ["JobQuarantined"]],
  ["DiskFull", ["DatabaseUnavailable"]],
  ["KeyUpgrade", ["ProofsNotTaken"]]
]

/** The faults that have lasted for some seconds, while the node has run and the world has had no other fault. */
const soleFaults = ({ now, plan: { faults }, prover, runsSince }: Moment, seconds: number): ReadonlyArray<Fault> => {
  const recent = faults.filter((fault) => fault.at <= now && endOf(fault) > now - seconds)
  const hasLasted = (fault: Fault) => Math.max(fault.at, runsSince) <= now - seconds && now < endOf(fault)
  return recent.length === 1 ? recent.filter((fault) => hits(fault, prover) && hasLasted(fault)) : []
}

/** Finds a lasting fault of the prover, the ledger, the disk or the clock that no alarm names. */
export const unnamedFault = (moment: Moment): string | undefined => {
  const { alarms, now, plan, stallsSince, storedAt } = moment
  const lacks = (codes: ReadonlyArray<ConditionCode>) => !alarms.some(({ cause }) => codes.includes(cause._tag))
  // A node trusts its clock while most of its peers have the same time.
  const isOutvoted = ({ provers }: FaultOf<"ClockJump">) => 2 * (provers.length - 1) <= plan.provers.length - 1
  const isClockOff = soleFaults(moment, 3 * minute)
    .some((fault) => fault._tag === "ClockJump" && Math.abs(fault.by) >= minute && isOutvoted(fault))
  if (isClockOff && lacks(["ClockOff"]))
    return "its clock has been wrong for three minutes, and it has no alarm ClockOff"
  // A node need not notice a fault of a part that it has no work for.
  const [fault] = now - stallsSince > 10 * minute && mustRecover(plan) ? soleFaults(moment, 10 * minute) : []
  // Rows that a node deletes make room in its database, which then works for a while on a full disk.
  if (fault?._tag === "DiskFull" && now - storedAt < 3 * minute) return undefined
  const [kind, codes] = blame.find(([kind]) => fault !== undefined && isOfKind(fault, kind)) ?? []
  return codes && lacks(codes) ? `${kind} has lasted ten minutes, and it has no alarm ${codes.join(" or ")}` : undefined
}

/** Finds a stall during a fault that must not stop a node. */
export const needlessStall = (moment: Moment): string | undefined => {
  const { now, plan, stallsSince } = moment
  const [fault] = now - stallsSince > 15 * minute ? soleFaults(moment, 15 * minute) : []
  const isHarmless = fault?._tag === "ParkedUpdate" || fault?._tag === "HostDown" || fault?._tag === "ClockJump"
  return isHarmless && mustRecover(plan) && faultsOf(plan, "UnprovableBlock").length === 0
    ? `${fault._tag} stops the tip`
    : undefined
}
