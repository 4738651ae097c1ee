/**
 * Finds a rollup's conditions in its summary, and the verdict in the alarms. Pure.
 */
import { Duration, Struct } from "effect"
import type { RollupConfig } from "../../chains/JoinFile.ts"
import { unitFor } from "../../domain/BatchWords.ts"
import { signalOne } from "../../domain/Block.ts"
import type { Condition, ConditionCode } from "../../domain/Condition.ts"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { blockCost } from "../../domain/fees/FundDeposit.ts"
import { day, spanText } from "../../domain/SpanText.ts"
import { counted, gravestFirst, isBlocking, overdueBy, type Verdict } from "../../platform/monitor/Health.ts"
import { fallsBehind } from "./Growth.ts"
import { millis } from "./WatchedState.ts"
import type { Deadlines, Status, Summary } from "./Status.ts"

/**
 * An account's remaining days at which its alarm begins and ends. With one threshold, an estimate would cross it many
 * times.
 */
const lowDays = { begin: 3, end: 4 }

/**
 * The maximum delay of a checkpoint before `CheckpointsStalled`, unless half of `targetLag` allows more. Five long
 * intervals would hide a dead poster for days.
 */
const maxCheckpointDelay = Duration.toMillis("1 hour")

/** Whether at least half of the time from the idle clock's start until the provers' turns has passed. */
const areTurnsNear = ({ idleSince, turnsAt }: Deadlines, time: number): boolean => time >= (idleSince + turnsAt) / 2

/**
 * Yields the conditions for switched-off verifiers, near turns or reverts, late checkpoints and a pending successor.
 */
function* progressConditions(
  { l1: { time }, settling, successor }: Summary,
  rollup: RollupConfig
): Generator<Condition> {
  if (settling.phase === "off") {
    const named = successor && !successor.isDisabled &&
      { successor: successor.contract, ...Struct.pick(successor, ["revivals"]) }
    yield { _tag: "VerifiersOff", ...named, ...Struct.pick(settling, ["isWoundDown"]) }
  }
  if (settling.deadlines !== null) {
    const { deadlineAt, idleSince, isAnnounced, revertAt, turnsAt } = settling.deadlines
    if (areTurnsNear(settling.deadlines, time))
      yield { _tag: "TurnsNear", idle: time - idleSince, left: turnsAt - time }
    const isEarly = isAnnounced && time <= deadlineAt
    if (isEarly) yield { _tag: "EarlyRevert", tip: settling.settledBlock, left: revertAt - time }
    else if (time >= (turnsAt + deadlineAt) / 2) {
      yield { _tag: "RevertNear", tip: settling.settledBlock, left: revertAt - time, isAnnounced }
    }
  }
  const age = time - settling.lastCheckpointAt
  const interval = Duration.toMillis(rollup.blockTime) * rollup.checkpointInterval
  const lateAfter = Math.min(5 * interval, interval + maxCheckpointDelay)
  const patience = Math.max(lateAfter, millis(rollup.parameters.targetLag) / 2, 30_000)
  if (age > patience) yield { _tag: "CheckpointsStalled", age }
  if (successor !== null) {
    const { dueAt, ...named } = successor
    yield { _tag: "SuccessorPending", ...named, left: dueAt - time, isSettlingOff: settling.phase === "off" }
  }
}

/** Yields `SchemeUnknown` while this version cannot verify the validators' signatures. */
function* schemeConditions({ governance: { unknownScheme } }: Summary): Generator<Condition> {
  if (unknownScheme !== undefined) yield { _tag: "SchemeUnknown", scheme: unknownScheme }
}

/** Yields `BacklogGrowing`, unless updates have stopped for long. Then `TurnsNear` applies. */
function* backlogConditions(
  { l1: { time }, settling }: Summary,
  rollup: RollupConfig,
  isRaised: boolean
): Generator<Condition> {
  const { deadlines, growth, lag } = settling
  if (growth === null || deadlines === null || areTurnsNear(deadlines, time)) return
  if (!fallsBehind(growth, lag, rollup, isRaised)) return
  yield { _tag: "BacklogGrowing", blocks: growth.blocks, within: time - growth.since, lag }
}

/**
 * Yields the alarm for a raised price. Its daily cost is that at the floor. Where demand has raised the price, the vote
 * multiplies that too.
 */
function* priceConditions(
  { price: { gasPerDay, multiplier } }: Summary,
  rollup: RollupConfig,
  hasSequencer: boolean
): Generator<Condition> {
  if (multiplier <= 1) return
  const { ceiling, floor } = rollup.price
  const voted = floor * BigInt(Math.round(multiplier * Number(signalOne))) / signalOne
  const isCapped = ceiling !== undefined && voted > ceiling
  const extra = (isCapped ? ceiling : voted) - floor
  const vote = { multiplier, floor, hasSequencer, ...gasPerDay !== null && { dailyCost: extra * BigInt(gasPerDay) } }
  yield isCapped ? { _tag: "PriceAtCeiling", ...vote, ceiling } : { _tag: "PriceRaised", ...vote }
}

/**
 * Yields the conditions for a low settlement fund, unpaid fees, and a payer that is nearly empty or lasts under
 * `leastDays`.
 */
function* moneyConditions(summary: Summary, rollup: RollupConfig, leastDays: number): Generator<Condition> {
  const { account, fund, l1: { baseFeeWei }, owedWei } = summary
  // The poster keeps only a few updates' worth in the fund, so a limit in days would always be missed.
  const rules = rulesOf(rollup.parameters)
  const needed = BigInt(rules.updateBlocks) * blockCost(rules, baseFeeWei)
  if (fund !== null && fund.balanceWei < needed) yield { _tag: "FundRunningOut", holds: fund.balanceWei, needed }
  if (owedWei > 0n) yield { _tag: "FeesUnpaid", owed: owedWei }
  if (account === null) return
  const { address, balanceWei: holds, isGuess = false } = account
  const checkpointCost = rollup.settlementGas.checkpoint * baseFeeWei
  const low = { _tag: "PayerRunningOut", account: address, holds, isGuess, isEmpty: holds < checkpointCost } as const
  // An empty account spends nothing, so its days are soon unknown.
  if (holds <= 10n * checkpointCost) yield { ...low, left: null }
  else if (account.days !== null && account.days < leastDays) yield { ...low, left: account.days * day }
}

/**
 * Returns the conditions about the contracts' deadlines, the validators' scheme, the backlog, the rollup's money and its price. `before` has
 * the conditions of the last summary.
 */
export const conditionsOf = (
  summary: Summary,
  rollup: RollupConfig,
  before: ReadonlyArray<ConditionCode> = [],
  hasSequencer: boolean = false
): ReadonlyArray<Condition> => [
  ...progressConditions(summary, rollup),
  ...schemeConditions(summary),
  ...backlogConditions(summary, rollup, before.includes("BacklogGrowing")),
  ...moneyConditions(summary, rollup, before.includes("PayerRunningOut") ? lowDays.end : lowDays.begin),
  ...priceConditions(summary, rollup, hasSequencer)
]

/**
 * The only alarms that apply after a wind-down. Others would ask for checkpoints, or for ether that no prover can earn.
 */
const afterWindDown: ReadonlyArray<ConditionCode> = ["VerifiersOff", "FeesUnpaid", "SuccessorPending"]

/** Whether a condition is to be reported. After a wind-down, only those in `afterWindDown` are. */
export const stillApplies = ({ settling }: Summary, { _tag }: Condition): boolean =>
  !settling.isWoundDown || afterWindDown.includes(_tag)

/** Returns the verdict's text for a pending successor, which mentions an undone switch-off or a missing verifier. */
const successorHeadline = (successor: Summary["successor"]): string => {
  if (successor?.revivals !== undefined) return "the named successor would undo a switch-off"
  return successor?.isDisabled ? "the named successor has no verifier" : "a successor is named"
}

const l2Unknown = "no validator reports on the L2"

/** Returns the verdict's short text for each alarm code. */
const headlinesOf = (
  { l1: { time }, progress, settling: { deadlines, isWoundDown }, successor }: Summary
): Readonly<Record<string, string>> => ({
  VerifiersOff: isWoundDown ? "the rollup is wound down" : "settling is switched off",
  SettlementOverdue: `a final block has waited for ${spanText(progress.wait ?? 0)}`,
  SettlementLate: "settlement has passed its latency target",
  FinalityStalled: "the chain's blocks do not become final",
  L1FinalityStalled: "L1's blocks do not become final",
  BacklogGrowing: "settlement falls behind",
  BatchesLate: "behind the chain",
  ValidatorBehind: "a validator is behind the chain",
  L2Unreadable: "the validators cannot read the L2",
  ValidatorSilent: progress.heights.head === null ? l2Unknown : "not all validators report on the L2",
  SequencerSilent: "the sequencer does not answer",
  SuccessorPending: successorHeadline(successor),
  SchemeUnknown: "the validators' signatures cannot be verified",
  CheckpointsStalled: "no new checkpoints",
  PriceRaised: "provers have voted the price up",
  PriceAtCeiling: "provers ask for more than the price ceiling",
  FundRunningOut: "the fund is running out",
  RefundTooLow: "the refund does not cover updates",
  PayerRunningOut: "the paying account is running out",
  FeesUnpaid: "provers are not paid in full",
  ...deadlines && {
    TurnsNear: `L1 has waited ${spanText(time - deadlines.idleSince)} for an update`,
    EarlyRevert: "the governor has announced a revert",
    RevertNear: `a revert is possible ${
      deadlines.revertAt > time ? `in ${spanText(deadlines.revertAt - time)}` : "now"
    }`
  }
})

/** The alarms that take precedence in the verdict. They come with a long wait, and are more specific than its alarm. */
const takingPrecedence: ReadonlyArray<ConditionCode> = [
  "SuccessorPending",
  "SchemeUnknown",
  "VerifiersOff",
  "RevertNear",
  "L2Unreadable"
]

/** Says why not all is well, although no alarm is on yet. Undefined if all is well. */
export const doubtOf = (
  { progress: { dueIn, heights, newestBlock, oldest }, settling }: Summary
): string | undefined => {
  if (settling.isWoundDown) return undefined
  if (settling.settledHeight !== undefined && heights.head === null) return l2Unknown
  if (newestBlock?.isLate) return `the L2 has made no block for ${spanText(newestBlock.age)}`
  const late = overdueBy(dueIn)
  if (late === undefined || oldest === null) return undefined
  return `${unitFor(settling.settledHeight).one} ${settling.settledBlock + 1} is ${spanText(late)} overdue`
}

/** Returns the problem with which an alarm's message begins, after the program's name, if it fits into a headline. */
const firstClauseOf = (message: string): string | undefined =>
  /^(?:\w+: )?(.{10,70}?)(?:[:,.;] |$)/.exec(message)?.[1]?.replaceAll("`", "")

/** Returns the verdict, which states the gravest alarm. All is well only with fresh data from L1 and from the L2. */
export const verdictOf = (
  { alarms, isFrozen, isStale, rollup }: Pick<Status, "alarms" | "isFrozen" | "isStale" | "rollup">
): Verdict => {
  const [gravest] = [
    ...takingPrecedence.flatMap((first) => alarms.filter((alarm) => alarm.code === first && isBlocking(alarm))),
    ...gravestFirst(alarms)
  ]
  const level = gravest !== undefined && isBlocking(gravest) ? "blocked" : "warning"
  if (isStale) return { level, text: isFrozen ? "L1 shows no new block" : "L1 cannot be read" }
  if (gravest === undefined) {
    if (rollup === null) return { level: "starting", text: "reading L1" }
    const doubt = doubtOf(rollup)
    return doubt === undefined ? { level: "well", text: "all is well" } : { level: "warning", text: doubt }
  }
  const otherwise = level === "blocked"
    ? firstClauseOf(gravest.message) ?? `blocked by ${counted(alarms.filter(isBlocking).length, "problem")}`
    : `running, with ${counted(alarms.length, "warning")}`
  return { level, text: (rollup && headlinesOf(rollup)[gravest.code]) ?? otherwise }
}
