/**
 * Computes the base fee up to which provers settle a rollup's blocks as fast as they come, and up to which that pays.
 */
import { cappedWei } from "../Amount.ts"
import { hasFund, refundDue, rulesOf } from "../contracts/MarketRules.ts"
import type { ProtocolParameters } from "../contracts/ProtocolParameters.ts"
import { type PotSplit, splitPot, submissionCover } from "../contracts/Rewards.ts"
import { gwei } from "../Ether.ts"
import { countedCost, day } from "../outbox/Budget.ts"
import { type GasMarket, defaultMaxLoss } from "../outbox/GasPolicy.ts"
import { grossBudgetOf } from "../outbox/NetBudget.ts"
import { gasLimit } from "../outbox/TransactionSize.ts"
import { type CallGas, lateUpdateGas, redundantGas, updateGas } from "./CallGas.ts"
import type { L1Fork } from "./ForkGas.ts"
import type { PriceRule } from "./ProverPrice.ts"
import { worstShape } from "./ReceiptGas.ts"

/** A rollup, and the settings that all of its provers have. */
export interface LivenessTerms {
  readonly parameters: ProtocolParameters
  readonly price: Pick<PriceRule, "floor" | "target">
  /** In milliseconds. */
  readonly blockTime: number
  readonly checkpointInterval: number
  readonly gas: CallGas
  readonly fork: L1Fork
  readonly confirmations: number
  /** Whether nodes see their rivals' pending updates. Many providers of L1 do not show them. */
  readonly seesPending?: boolean
  /** Whether nodes have the two providers that must confirm earnings before these offset the budget. */
  readonly confirmsEarnings?: boolean
  /** The tip that providers suggest. Default: a tenth of the base fee. */
  readonly tip?: bigint | undefined
  /** Whether builders refuse less. */
  readonly needsTip?: boolean
  readonly settling: {
    readonly blocksPerUpdate: number
    readonly maxBlocks: number
    readonly maxFeePerGas: bigint
    readonly dailyBudget: bigint
    readonly grossDailyBudget?: bigint | undefined
    readonly maxLoss?: bigint | undefined
    readonly redundancy: boolean
  }
}

export interface LiveLimit {
  /** In wei per gas. */
  readonly baseFee: bigint
  /** The node's setting that ends it. */
  readonly limitedBy: "dailyBudget" | "grossDailyBudget" | "maxFeePerGas" | "maxLoss" | "maxBlocks"
}

/** Returns L1's gas prices at a base fee. By default, the priority fee is a tenth of it. */
export const usualMarket = (baseFee: bigint, priorityFee: bigint = baseFee / 10n): GasMarket => ({
  baseFee,
  priorityFee
})

/** Returns the wei that `gas` costs at a base fee plus the terms' tip, which is a tenth of the base fee by default. */
const costOf = ({ tip }: LivenessTerms, gas: bigint, baseFee: bigint): bigint =>
  gas * (baseFee + usualMarket(baseFee, tip).priorityFee)

/**
 * Returns the terms with the default priority fee, which a node offers where the suggested one would make a loss
 * (ND-3).
 */
const atLowestTip = (terms: LivenessTerms): LivenessTerms => terms.needsTip ? terms : { ...terms, tip: undefined }

/** The highest base fee, up to 2^50 wei, at which a condition holds that holds at all lower ones. */
const highestFee = (holds: (baseFee: bigint) => boolean): bigint => {
  let fee = 0n
  for (let bit = 1n << 49n; bit > 0n; bit >>= 1n) if (holds(fee + bit)) fee += bit
  return fee
}

/** Returns the number of blocks in a typical update: `blocksPerUpdate`, capped at `maxBlocks`. */
const usualBlocks = ({ settling }: LivenessTerms): number => Math.min(settling.blocksPerUpdate, settling.maxBlocks)

/**
 * Returns the L1 gas of a typical update, with an ancestry proof unless its size is a multiple of the checkpoint
 * interval.
 */
const usualUpdate = (terms: LivenessTerms): bigint => {
  return updateGas(terms.gas, usualBlocks(terms), usualBlocks(terms) % terms.checkpointInterval === 0)
}

/** The pot of a block at the target and the floor. */
const usualPot = ({ parameters, price }: LivenessTerms, baseFee: bigint): PotSplit => {
  const pot = cappedWei(price.floor * price.target)
  const cover = submissionCover(parameters.submissionGas, baseFee, pot)
  return splitPot(pot, parameters.shares, false, cappedWei(0n), cover)
}

/** Whether a turn-holder that proved its share of an update's blocks earns the gas of a redundant proof. */
const turnsPay = (terms: LivenessTerms, provers: number, baseFee: bigint): boolean => {
  const blocks = usualBlocks(terms)
  const prize = usualPot(terms, baseFee).redundancy * BigInt(blocks * (provers - 1)) / BigInt(provers)
  return terms.settling.redundancy && prize >= costOf(terms, redundantGas(terms.gas, blocks), baseFee)
}

/**
 * How many provers send an update that comes too late. In the worst case, all but one do. With a settlement fund,
 * their head starts are longer than a block of L1.
 */
const losersOf = ({ parameters, seesPending }: LivenessTerms, provers: number): bigint =>
  seesPending || hasFund(parameters) ? 0n : BigInt(provers - 1)

/** The most that a transaction can cost. A node's first offer leaves room for the base fee to double. */
const worstCostOf = (terms: LivenessTerms, gas: bigint, baseFee: bigint): bigint =>
  costOf(terms, gasLimit(gas), baseFee) + gasLimit(gas) * baseFee

/** What the usual update earns its submitter, if that has proven one of so many parts of its blocks. */
const earningsOf = (terms: LivenessTerms, baseFee: bigint, parts: number): bigint => {
  const blocks = usualBlocks(terms)
  const { leaf, submission } = usualPot(terms, baseFee)
  const distance = worstShape(blocks, terms.checkpointInterval).headers
  const refund = refundDue(rulesOf(terms.parameters), blocks, baseFee, 0n, { distance })
  return refund + (submission + leaf / BigInt(parts)) * BigInt(blocks)
}

/** The limits that each prover needs to keep up. */
export interface Budgets {
  readonly dailyBudget: bigint
  readonly grossDailyBudget: bigint
}

/** How many periods of L1's finality a day has. Earnings are final after about a hundredth of a day on Ethereum. */
const finalitiesADay = 96n

/**
 * Returns the net and gross daily gas budgets, in wei, that each prover needs to keep up at a base fee. `withTurns`
 * adds a redundant proof for each update.
 */
const budgetsFor = (terms: LivenessTerms, provers: number, baseFee: bigint, withTurns: boolean): Budgets => {
  const blocks = usualBlocks(terms)
  const gas = usualUpdate(terms)
  const daily = (each: bigint) => each * BigInt(Math.ceil(day / (terms.blockTime * blocks))) / BigInt(provers)
  const lost = countedCost(
    "done",
    costOf(terms, lateUpdateGas(blocks, terms.fork), baseFee),
    worstCostOf(terms, gas, baseFee)
  )
  const spent = daily(
    costOf(terms, gas + (withTurns ? redundantGas(terms.gas, blocks) : 0n), baseFee) + losersOf(terms, provers) * lost
  )
  const earned = terms.confirmsEarnings === true ? daily(earningsOf(terms, baseFee, 1)) : 0n
  const offset = earned - earned / finalitiesADay
  // A node signs only what fits at its worst cost.
  const next = worstCostOf(terms, gas, baseFee)
  return { dailyBudget: next + (spent > offset ? spent - offset : 0n), grossDailyBudget: next + spent }
}

/** Milliseconds between Ethereum's blocks. */
const l1BlockTime = 12_000

/** Whether updates can be as fast as blocks. A node sends nothing until its last transaction is confirmed. */
export const keepsPace = (terms: LivenessTerms, provers: number): boolean => {
  const { blockTime, confirmations, seesPending, settling } = terms
  const largest = settling.maxBlocks - settling.maxBlocks % usualBlocks(terms)
  return largest * blockTime >= l1BlockTime * Math.max(confirmations / (seesPending ? provers : 1), 1)
}

/** The budgets that each of so many provers needs to keep up at a base fee. */
export const budgetsNeeded = (terms: LivenessTerms, provers: number, baseFee: bigint): Budgets =>
  budgetsFor(terms, provers, baseFee, turnsPay(terms, provers, baseFee))

/** The budgets that the provers have. */
export const budgetsOf = ({ settling }: LivenessTerms): Budgets => ({
  dailyBudget: settling.dailyBudget,
  grossDailyBudget: grossBudgetOf(settling)
})

/** Returns the highest base fee at which each prover's daily gas fits into the budget that `limitedBy` names. */
const withinBudget = (terms: LivenessTerms, provers: number, limitedBy: keyof Budgets): LiveLimit => {
  const budget = budgetsOf(terms)[limitedBy]
  const within = (withTurns: boolean) =>
    highestFee((fee) => budgetsFor(terms, provers, fee, withTurns)[limitedBy] <= budget)
  // Redundant proofs take from the same budget, as long as they pay.
  return { baseFee: within(turnsPay(terms, provers, within(true))), limitedBy }
}

/** Returns the highest base fee at which a typical update loses its submitter at most `maxLoss` wei. */
const withinLoss = (terms: LivenessTerms, provers: number, maxLoss: bigint): LiveLimit => ({
  baseFee: highestFee((fee) => costOf(terms, usualUpdate(terms), fee) <= earningsOf(terms, fee, provers) + maxLoss),
  limitedBy: "maxLoss"
})

/** The base fee up to which the limits of so many provers' nodes delay no update beyond their patience. */
export const liveUpTo = (terms: LivenessTerms, provers: number): LiveLimit => {
  if (!keepsPace(terms, provers)) return { baseFee: 0n, limitedBy: "maxBlocks" }
  const { maxFeePerGas, maxLoss = defaultMaxLoss } = terms.settling
  const limits: ReadonlyArray<LiveLimit> = [
    withinBudget(terms, provers, "dailyBudget"),
    withinBudget(terms, provers, "grossDailyBudget"),
    { baseFee: highestFee((fee) => costOf(terms, 1n, fee) <= maxFeePerGas), limitedBy: "maxFeePerGas" },
    withinLoss(atLowestTip(terms), provers, maxLoss)
  ]
  return limits.reduce((lowest, each) => each.baseFee < lowest.baseFee ? each : lowest)
}

/**
 * The base fee up to which blocks at the target and the floor pay their provers for gas and proving.
 *
 * @param provingCost of one block, in wei
 */
export const paysUpTo = (terms: LivenessTerms, provers: number, provingCost: bigint): bigint =>
  highestFee((baseFee) => {
    const earned = earningsOf(terms, baseFee, 1) - provingCost * BigInt(usualBlocks(terms))
    return earned >=
      costOf(
        atLowestTip(terms),
        usualUpdate(terms) + losersOf(terms, provers) * lateUpdateGas(usualBlocks(terms), terms.fork),
        baseFee
      )
  })

/**
 * Describes the base fees up to which the rollup is live, with three provers and with one, and up to which settling
 * pays. If three provers fall behind at every base fee, says only that.
 */
export const explainLiveness = (terms: LivenessTerms): string => {
  const one = liveUpTo(terms, 1)
  const three = liveUpTo(terms, 3)
  if (three.limitedBy === "maxBlocks") {
    return "on an L1 with Ethereum's pace, blocks come faster than updates of `settling.maxBlocks` at any base fee"
  }
  return `the rollup is live up to a base fee of ${gwei(three.baseFee, 3)} with three provers, ` +
    `and ${gwei(one.baseFee, 3)} with one (their limit is \`settling.${three.limitedBy}\`). ` +
    `Above ${gwei(paysUpTo(terms, 3, 0n), 3)}, gas costs three provers more than blocks earn at the floor`
}

/** What the limit for three provers would be with the other number of L1 providers: one in place of two, or two. */
export const explainProviders = (terms: LivenessTerms): string => {
  const hasTwo = terms.confirmsEarnings === true
  const { baseFee } = liveUpTo({ ...terms, confirmsEarnings: !hasTwo }, 3)
  const other = baseFee === liveUpTo(terms, 3).baseFee ? "the same base fee" : gwei(baseFee, 3)
  return "Earnings offset a node's budget only if two L1 providers confirm them: " +
    `with ${hasTwo ? "one provider" : "two providers"} each, three provers keep it live up to ${other}`
}
