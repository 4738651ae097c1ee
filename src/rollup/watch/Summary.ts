/**
 * Sums up a rollup from what was read on L1. Pure.
 */
import type { ValidatorKey } from "../../domain/QuorumCertificate.ts"
import { Array, Struct } from "effect"
import type { RollupConfig } from "../../chains/JoinFile.ts"
import { noObjections, type Objections } from "../../chains/l1/contracts/Objections.ts"
import type { CheckpointRegistered } from "../../chains/l1/logs/Events.ts"
import { signalOne } from "../../domain/Block.ts"
import { hasFund, rulesOf } from "../../domain/contracts/MarketRules.ts"
import { depositGas } from "../../domain/fees/FundDeposit.ts"
import { zeroAddress } from "../../domain/Hash.ts"
import { quorumOf } from "../../domain/QuorumCertificate.ts"
import { day } from "../../domain/SpanText.ts"
import { absentAmong, absentLeadersIn } from "./AbsentLeaders.ts"
import { backlogIn, type Events, lastTimeOf, leftoversIn, only, proversIn, timeOf, total } from "./WindowActivity.ts"
import { bookedRunsIn } from "./BookedRuns.ts"
import { growthOf } from "./Growth.ts"
import type { Payer } from "./CurrentPayer.ts"
import { progressOf, type Told } from "./OldestBlock.ts"
import { redundancyIn } from "./Redundancy.ts"
import type { WatchedState } from "./WatchedState.ts"
import type { Deadlines, Runway, Settling, Summary } from "./Status.ts"

/** What a registration of a checkpoint has cost. */
export interface GasSample {
  readonly gasUsed: bigint
  readonly effectiveGasPrice: bigint
}

export interface Reading {
  /** The parameters of the active `StateUpdate` contract, once a successor has been proposed. */
  readonly parameters?: RollupConfig["parameters"] | undefined
  readonly validatorKeys?: ReadonlyArray<ValidatorKey> | undefined
  readonly l1: Summary["l1"]
  /** The timestamp of L1's newest block. On a development chain, `l1.time` runs on without blocks. */
  readonly headTime?: number
  readonly l1State: WatchedState
  /** The window's events, which are complete up to the L1 time `eventsUntil`. */
  readonly events: Events
  readonly eventsUntil: number
  /** It may be older than the window. */
  readonly lastRedundantProofAt?: number | null
  readonly account: Payer | null
  /** The objections to the pending successor. */
  readonly objections?: Objections | undefined
  readonly samples: ReadonlyArray<GasSample>
  readonly settledHeight?: number | null | undefined
}

/** Returns the live checkpoints among the events, newest first. Following the parents leaves out the reverted ones. */
const liveChain = ({ events, l1State }: Reading): ReadonlyArray<CheckpointRegistered> => {
  const known = new Map(only(events, "CheckpointRegistered").map((event) => [event.checkpoint.id, event]))
  const chain: Array<CheckpointRegistered> = []
  for (let at = known.get(l1State.headId); at !== undefined; at = known.get(at.checkpoint.parent)) chain.push(at)
  return chain
}

/** Computes the deadlines by the rules of `Turns.sol`. `null` while no block waits. */
const deadlinesOf = (l1State: WatchedState, now: number): Deadlines | null => {
  const { idleFallback, idleSince, proofDeadline, revertDueAt, turn, turnLength } = l1State
  if (idleSince === 0) return null
  const raceEnd = idleSince + idleFallback
  const deadlineAt = idleSince + proofDeadline
  // No update ends a turn, and new turns wait for the end of the one in which the last update came.
  const isOldTurn = turn.isOn && turn.endsAt - turnLength <= idleSince
  return {
    idleSince,
    turnsAt: isOldTurn ? Math.max(raceEnd, turn.endsAt) : raceEnd,
    deadlineAt,
    revertAt: revertDueAt === 0 ? Math.max(deadlineAt, now) + turnLength : revertDueAt,
    isAnnounced: revertDueAt !== 0
  }
}

/** Returns the median milliseconds from a checkpoint to its update, over the last five updates. Null if unknown. */
const usualDelayOf = (events: Events, chain: ReadonlyArray<CheckpointRegistered>): number | null => {
  const delays = only(events, "StateUpdated").slice(-5).flatMap((update) => {
    const last = chain.findLast(({ checkpoint }) => checkpoint.number >= update.to.number)
    return last === undefined || timeOf(last) > timeOf(update) ? [] : [timeOf(update) - timeOf(last)]
  })
  return delays.sort((one, other) => one - other)[(delays.length - 1) >> 1] ?? null
}

/** Computes the state of settlement: its phase, the settled and checkpointed blocks, the lag and the deadlines. */
const settlingOf = (reading: Reading, chain: ReadonlyArray<CheckpointRegistered>, config: RollupConfig): Settling => {
  const { events, l1, settledHeight, l1State } = reading
  const { hasVerifier, head, idleSince, reverts, tip, turn } = l1State
  const deadlines = deadlinesOf(l1State, l1.time)
  const oldest = chain.findLast(({ checkpoint }) => checkpoint.number > tip)
  const waitsSince = Math.min(oldest === undefined ? head.registeredAt : timeOf(oldest), idleSince || Infinity)
  const lastCheckpointAt = Math.max(head.registeredAt, lastTimeOf(only(events, "CheckpointRegistered")) ?? 0)
  const inTurn = turn.isOn && l1.time < turn.endsAt
  return {
    phase: !hasVerifier
      ? "off"
      : deadlines === null
      ? "idle"
      : inTurn || l1.time >= deadlines.turnsAt
      ? "turn"
      : "race",
    ...l1State.isWoundDown === true && { isWoundDown: true },
    ...Boolean(rulesOf(config.parameters).leadTime) && { hasLedRuns: true },
    holder: inTurn ? turn.holder : null,
    settledBlock: tip,
    ...settledHeight !== undefined && { settledHeight },
    checkpointedBlock: head.number,
    lastCheckpointAt,
    ...lastCheckpointAt <= l1State.deployedAt && head.number === tip && reverts === 0 && { isNew: true },
    lastUpdateAt: lastTimeOf(only(events, "StateUpdated")),
    lag: head.number > tip ? l1.time - waitsSince : 0,
    isLagExact: head.number <= tip || oldest !== chain.at(-1),
    growth: growthOf(leftoversIn(events, l1State), head.number - tip, config),
    usualDelay: usualDelayOf(events, chain),
    deadlines,
    reverts
  }
}

/** Returns the last price paid, from the checkpoints' totals of fees and gas. Headers are not on L1. */
const pricePaid = (chain: ReadonlyArray<CheckpointRegistered>): bigint | null => {
  const newest = chain[0]?.checkpoint.totals
  const before = chain.find(({ checkpoint }) => checkpoint.totalProverGas !== newest?.gas)?.checkpoint.totals
  return newest === undefined || before === undefined ? null : (newest.fees - before.fees) / (newest.gas - before.gas)
}

/** Returns the prover gas per day between the oldest and the newest checkpoint. Null if they span no time. */
const gasPerDayIn = (chain: ReadonlyArray<CheckpointRegistered>): number | null => {
  const newest = chain[0]
  const oldest = chain.at(-1)
  if (newest === undefined || oldest === undefined || timeOf(newest) === timeOf(oldest)) return null
  const gas = newest.checkpoint.totalProverGas - oldest.checkpoint.totalProverGas
  return Math.round(Number(gas) * day / (timeOf(newest) - timeOf(oldest)))
}

/** Returns a balance with its daily cost and the days that it lasts, from the wei spent in the window. */
const runway = (balanceWei: bigint, spent: bigint | null, window: Summary["window"]): Runway => {
  if (window === null || spent === null) return { balanceWei, perDayWei: null, days: null }
  const perDayWei = spent > 0n ? spent * BigInt(day) / BigInt(window.to - window.from) : 0n
  return { balanceWei, perDayWei, days: perDayWei === 0n ? null : Number(balanceWei) / Number(perDayWei) }
}

/**
 * Returns what updates took from a reserve, minus what their pots added. `null` without an update. An update whose logs
 * were skipped counts as an average one.
 */
const drawnFrom = (name: "settlement" | "protocol", all: Events): bigint | null => {
  const skips = only(all, "LogsSkipped").filter(({ onlyDeposits }) => name === "protocol" || onlyDeposits !== true)
  const skipped = new Set(skips.map(({ at }) => at.block))
  const events = all.filter(({ at }) => !skipped.has(at.block))
  const known = only(events, "StateUpdated").length
  if (known === 0) return null
  const taken = only(events, "Released").filter(({ reserve }) => reserve === name)
  const added = only(events, "Reserved").filter(({ lastBlock, reserve }) => reserve === name && lastBlock !== 0)
  const drawn = total(taken) - total(added) - (name === "protocol" ? total(only(events, "Lapsed")) : 0n)
  return drawn * BigInt(only(all, "StateUpdated").length) / BigInt(known)
}

/**
 * Returns the fund's cost in the window, including the blocks that wait. By its payments alone, the fund would seem to
 * last longer while no prover settles.
 */
const fundCostOf = (events: Events): bigint | null => {
  const drawn = drawnFrom("settlement", events)
  const numbers = only(events, "CheckpointRegistered").map(({ checkpoint }) => checkpoint.number)
  const settled = only(events, "StateUpdated").reduce((sum, { from, to }) => sum + to.number - from.number, 0)
  const made = (numbers.at(-1) ?? 0) - (numbers[0] ?? 0)
  return drawn === null || made <= settled ? drawn : drawn * BigInt(made) / BigInt(settled)
}

/**
 * What the window has cost the paying account: prover fees, the fund's cost, and gas. The fall of the balance
 * would need old state, and a top-up would hide it. The account's payments would count an advance as a daily cost.
 */
const costOf = ({ account, events, samples }: Reading): bigint | null => {
  const registered = only(events, "CheckpointRegistered").map(({ checkpoint }) => checkpoint)
  if (registered.length < 2 || samples.length === 0) return null
  // A reverted checkpoint may be ahead of the newest one. One before it has a higher total only if that is false.
  const furthest = registered.filter(({ number }) => number >= registered.at(-1)!.number)
  const before = registered[0]!.totalProverFees
  const fees = furthest.reduce((most, { totalProverFees: each }) => each > most ? each : most, before) - before
  const checkpoints = BigInt(registered.length - 1)
  const paymentGas = depositGas * BigInt(only(events, "Funded").filter(({ by }) => by === account?.address).length)
  const gas = samples.reduce(
    (sum, each) => sum + (checkpoints * each.gasUsed + paymentGas) * each.effectiveGasPrice,
    0n
  )
  return fees + (fundCostOf(events) ?? 0n) + gas / BigInt(samples.length)
}

/**
 * Returns the window's time span. It begins with the oldest event, because a provider may answer for deleted logs with
 * an empty list.
 */
const windowOf = ({ events, eventsUntil: to }: Reading): Summary["window"] => {
  const [oldest] = events
  if (oldest === undefined || timeOf(oldest) >= to) return null
  const skippedBlocks = only(events, "LogsSkipped").filter(({ onlyDeposits }) => onlyDeposits !== true).length
  return { from: timeOf(oldest), to, ...skippedBlocks > 0 && { skippedBlocks } }
}

/** Returns the governor and the pending governor, each null if unset, and the validators' count and quorum. */
const governanceOf = (
  { governor, pendingGovernor, unknownScheme, validatorCount }: WatchedState
): Summary["governance"] => ({
  governor: governor === zeroAddress ? null : governor,
  pendingGovernor: pendingGovernor === zeroAddress ? null : pendingGovernor,
  validators: validatorCount,
  quorum: quorumOf(validatorCount),
  ...unknownScheme && { unknownScheme }
})

/** Returns the scheduled successor with the objections to it, or null if there is none or it has expired. */
const pendingSuccessor = ({ l1, objections = noObjections, l1State: { successor } }: Reading): Summary["successor"] => {
  if (successor === null || l1.time > successor.expiresAt) return null
  const { isDisabled, revivals } = objections
  return {
    ...successor,
    ...Array.isReadonlyArrayNonEmpty(revivals) && { revivals },
    ...isDisabled && { isDisabled }
  }
}

/**
 * Builds the rollup's summary of settlement, provers, governance and money, from an L1 reading and the servers'
 * reports.
 */
export const summarize = (reading: Reading, config: RollupConfig, told: Told): Summary => {
  const { parameters, price } = config
  const { account, events, l1, l1State } = reading
  const { fund, multiplier, reserve } = l1State
  const window = windowOf(reading)
  const chain = liveChain(reading)
  const settling = settlingOf(reading, chain, config)
  const bookedRuns = bookedRunsIn(events, l1State, rulesOf(parameters))
  return {
    l1,
    window,
    settling,
    progress: progressOf(reading, settling, told),
    redundancy: redundancyIn(events, reading.lastRedundantProofAt),
    backlog: backlogIn(events, l1State, window),
    registeredProvers: l1State.proverCount,
    proverOrder: l1State.provers,
    provers: proversIn(events, l1State),
    absentLeaders: bookedRuns ? absentAmong(bookedRuns.missed) : absentLeadersIn(events, l1State, rulesOf(parameters)),
    bookedRuns,
    governance: governanceOf(l1State),
    price: {
      paidWei: pricePaid(chain),
      floorWei: price.floor,
      multiplier: Number(multiplier) / Number(signalOne),
      gasPerDay: gasPerDayIn(chain)
    },
    fund: hasFund(parameters) ? runway(fund, fundCostOf(events), window) : null,
    reserve: runway(reserve, drawnFrom("protocol", events), window),
    account: account && { ...Struct.omit(account, ["balance"]), ...runway(account.balance, costOf(reading), window) },
    owedWei: l1State.owed,
    successor: pendingSuccessor(reading)
  }
}
