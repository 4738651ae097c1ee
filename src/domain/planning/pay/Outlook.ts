/**
 * What proving costs an operator, and what it earns (OC-3). Amounts are in wei, and times in milliseconds.
 *
 * A block's fees are not its prover's pay: the pot is split, a small one is filled up, and other provers take their
 * part of the blocks. So every figure here comes from `splitPot`, and the break-even is the price at which a day's
 * profit is zero.
 *
 * Example: a block's pot is 0.0002 ETH, and there are 7,200 a day. One of three provers gets a third of the blocks, of
 * the merges, of the updates and of the second proofs. That is 95 % of 0.48 ETH, less its gas and its machine.
 */
import { Duration } from "effect"
import { min } from "effect/BigInt"
import { cappedWei, ProverGas, type ProverPrice, Wei } from "../../Amount.ts"
import type { Header } from "../../Block.ts"
import { refundDue, rulesOf, topUpDue } from "../../contracts/MarketRules.ts"
import type { ProtocolParameters } from "../../contracts/ProtocolParameters.ts"
import { splitPot, submissionCover } from "../../contracts/Rewards.ts"
import { highestPrice } from "../../fees/ProverPrice.ts"
import type { GasMarket } from "../../outbox/GasPolicy.ts"
import { blocksThatFit } from "../../settling/TurnPlan.ts"
import { day } from "../../SpanText.ts"
import { leafPay, type WorkPolicy } from "./ReservationPrice.ts"

const hour = 60 * 60 * 1_000

/** What an update costs its sender on L1. */
export interface UpdateCost {
  readonly blocks: number
  readonly gasCost: bigint
  /** The cost at the low tip, which a node offers first if the update would otherwise lose money. Default: the same. */
  readonly lowGasCost?: bigint
  /** What the settlement fund pays back (RW-11), and the gas that each pot pays for at the base fee (RW-10). */
  readonly refund: bigint
  readonly cover: { readonly gas: number; readonly baseFee: bigint }
}

/**
 * Computes the size, gas cost and refund of a typical update.
 *
 * @param blockTime a slow chain gets smaller updates, because a checkpoint waits only for the node's `patience`
 */
export const updateCostOf = (
  rollup: {
    readonly parameters: ProtocolParameters
    readonly settlementGas: Readonly<Record<"block" | "update", bigint>>
    readonly blockTime: Duration.Duration
    readonly checkpointInterval: number
  },
  settling: { readonly blocksPerUpdate: number; readonly patience: Duration.Duration },
  blockTime: number,
  { baseFee, priorityFee }: GasMarket,
  lowTip: bigint = priorityFee
): UpdateCost => {
  const { parameters, settlementGas } = rollup
  const rules = rulesOf(parameters)
  const untilCheckpoint = rollup.checkpointInterval * Duration.toMillis(rollup.blockTime)
  const wait = Math.max(Duration.toMillis(settling.patience), untilCheckpoint)
  const blocks = Math.min(settling.blocksPerUpdate, Math.max(Math.ceil(wait / blockTime), 1))
  const gas = settlementGas.update + settlementGas.block * BigInt(blocks)
  return {
    blocks,
    gasCost: gas * (baseFee + priorityFee),
    lowGasCost: gas * (baseFee + min(lowTip, priorityFee)),
    refund: refundDue(rules, blocks, baseFee, BigInt(rules.updateInterval)),
    cover: { gas: parameters.submissionGas, baseFee }
  }
}

export interface OutlookOptions {
  /** The newest blocks, whose average counts: at least one. */
  readonly headers: ReadonlyArray<Pick<Header, "number" | "proverGasUsed" | "proverPrice">>
  /** Prover gas of a full block. */
  readonly blockGas: ProverGas
  readonly blockTime: number
  /** The time between two proofs of blocks when all workers are busy. 0 for a service without a limit. */
  readonly proofTime: number
  /** What the machine costs, also while it waits, and what a service takes for a block's proof. */
  readonly costPerHour: bigint
  readonly costPerProof?: bigint | undefined
  readonly pay: Omit<WorkPolicy, "reservationPrice">
  /** The work of a merge, and of the final proof, in proofs of a block. Default: none. */
  readonly otherWork?: { readonly merge: number; readonly submission: number } | undefined
  /** They are taken to be capable, so that all get equal parts. Default: none. */
  readonly otherProvers?: number | undefined
  readonly hasLedRuns?: boolean | undefined
  /** The prover's workers, and the time for a redundant proof. Default: a whole update fits into it. */
  readonly turn?: { readonly workers: number; readonly window: number } | undefined
  /** Default: L1's gas is free. */
  readonly update?: UpdateCost | undefined
}

/** A day of one prover. */
export interface Day {
  /** The blocks that it proves first. */
  readonly blocks: number
  readonly earnings: Readonly<Record<"blocks" | "merges" | "updates" | "secondProofs", bigint>>
  /** L1's gas beyond the refunds. It is negative if those are larger. */
  readonly gas: bigint
  readonly proving: bigint
  readonly profit: bigint
  /** Whether the figures assume that L1 includes updates with the low tip. */
  readonly offersLowTip: boolean
}

/** Prices are in wei per prover gas. */
export interface Outlook {
  /** Null if there is no limit. */
  readonly proofsPerHour: number | null
  readonly costPerProof: bigint
  /** The cost of a proof for each unit of its prover gas. The node compares it with its share of a pot. */
  readonly reservationPrice: bigint
  /** The rollup's price at which a day has neither profit nor loss. */
  readonly breakEvenPrice: bigint
  /** Prover gas of a block. */
  readonly proverGas: bigint
  readonly price: ProverPrice
  /** What a block's proof earns at that price. */
  readonly earnedPerProof: bigint
  /** What the proofs and updates of an hour earn before their costs, if no other prover is faster. */
  readonly earnedPerHour: bigint
  readonly day: Day
}

/**
 * The mean milliseconds between headers, if they show it. A source's batches do not keep the planned time: they end
 * early when they are full, and the team can change their terms.
 */
export const paceOf = (headers: ReadonlyArray<Pick<Header, "timestamp">>): number | undefined => {
  const seconds = Number(headers.at(-1)!.timestamp - headers[0]!.timestamp)
  return seconds > 0 ? 1_000 * seconds / (headers.length - 1) : undefined
}

const million = 1_000_000

/** Multiplies an amount by a fractional count, which is rounded to six decimals. */
const times = (amount: bigint, count: number): bigint => amount * BigInt(Math.round(count * million)) / BigInt(million)

const freeUpdate: UpdateCost = { blocks: 1, gasCost: 0n, refund: 0n, cover: { gas: 0, baseFee: 0n } }

/**
 * Computes one prover's earnings, costs and profit for a day.
 *
 * @param fees the prover fees of each sampled block
 */
const dayAt = (options: OutlookOptions, fees: ReadonlyArray<bigint>): Day => {
  const { blockTime, costPerHour, costPerProof = 0n, hasLedRuns, otherProvers = 0, pay, proofTime } = options
  const { otherWork = { merge: 0, submission: 0 }, update = freeUpdate } = options
  const pots = fees.map((each) => each + topUpDue({ minPot: pay.minPot ?? 0n }, each))
  const pot = cappedWei(pots.reduce((sum, each) => sum + each) / BigInt(pots.length))
  const cover = submissionCover(update.cover.gas, update.cover.baseFee, pot)
  const shares = splitPot(pot, pay.shares, pay.mergeWork, Wei.make(0n), cover)

  const work = 1 + otherWork.merge * (1 - 1 / update.blocks) + otherWork.submission / update.blocks
  const capacity = day / proofTime / work
  const part = day / blockTime / (1 + otherProvers)
  const blocks = Math.min(part, capacity)

  // The holder of a turn earns only for the blocks of others, and uses the turn only if that pays (RW-4).
  const { window, workers } = options.turn ?? { window: Infinity, workers: 1 }
  const speed = {
    hosts: [{ workers, pace: proofTime * workers }],
    assembly: proofTime * workers * (work - 1) * update.blocks
  }
  const ofOthers = otherProvers === 0 ? 0 : hasLedRuns ? 1 : 1 - blocks * blockTime / day
  const foreign = Math.min(ofOthers, blocksThatFit(speed, window) / update.blocks)
  const turnCost = update.gasCost / BigInt(update.blocks) + times(costPerProof, work - 1 + foreign)
  const turnBlocks = times(shares.redundancy, foreign) > turnCost ? Math.min(part, (capacity - blocks) / foreign) : 0

  const earnings = {
    blocks: times(shares.leaf, blocks),
    merges: times(shares.merge, blocks),
    updates: times(shares.submission, blocks),
    secondProofs: times(shares.redundancy, foreign * turnBlocks)
  }
  // In a race, an update also has the proofs of others.
  const ownPart = hasLedRuns ? 1 : blocks * blockTime / day
  const worth = times(times(shares.leaf + shares.merge, ownPart) + shares.submission, update.blocks) + update.refund
  const paid = update.gasCost > worth ? update.lowGasCost ?? update.gasCost : update.gasCost
  const gas = times(paid - update.refund, blocks / update.blocks) + times(update.gasCost, turnBlocks / update.blocks)
  const proving = 24n * costPerHour + times(costPerProof, blocks * work + turnBlocks * (work - 1 + foreign))
  const profit = earnedIn({ earnings }) - gas - proving
  return { blocks: Math.round(blocks), earnings, gas, proving, profit, offersLowTip: paid < update.gasCost }
}

/** Sums a day's earnings from blocks, merges, updates and redundant proofs, in wei and before costs. */
export const earnedIn = ({ earnings }: Pick<Day, "earnings">): bigint =>
  Object.values(earnings).reduce((sum, each) => sum + each)

/** The lowest price that has a property which all higher ones have, too. */
const lowestPrice = (holds: (price: bigint) => boolean): bigint => {
  let low = 0n
  let high: bigint = highestPrice
  while (low < high) {
    const middle = (low + high) / 2n
    if (holds(middle)) high = middle
    else low = middle + 1n
  }
  return low
}

/** Compares what proving costs with what it earns at the price of the newest block. */
export const outlookOf = (options: OutlookOptions): Outlook => {
  const { blockGas, costPerHour, headers, pay, proofTime } = options
  const { number, proverPrice: price } = headers.at(-1)!
  const used = headers.map(({ proverGasUsed }) => proverGasUsed)
  const meanGas = used.reduce((sum: bigint, each) => sum + each, 0n) / BigInt(used.length)
  // Without any traffic, no price changes the pay. So the prices are then for full blocks.
  const proverGas = meanGas || blockGas
  const feesAt = (each: bigint, gas: ReadonlyArray<bigint>): ReadonlyArray<bigint> => gas.map((units) => each * units)
  const costPerProof = (options.costPerProof ?? 0n) + costPerHour * BigInt(Math.ceil(proofTime)) / BigInt(hour)
  const block = { number, proverFees: cappedWei(price * proverGas), proverGas: ProverGas.make(proverGas) }
  return {
    proofsPerHour: proofTime === 0 ? null : Math.floor(hour / proofTime),
    costPerProof,
    reservationPrice: (costPerProof + proverGas - 1n) / proverGas,
    breakEvenPrice: lowestPrice((each) => dayAt(options, feesAt(each, meanGas > 0n ? used : [proverGas])).profit >= 0n),
    proverGas,
    price,
    earnedPerProof: leafPay(block, undefined, { ...pay, reservationPrice: price }),
    earnedPerHour: earnedIn(dayAt({ ...options, otherProvers: 0 }, feesAt(price, used))) / 24n,
    day: dayAt(options, feesAt(price, used))
  }
}
