/**
 * Puts a summary into words, the same for the terminal and the page.
 */
import { ether, gwei, shortAmount } from "../../domain/AmountText.ts"
import { heightText, type Unit, unitFor } from "../../domain/BatchWords.ts"
import { countOf } from "../../domain/CountText.ts"
import { shareText } from "../../domain/ShareText.ts"
import { day, spanText } from "../../domain/SpanText.ts"
import { overdueBy } from "../../platform/monitor/Health.ts"
import type { ProverRecord, Runway, Status, Summary } from "./Status.ts"
import { devnetName } from "../../domain/DevnetNames.ts"

export interface Figure {
  readonly name: string
  readonly value: string
  readonly note: string
  /** The code of the alarm that is about this figure. */
  readonly alarm?: string
  /** The code of a milder one, which comes before it. */
  readonly warning?: string
  readonly address?: string | undefined
}

const unknown = "unknown"

/** Returns the noun for what L1 settles: batches for a rollup with a source, and otherwise blocks. */
export const unitIn = ({ settling }: Summary): Unit => unitFor(settling.settledHeight)

/** Formats the span from a time in milliseconds to L1's current time, followed by "ago". */
const ago = ({ l1 }: Summary, at: number): string => `${spanText(l1.time - at)} ago`

/** Completes "in" or "over". Undefined without a window. */
export const windowText = (summary: Summary): string | undefined => {
  if (summary.window === null) return undefined
  const { from, to } = summary.window
  return to === summary.l1.time ? `the last ${spanText(to - from)}` : `${spanText(to - from)} until ${ago(summary, to)}`
}

/** Says in two sentences how far L1 has settled and how far the checkpoints reach, and when each last moved. */
export const progressText = (summary: Summary): string => {
  const { checkpointedBlock, lastCheckpointAt, lastUpdateAt, settledBlock, settledHeight } = summary.settling
  const { one } = unitIn(summary)
  const settled = settledBlock === 0
    ? `Nothing${
      typeof settledHeight === "number" ? ` after the chain's block ${settledHeight}` : ""
    } is settled on L1 yet`
    : `L1 has settled up to ${one} ${settledBlock}${heightText(settledHeight)}${
      lastUpdateAt === null ? "" : ` (${ago(summary, lastUpdateAt)})`
    }`
  if (summary.settling.isNew) {
    return `${settled}. The rollup was deployed ${ago(summary, lastCheckpointAt)}, and has no checkpoint yet.`
  }
  return `${settled}. Checkpoints reach ${one} ${checkpointedBlock}, and the last came ${
    ago(summary, lastCheckpointAt)
  }.`
}

const stageTexts = { unbatched: "a batch", batched: "a checkpoint", checkpointed: "the provers" }

/** Returns the figure "settlement latency": how long the oldest final block has waited, for what, and the target. */
const waitFigure = ({ progress: { dueIn, isWaitExact, oldest, plannedWait, wait } }: Summary): Figure => {
  const figure = { name: "settlement latency", alarm: "SettlementOverdue", warning: "SettlementLate" }
  const planned = `the target is ${spanText(plannedWait)}`
  if (wait === null) return { ...figure, value: unknown, note: `no server tells whether blocks wait; ${planned}` }
  if (oldest === null) return { ...figure, value: "none", note: `all final blocks are settled; ${planned}` }
  const block = oldest.block === null ? "the oldest final block" : `block ${oldest.block}`
  const late = overdueBy(dueIn)
  const pace = late === undefined
    ? ""
    : `; at the pace of the last updates, it would have settled ${spanText(late)} ago`
  const note = `${block} waits for ${stageTexts[oldest.stage]}${pace}; ${planned}`
  return { ...figure, value: `${isWaitExact ? "" : "at least "}${spanText(wait)}`, note }
}

/** Returns each stage of settlement with the last block that has reached it. A sequencer reports only the last two. */
export const wayOf = ({ progress: { heights }, settling }: Summary): ReadonlyArray<readonly [string, string]> =>
  Object.entries(heights)
    .filter(([, height]) => height !== null || settling.settledHeight !== undefined)
    .map(([step, height]) => [step, height === null ? unknown : height.toLocaleString("en")])

/**
 * Returns a validator's figures: its role, its newest batch and, unless it is a mirror, its last signature. Empty for
 * other programs.
 */
export const validatorFigures = ({ alarms, sourceLag, validator }: Status): ReadonlyArray<Figure> => {
  if (validator === undefined) return []
  const { isSeated, lastSigned, newestBatch, publicKey } = validator
  const late = alarms.some(({ code }) => code === "BatchesLate") && typeof sourceLag === "number"
  const batch = {
    name: "newest batch",
    value: `${newestBatch}`,
    note: late ? `${spanText(sourceLag)} behind its node` : "made from this validator's own node",
    alarm: "BatchesLate"
  }
  if (publicKey === null) return [{ name: "role", value: "mirror", note: "it has no key, and signs nothing" }, batch]
  const key = `its key ends in ${publicKey.slice(-10)}`
  return [
    isSeated
      ? { name: "role", value: "validator", note: `${key}; L1's validator set has it` }
      : { name: "role", value: "not in the set", note: `${key}; it signs once a hand-over has put it into L1's set` },
    batch,
    {
      name: "last signature",
      value: lastSigned === null ? "none" : `batch ${lastSigned}`,
      note: "it signs when a poster asks",
      alarm: "SigningRecordIncomplete"
    }
  ]
}

/** Returns the figures that say when the provers' turns begin, and when a revert is first possible. */
const deadlineFigures = ({ bookedRuns, l1: { time }, settling }: Summary): Array<Figure> => {
  const { deadlines, hasLedRuns, holder, phase, reverts, settledHeight } = settling
  const past = reverts === 0 ? "" : `; ${reverts} ${reverts === 1 ? "revert" : "reverts"} so far`
  if (deadlines === null) {
    const note = phase === "off"
      ? "all verifiers are off"
      : `the clock runs only while ${unitFor(settledHeight).many} wait`
    return [{ name: "turns", value: "not due", note }, { name: "earliest revert", value: "not due", note: note + past }]
  }
  const { deadlineAt, isAnnounced, revertAt, turnsAt } = deadlines
  const when = (at: number): string => at > time ? `in ${spanText(at - time)}` : "now"
  const isLed = hasLedRuns && bookedRuns?.next !== null
  const turns = phase === "race"
    ? {
      value: when(turnsAt),
      note: `until then, ${isLed ? "a run's leader may settle first" : "any prover may settle"}`
    }
    : {
      value: "now",
      note: holder === null ? "the race is over" : "a prover holds the turn",
      address: holder ?? undefined
    }
  const announcement = isAnnounced
    ? "announced; an update cancels it"
    : `only if no update comes; it can be announced ${when(deadlineAt)}`
  return [
    { name: "turns", ...turns, alarm: "TurnsNear" },
    { name: "earliest revert", value: when(revertAt), note: announcement + past, alarm: "RevertNear" }
  ]
}

/** Returns the figure for the share of the window's updates that have a redundant proof. */
const redundancyFigure = (summary: Summary): Figure => {
  const { lastProofAt, proven, share, updates } = summary.redundancy
  const name = "redundant proofs"
  const newest = lastProofAt === null ? "" : `; the newest came ${ago(summary, lastProofAt)}`
  const window = windowText(summary)
  if (share === null || window === undefined)
    return { name, value: unknown, note: `L1 shows no recent update${newest}` }
  return { name, value: shareText(share), note: `for ${proven} of ${countOf(updates, "update")} in ${window}${newest}` }
}

/** Returns the figure for the age of the L2's newest block, if a validator reports it. */
const newestBlockFigures = ({ progress: { heights, newestBlock } }: Summary): ReadonlyArray<Figure> => {
  if (newestBlock === undefined) return []
  const note = `it has the number ${heights.head}${newestBlock.isLate ? "; blocks usually come much sooner" : ""}`
  return [{ name: "newest L2 block", value: `${spanText(newestBlock.age)} ago`, note, alarm: "SourceIdle" }]
}

/** Returns the figures for the settlement latency, the L2's newest block, the deadlines, the redundant proofs and any coming terms. */
export const settlingFigures = (summary: Summary): ReadonlyArray<Figure> => {
  const { termsChangeAt } = summary.progress
  const terms = { name: "new terms", value: `from batch ${termsChangeAt}`, note: "`lignum terms` shows them" }
  return [
    waitFigure(summary),
    ...newestBlockFigures(summary),
    ...deadlineFigures(summary),
    redundancyFigure(summary),
    ...termsChangeAt === null ? [] : [terms]
  ]
}

/** Says how long a balance lasts, with a note of its amount and its daily cost. */
const runwayText = (summary: Summary, { balanceWei, days, perDayWei }: Runway): Pick<Figure, "note" | "value"> => {
  const holds = `holds ${ether(balanceWei)}`
  const window = windowText(summary)
  const or = (value: string): string => balanceWei === 0n ? "empty" : value
  if (perDayWei === null) return { value: or(unknown), note: `${holds}; too few events to say how long it lasts` }
  if (days === null) return { value: or("not shrinking"), note: `${holds}; no net spending in ${window}` }
  return {
    value: or(days >= 730 ? "lasts for years" : `lasts ${spanText(days * day)}`),
    note: `${holds}; costs ${shortAmount(perDayWei)} a day; measured over ${window}`
  }
}

/**
 * Returns the figures for the paying account, the settlement fund, the protocol reserve and the price of prover gas.
 */
export const moneyFigures = (summary: Summary): ReadonlyArray<Figure> => {
  const { account, fund, price: { floorWei, multiplier, paidWei }, reserve } = summary
  const payer = account === null
    ? { value: unknown, note: "L1 shows no recent payment; `lignum watch --account` names the account" }
    : { ...runwayText(summary, account), address: account.address }
  const funded = fund === null ? { value: "none", note: "this rollup refunds no gas" } : runwayText(summary, fund)
  const refill = fund === null ? "" : "; the paying account refills it"
  return [
    { name: "paying account", ...payer, alarm: "PayerRunningOut" },
    { name: "settlement fund", value: funded.value, note: funded.note + refill, alarm: "FundRunningOut" },
    { name: "protocol reserve", ...runwayText(summary, reserve) },
    {
      name: "price of prover gas",
      value: paidWei === null ? unknown : gwei(paidWei),
      note: `the floor is ${gwei(floorWei)}; the price votes' multiplier is ${Number(multiplier.toFixed(2))}`
    }
  ]
}

/** A prover's short name. A devnet's provers have the same names everywhere. */
export const proverName = (address: string, chainId: number): string =>
  devnetName(address, chainId) ?? address.slice(0, 8)

const shownMisses = 6

/** Yields the figures for the next booked run's leader and deputy, and for the newest missed runs. */
function* bookingFigures(
  summary: Summary,
  chainId: number,
  booked: NonNullable<Summary["bookedRuns"]>
): Generator<Figure> {
  const { count, missed, next } = booked
  const { one } = unitIn(summary)
  if (next === null) yield { name: "next leader", value: "none", note: "no prover has booked a run, so any may settle" }
  else {
    const holder = (name: string, address: typeof next.leader, note: string): Figure => ({
      name,
      value: proverName(address, chainId),
      note,
      address
    })
    yield holder(
      "next leader",
      next.leader,
      `leads up to ${one} ${next.lastBlock}; provers have booked ${countOf(count, "run")}`
    )
    if (next.deputy) yield holder("its deputy", next.deputy, "it may settle if the leader is late")
  }
  for (const { at, lastBlock, prover, runs } of missed.slice(-shownMisses)) {
    const note = `another prover settled ${one} ${lastBlock} for it, ${ago(summary, at)}`
    yield { name: "missed", value: countOf(runs, "run"), note, address: prover }
  }
}

/** Yields the figures on who governs, who leads, and who should lead and does not. */
export function* roleFigures(summary: Summary, chainId: number): Generator<Figure> {
  const { absentLeaders, bookedRuns, governance } = summary
  const { governor, pendingGovernor, quorum, validators } = governance
  const signers = `${quorum} of ${validators} validators`
  yield governor
    ? { name: "governed by", value: "a governor", note: `${signers} certify checkpoints`, address: governor }
    : { name: "governed by", value: "the validators", note: `${signers} decide everything` }
  if (pendingGovernor) {
    yield { name: "next governor", value: "named", note: "it can take the role at any time", address: pendingGovernor }
  }
  if (bookedRuns) return yield* bookingFigures(summary, chainId, bookedRuns)
  for (const address of absentLeaders) {
    yield {
      name: "leader",
      value: "absent",
      note: "its runs are late; ask it to restart its node, or to leave",
      address
    }
  }
}

/** Says how many provers are registered, and how many have worked in the window. */
export const proversText = (summary: Summary): string => {
  const window = windowText(summary)
  const { lastUpdateAt } = summary.settling
  const active = summary.provers.filter(({ earnedWei, updates }) => earnedWei > 0n || updates > 0).length
  const work = window === undefined
    ? "their work is unknown, because L1 shows no recent events"
    : `${active} worked in ${window}${lastUpdateAt === null ? "" : `, most recently ${ago(summary, lastUpdateAt)}`}`
  const skipped = summary.window?.skippedBlocks
  const gap = skipped === undefined ? "" : `, without the credits in ${countOf(skipped, "crowded L1 block")}`
  return `${summary.registeredProvers} registered; ${work}${gap}`
}

/** Returns the column headings of the provers' table. */
export const proverColumns = (summary: Summary): ReadonlyArray<string> => {
  return ["share", unitIn(summary).many, "earned", "updates", "last update"]
}

/** Formats a prover's table row in the order of `proverColumns`. All cells say "unknown" without a window. */
export const proverCells = (summary: Summary, prover: ProverRecord): ReadonlyArray<string> =>
  summary.window === null ? proverColumns(summary).map(() => unknown) : [
    prover.share === null ? "none" : `${Math.round(100 * prover.share)} %`,
    `${prover.blocks}`,
    ether(prover.earnedWei),
    `${prover.updates}`,
    prover.lastUpdateAt === null ? "none" : ago(summary, prover.lastUpdateAt)
  ]
