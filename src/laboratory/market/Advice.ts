/**
 * Finds the parameters to change if a run is late, or if its provers lose money. The caller runs the changed setting.
 */
import { Array, Duration } from "effect"
import { formatEther, formatGwei } from "viem/utils"
import { ProverPrice, Wei } from "../../domain/Amount.ts"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { budgetsNeeded, budgetsOf, liveUpTo, paysUpTo, usualMarket } from "../../domain/fees/Liveness.ts"
import { advanceFor } from "../../domain/fees/MarketSizing.ts"
import { highestPrice } from "../../domain/fees/ProverPrice.ts"
import { highestBaseFeeLimit, lowestBaseFee } from "../../rollup/MarketTerms.ts"
import type { Outcome } from "./Books.ts"
import { withHighestBaseFee } from "./Variants.ts"
import { livenessTermsOf, type Market, marketOf, racerCount, type Setting } from "./Market.ts"
import type { ProverGroup } from "./Scenario.ts"

export interface Change {
  /** Where the field is: in the rollup's file, or in each prover's configuration. */
  readonly file: "rollup.json" | "prover.json"
  readonly field: string
  readonly value: string | number
  readonly because: string
}

export interface Advice {
  readonly changes: ReadonlyArray<Change>
  readonly setting: Setting
}

/** Looks at a setting that earlier remedies have changed, and at the outcome without any change. */
type Remedy = (setting: Setting, market: Market, outcome: Outcome) => Advice | undefined

/** Whether a block waited for a target lag longer than its proof, its update and its checkpoint take. */
export const isLate = ({ blockTime, groups, rollup, usualTime }: Market, { longestWait }: Outcome): boolean => {
  const blocks = Math.max(...groups.map(({ settling }) => settling.blocksPerUpdate)) + rollup.checkpointInterval
  return longestWait > rollup.parameters.targetLag + usualTime + blocks * blockTime
}

export const losesMoney = ({ provers }: Outcome): boolean => {
  return provers.some(({ player, profitPerDay }) => player === "honest" && profitPerDay < 0n)
}

/** Rounds up to two digits. */
const rounded = (value: bigint): bigint => {
  const unit = 10n ** BigInt(Math.max(`${value}`.length - 2, 0))
  return (value + unit - 1n) / unit * unit
}

const hourlyFees = ({ baseFee, seconds }: Market) => {
  return Array.makeBy(Math.ceil(seconds / 3_600), (hour) => baseFee(3_600 * hour))
}
const meanOf = (fees: ReadonlyArray<bigint>): bigint => fees.reduce((sum, fee) => sum + fee, 0n) / BigInt(fees.length)
const highestOf = (fees: ReadonlyArray<bigint>): bigint => fees.reduce((most, fee) => fee > most ? fee : most, 0n)

/** The mean base fee of the run's most expensive 24 hours. */
const worstDayFee = (market: Market): bigint => {
  const fees = hourlyFees(market)
  return highestOf(Array.makeBy(fees.length - 23, (first) => meanOf(fees.slice(first, first + 24))))
}

const blockCost = ({ groups, mergeTime, usualTime }: Market): bigint => {
  return highestOf(groups.map(({ costOf }) => costOf(usualTime + mergeTime, 0)))
}

const withProvers = (setting: Setting, change: (group: ProverGroup) => Partial<ProverGroup>): Setting => ({
  ...setting,
  scenario: {
    ...setting.scenario,
    provers: Array.map(setting.scenario.provers, (group) => ({ ...group, ...change(group) }))
  }
})

const withSettling = (setting: Setting, change: Partial<ProverGroup["settling"]>): Setting =>
  withProvers(setting, ({ settling }) => ({ settling: { ...settling, ...change } }))

const moreWorkers: Remedy = (setting, { blockTime, groups, usualTime }) => {
  const capacity = groups.reduce(
    (sum, { accounts, speed, workers }) => sum + accounts.length * workers * speed,
    0
  )
  if (capacity * blockTime >= 1.1 * usualTime) return undefined
  const workers = Math.ceil(
    1.5 * usualTime / blockTime / groups.reduce((sum, { accounts, speed }) => sum + accounts.length * speed, 0)
  )
  return {
    changes: [{
      file: "prover.json",
      field: "proving.workers",
      value: workers,
      because: "the provers cannot prove blocks as fast as they come"
    }],
    setting: withProvers(setting, () => ({ workers }))
  }
}

/** Whether gas alone delays updates, or makes them a loss. An idle rollup has no pots to pay for it. */
const gasIsTooExpensive = (market: Market): boolean => {
  const { price, ...terms } = livenessTermsOf(market)
  const wanted = market.demand(0, price.floor)
  const used = { ...terms, price: { floor: price.floor, target: wanted < price.target ? wanted : price.target } }
  const [racers, fee] = [racerCount(market), worstDayFee(market)]
  return fee > liveUpTo(used, racers).baseFee || fee > paysUpTo(used, racers, 0n)
}

const settlementFund: Remedy = (setting, market) => {
  const { terms } = setting
  const highestBaseFee = rounded(highestOf([...hourlyFees(market), lowestBaseFee]))
  const isHigher = highestBaseFee > (terms.market?.highestBaseFee ?? 0n) && highestBaseFee <= highestBaseFeeLimit
  if (!isHigher || (terms.market === undefined && !gasIsTooExpensive(market))) return undefined
  return {
    changes: [{
      file: "rollup.json",
      field: "market.highestBaseFee",
      value: `${formatGwei(highestBaseFee)} gwei`,
      because: "a fund refunds gas up to this fee, and sizes and limits follow from it"
    }],
    setting: { ...setting, terms: withHighestBaseFee(terms, highestBaseFee) }
  }
}

const largerUpdates: Remedy = (setting, market) => {
  const { blockTime, rollup: { checkpointInterval, parameters }, system } = market
  const terms = livenessTermsOf(market)
  const [racers, fee] = [racerCount(market), worstDayFee(market)]
  if (setting.terms.market !== undefined) return undefined
  if (fee <= liveUpTo(terms, racers).baseFee && fee <= paysUpTo(terms, racers, blockCost(market)))
    return undefined
  const most = Math.floor(Math.min(system.maxBlocks, parameters.targetLag / 2 / blockTime))
  const blocks = most < checkpointInterval ? most : most - most % checkpointInterval
  if (blocks <= terms.settling.blocksPerUpdate) return undefined
  const size = { blocksPerUpdate: blocks, maxBlocks: Math.max(blocks, terms.settling.maxBlocks) }
  const minutes = Math.ceil(1.5 * blocks * blockTime / 60)
  return {
    changes: [
      {
        file: "rollup.json",
        field: "settling.blocksPerUpdate",
        value: blocks,
        because: "larger updates are fewer, and take less gas a block"
      },
      {
        file: "rollup.json",
        field: "settling.maxBlocks",
        value: size.maxBlocks,
        because: "it bounds their size"
      },
      {
        file: "prover.json",
        field: "settling.patience",
        value: `${minutes} minutes`,
        because: "a node sends a smaller update after this time"
      }
    ],
    setting: withSettling(setting, { ...size, patience: Duration.minutes(minutes) })
  }
}

const higherStopLoss: Remedy = (setting, market) => {
  const { baseFee, priorityFee } = usualMarket(highestOf(hourlyFees(market)))
  if (baseFee + priorityFee <= livenessTermsOf(market).settling.maxFeePerGas) return undefined
  const maxFeePerGas = rounded(baseFee + priorityFee)
  return {
    changes: [{
      file: "prover.json",
      field: "settling.maxFeePerGas",
      value: `${formatGwei(maxFeePerGas)} gwei`,
      because: "nodes wait while gas costs more"
    }],
    setting: withSettling(setting, { maxFeePerGas })
  }
}

const higherFloor: Remedy = (setting, market, outcome) => {
  if (!losesMoney(outcome) && !isLate(market, outcome)) return undefined
  const terms = livenessTermsOf(market)
  // A fifth on top, and blocks as full as users make them at the floor.
  const [fee, cost] = [meanOf(hourlyFees(market)) * 6n / 5n, blockCost(market) * 6n / 5n]
  const target = market.demand(0, terms.price.floor)
  const pays = (floor: bigint) => {
    const price = {
      floor: ProverPrice.make(floor),
      target: target < terms.price.target ? target : terms.price.target
    }
    return paysUpTo({ ...terms, price }, racerCount(market), cost) > fee
  }
  let floor: bigint = terms.price.floor
  while (floor <= highestPrice && !pays(floor)) floor = rounded(floor + floor / 20n + 1n)
  // No price pays for empty blocks.
  if (floor === terms.price.floor || floor > highestPrice) return undefined
  return {
    changes: [{
      file: "rollup.json",
      field: "price.floor",
      value: `${formatGwei(floor)} gwei`,
      because: "prover fees must pay for proving and for L1's gas"
    }],
    setting: {
      ...setting,
      terms: { ...setting.terms, price: { ...setting.terms.price, floor: ProverPrice.make(floor) } }
    }
  }
}

const budgetReasons = {
  dailyBudget: "a node stops once its gas exceeds its earnings by this",
  grossDailyBudget: "a node stops once it has spent this"
}

const largerBudget = (field: keyof typeof budgetReasons): Remedy => (setting, market) => {
  const terms = livenessTermsOf(market)
  const needed = budgetsNeeded(terms, racerCount(market), worstDayFee(market))[field]
  if (needed <= budgetsOf(terms)[field]) return undefined
  const budget = rounded(needed * 5n / 4n)
  return {
    changes: [{
      file: "prover.json",
      field: `settling.${field}`,
      value: `${formatEther(budget)} ETH`,
      because: budgetReasons[field]
    }],
    setting: withSettling(setting, { [field]: budget })
  }
}

const largerAdvance: Remedy = (setting, market, { shortRefunds }) => {
  const { terms } = setting
  const advance = rounded(advanceFor(rulesOf(market.rollup.parameters)))
  if (terms.market === undefined || shortRefunds === 0 || advance <= market.advance) return undefined
  return {
    changes: [{
      file: "rollup.json",
      field: "market.advance",
      value: `${formatEther(advance)} ETH`,
      because: "the settlement fund could not pay every refund"
    }],
    setting: { ...setting, terms: { ...terms, market: { ...terms.market, advance } } }
  }
}

const hasCostShock = ({ scenario }: Setting): boolean => scenario.shocks.some(({ provingCost = 1 }) => provingCost > 1)

const knownCosts: Remedy = (setting, { groups, rollup, usualTime }) => {
  if (!hasCostShock(setting) || setting.scenario.provers.some(({ flags }) => flags)) return undefined
  const value = `${groups[0].costOf(usualTime, 0) / rollup.price.target}`
  return {
    changes: [{
      file: "prover.json",
      field: "flagging.provingCost",
      value,
      because: "the price follows only a cost that nodes know, so keep it current"
    }],
    setting: withProvers(setting, () => ({ flags: true }))
  }
}

const largerReserve: Remedy = (setting, market, outcome) => {
  if (!isLate(market, outcome) || !setting.scenario.provers.every(({ skipsLosses }) => skipsLosses))
    return undefined
  // The highest cost of two hours of blocks: the signal takes about so long to reach its maximum.
  const costs = Array.makeBy(
    market.seconds / 3_600,
    (hour) => market.groups[0].costOf(market.usualTime, 3_600 * hour)
  )
  const reserve = rounded(market.reserve + 2n * highestOf(costs) * BigInt(Math.ceil(7_200 / market.blockTime)))
  return {
    changes: [{
      file: "rollup.json",
      field: "reserve",
      value: `${formatEther(reserve)} ETH`,
      because: "blocks that were priced too low wait for a bonus"
    }],
    setting: { ...setting, terms: { ...setting.terms, reserve: Wei.make(reserve) } }
  }
}

/** In this order, because the floor depends on the size of updates, and the budget on both. */
const remedies = [
  moreWorkers,
  settlementFund,
  largerUpdates,
  higherStopLoss,
  higherFloor,
  largerBudget("dailyBudget"),
  largerBudget("grossDailyBudget"),
  largerAdvance,
  knownCosts,
  largerReserve
]

/** No changes if the run is sound, or if no parameter helps. */
export const adviceOn = (setting: Setting, outcome: Outcome): Advice => {
  const none: Advice = { changes: [], setting }
  if (!isLate(marketOf(setting), outcome) && !losesMoney(outcome)) return none
  return remedies.reduce((before, remedy) => {
    const advice = remedy(before.setting, marketOf(before.setting), outcome)
    return advice === undefined
      ? before
      : { changes: [...before.changes, ...advice.changes], setting: advice.setting }
  }, none)
}
