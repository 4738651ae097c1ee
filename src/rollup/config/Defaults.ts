/**
 * The defaults of `rollup.json`. `Resolve.ts` ranks them, and `DerivedSizes.ts` searches for the sizes. Pure.
 *
 * A new rollup's defaults follow from its kind and its other values, so they stay safe when the team changes those.
 *
 * Example: the manual's sample chain states only its price of 0.001 gwei. It gets a settlement fund, led runs, a
 * ceiling of 0.004 gwei, an age bonus of a tenth of a full pot, and a bond of a week's fees.
 */
import { Duration } from "effect"
import { defaultParameters, ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { RewardShares } from "../../domain/contracts/Rewards.ts"
import { isPublicTestnet } from "../../domain/DevelopmentChain.ts"
import { safeBonusCap, safeCeiling, safeReserve, safeSignalStep } from "../../domain/fees/CostRise.ts"
import { amsterdamDayOn } from "../../domain/fees/ForkGas.ts"
import type { UpdateSize } from "../../domain/fees/MarketSizing.ts"
import { usualFloor } from "../../domain/fees/ProverPrice.ts"
import type { ProverPrice, Wei } from "../../domain/Amount.ts"
import { defaultSignalDelay } from "../../domain/source/SourceChain.ts"
import { day } from "../../domain/SpanText.ts"
import { costOf, type Plan } from "../forecast/Forecast.ts"
import { proposeLeaderProofTime } from "../forecast/Runs.ts"
import { proposeBond } from "../forecast/Sharing.ts"
import { proposeIdle } from "../forecast/VoteTime.ts"
import { marketIn, overlay, type RollupValues } from "./RollupValues.ts"

/** The design's own parameters, with the voting period of a rollup without a fund. */
export const newParameters = new ProtocolParameters({ ...defaultParameters, signalEpoch: 15 * 60 })

/** The size of the provers' updates in a rollup without a fund. */
export const usualUpdateSize: UpdateSize = { blocksPerUpdate: 8, maxBlocks: 16 }

export const usualSettleWithin: Duration.Duration = Duration.hours(1)

/** The fund's advance grows with this fee, and a test rollup can wait for cheaper gas. */
export const usualHighestBaseFee = (chainId: number = 1): bigint => (isPublicTestnet(chainId) ? 20n : 100n) * 10n ** 9n

/** A bond of test ether deters no one, however large it is. */
const testnetBond = 10n ** 16n

/** Any prover can take the shares of merges and submission. So they are small where leaves are assigned. */
const assignedShares = new RewardShares({ leaf: 8_300, merge: 150, submission: 50, redundancy: 1_000, reserve: 500 })

/** Returns the defaults that a settlement fund changes or adds. */
const fundDefaults = (values: RollupValues): RollupValues => {
  const market = marketIn(values)
  if (market === undefined) return {}
  const countsVotesAtOnce = market.signalIdle !== undefined && Duration.isZero(market.signalIdle)
  return {
    market: { highestBaseFee: usualHighestBaseFee(values.l1?.chainId), rollover: true, assignedBlocks: false },
    parameters: {
      // The fund refunds the gas, so the pots do not.
      submissionGas: 0,
      // Each raise costs users a wait. So raises follow each other quickly, and last long.
      ...!countsVotesAtOnce && { signalEpoch: 600 },
      ...!countsVotesAtOnce && values.parameters?.signalMax === undefined && { signalDecay: 990_000 },
      ...market.assignedBlocks && { shares: assignedShares }
    }
  }
}

/**
 * Returns the defaults of the lowest rank. A deployment that has recorded no values also gets them, so they must stay
 * as earlier releases had them.
 */
export const baseDefaults = (values: RollupValues): RollupValues =>
  overlay(fundDefaults(values), {
    parameters: { ...newParameters },
    price: { floor: usualFloor, backlog: false },
    settling: usualUpdateSize,
    ...values.source && { source: { signalDelay: defaultSignalDelay } }
  })

/**
 * Returns a new rollup's defaults that depend on no size: a fund, and with a source also the rules for batches, a price
 * that ignores demand, and `settleWithin` if a size is left open.
 */
export const newRollupRules = ({ blockGas, blockTime, checkpointInterval, source }: RollupValues): RollupValues => ({
  market: {},
  ...source && {
    source: { carryOverflow: true, closeOnPause: true },
    // The users of an existing chain never see lignum's price, so it ignores demand.
    price: { demand: false },
    ...[blockGas, blockTime, checkpointInterval].includes(undefined) && { settleWithin: usualSettleWithin }
  }
})

/** Returns the amounts that suit a new rollup's price and sizes. */
export const safeAmounts = (values: RollupValues, plan: Plan): RollupValues => {
  const { blockGas, parameters, price: { floor }, settling } = plan.terms
  const bonusCap = values.parameters?.bonusCap ?? safeBonusCap(floor * BigInt(blockGas))
  const isTestnet = isPublicTestnet(values.l1?.chainId ?? 1)
  const bond = isTestnet ? testnetBond : proposeBond(parameters, costOf(plan).proverFees)
  // `CompleteTerms.ts` checks the ranges of these amounts.
  return {
    price: { ceiling: safeCeiling(floor) as ProverPrice },
    reserve: safeReserve({ ...parameters, bonusCap }, settling.blocksPerUpdate) as Wei,
    parameters: {
      bonusCap: bonusCap as Wei,
      signalStep: Math.min(safeSignalStep, parameters.signalMax),
      bond: bond as Wei
    }
  }
}

/** Returns the times that suit a new rollup's led runs, and nothing for the open race. */
export const ledRunDefaults = ({ terms, workload }: Plan, encodeTime: number | undefined): RollupValues => {
  const signalIdle = proposeIdle(terms.parameters, encodeTime)
  if (signalIdle === undefined) return {}
  const proofTime = workload && Math.min(proposeLeaderProofTime(terms, workload), day)
  return {
    market: {
      // A file can state at most a day. Very slow blocks need more, which the market's own rule gives them.
      ...Duration.toMillis(signalIdle) <= day && { signalIdle },
      ...proofTime !== undefined && { leaderProofTime: Duration.seconds(Math.ceil(proofTime / 1_000)) }
    },
    // A prover is paid only for its own runs. Until it may vote, a rise in cost would stop settlement (FM-3).
    parameters: { minUpdates: 1 }
  }
}

/**
 * Returns the fork that L1 has scheduled, if the rollup has a fund. A deployment and an upgrade both measure the
 * refund, which must cover that fork.
 */
export const scheduledFork = (values: RollupValues): RollupValues => {
  const isScheduled = amsterdamDayOn(values.l1?.chainId ?? 0) !== undefined
  return isScheduled && marketIn(values) ? { market: { fork: "Amsterdam" } } : {}
}
