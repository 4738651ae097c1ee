/**
 * Finds the parameters to change if a run is late, or if its provers lose money. The caller runs the changed setting.
 */
import { Array, Duration, Option } from "effect"
import { min } from "effect/BigInt"
import { formatEther, formatGwei } from "viem/utils"
import { ProverPrice } from "../../domain/Amount.ts"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { budgetsNeeded, budgetsOf, keepsPace, liveUpTo, paysUpTo, usualMarket } from "../../domain/fees/Liveness.ts"
import { advanceFor } from "../../domain/fees/MarketSizing.ts"
import { highestPrice } from "../../domain/fees/ProverPrice.ts"
import { leadWarnings } from "../../rollup/deploy/MarketSummary.ts"
import { highestBaseFeeLimit } from "../../rollup/config/MarketTerms.ts"
import { sizesJson } from "../../rollup/config/SizingReview.ts"
import { wastesCheckpoints } from "../../rollup/deploy/MarketWarnings.ts"
import { type Outcome, usersPay } from "./Books.ts"
import { revised } from "./Draft.ts"
import { lastingPeak } from "./FittedFees.ts"
import { costAndRefund, livenessTermsOf, type Market, marketOf, racerCount, type Setting, usualSize } from "./Market.ts"
import { obstacleOf, posterLoad, reachObstacle } from "./Obstacles.ts"
import { slot } from "./pure/PureChain.ts"
import type { ProverGroup } from "./ScenarioFile.ts"
import type { OwnSetting } from "./Study.ts"
import { withFloor } from "./Variants.ts"

export interface Change {
  /** Where the field is: in the rollup's file, or in each prover's configuration. */
  readonly file: "rollup.json" | "prover.json"
  readonly field: string
  readonly value: string | number | boolean
  readonly because: string
}

export interface Advice {
  readonly changes: ReadonlyArray<Change>
  readonly setting: OwnSetting
}

interface Step {
  readonly changes: ReadonlyArray<Change>
  /** What the changes to `prover.json` mean for a group of the scenario. */
  readonly provers?: (group: ProverGroup) => Partial<ProverGroup>
}

/** Looks at a setting that earlier remedies have changed, and at the outcome without any change. */
type Remedy = (setting: OwnSetting, market: Market, outcome: Outcome) => Step | undefined

/** What the team wants, or else a target lag more than a block's proof, its update and its checkpoint take. */
export const allowedWait = ({ blockTime, encodeTime = 0, groups, rollup, settleWithin, usualTime }: Market): number => {
  const blocks = Math.max(...groups.map(({ settling }) => settling.blocksPerUpdate)) + rollup.checkpointInterval
  return settleWithin ?? rollup.parameters.targetLag + usualTime + encodeTime + blocks * blockTime
}

export const isLate = (market: Market, { longestWait }: Outcome): boolean => {
  return longestWait > allowedWait(market) || obstacleOf(market) !== undefined
}

export const losesMoney = ({ provers }: Outcome): boolean => {
  return provers.some(({ player, profitPerDay }) => player === "honest" && profitPerDay < 0n)
}

/** Rounds up to two digits. */
const rounded = (value: bigint): bigint => {
  const unit = 10n ** BigInt(Math.max(`${value}`.length - 2, 0))
  return (value + unit - 1n) / unit * unit
}

export const hourlyFees = ({ baseFee, seconds }: Market) => {
  return Array.makeBy(Math.ceil(seconds / 3_600), (hour) => baseFee(3_600 * hour))
}
export const meanOf = (fees: ReadonlyArray<bigint>): bigint =>
  fees.reduce((sum, fee) => sum + fee, 0n) / BigInt(fees.length)
const highestOf = (fees: ReadonlyArray<bigint>): bigint => fees.reduce((most, fee) => fee > most ? fee : most, 0n)

/** The mean base fee of the run's most expensive 24 hours. */
const worstDayFee = (market: Market): bigint => {
  const fees = hourlyFees(market)
  return highestOf(Array.makeBy(fees.length - 23, (first) => meanOf(fees.slice(first, first + 24))))
}

const blockCost = ({ groups, mergeTime, usualTime }: Market): bigint => {
  return highestOf(groups.map(({ costOf }) => costOf(usualTime + mergeTime, 0)))
}

const peakFee = ({ baseFee, seconds }: Market): bigint => {
  return highestOf(Array.makeBy(seconds / 60, (minute) => baseFee(60 * minute)))
}

const inRollup = (field: string, value: Change["value"], because: string): Change => {
  return { file: "rollup.json", field, value, because }
}

const withSettling = (change: Partial<ProverGroup["settling"]>) => {
  return ({ settling }: ProverGroup): Partial<ProverGroup> => ({ settling: { ...settling, ...change } })
}

/** A deposit into the fund can take every other L1 block, so half of the poster's capacity is the limit. */
const fewerCheckpoints: Remedy = (_, market) => {
  if (posterLoad(market) <= 0.5) return undefined
  return { changes: [inRollup("checkpointInterval", Math.ceil(slot / market.blockTime), "the poster falls behind")] }
}

const derivedSizes: Remedy = (_, { sizing }) => {
  if (sizing?.better === undefined) return undefined
  const { blockGas, blockTime, checkpointInterval, settling } = sizesJson(sizing.better)
  return {
    changes: [
      inRollup("blockGas", blockGas, sizing.problems[0]!),
      inRollup("blockTime", blockTime, "a batch ends by time before it is full"),
      inRollup("checkpointInterval", checkpointInterval, "each update needs one checkpoint"),
      inRollup("settling.blocksPerUpdate", settling.blocksPerUpdate, "larger updates take less gas a batch"),
      inRollup("settling.maxBlocks", settling.maxBlocks, "provers catch up with updates of this size")
    ]
  }
}

/** Only if checkpoints are a tenth of the cost: each advice takes another run. */
const oneCheckpointAnUpdate: Remedy = ({ terms }, market, { perBlock }) => {
  const blocks = usualSize(market)
  const matters = terms.market !== undefined && 10n * perBlock.checkpoints > usersPay(perBlock)
  if (!matters || !wastesCheckpoints(terms.checkpointInterval, blocks)) return undefined
  return {
    changes: [
      inRollup("checkpointInterval", blocks, "more checkpoints than updates cost gas, and settle nothing sooner")
    ]
  }
}

const moreWorkers: Remedy = (_, { busyWorkers, groups }) => {
  const capacity = groups.reduce(
    (sum, { accounts, speed, workers }) => sum + accounts.length * workers * speed,
    0
  )
  if (capacity >= 1.1 * busyWorkers) return undefined
  const workers = Math.ceil(
    1.5 * busyWorkers / groups.reduce((sum, { accounts, speed }) => sum + accounts.length * speed, 0)
  )
  return {
    changes: [{
      file: "prover.json",
      field: "proving.workers",
      value: workers,
      because: "the provers cannot prove blocks as fast as they come"
    }],
    provers: () => ({ workers })
  }
}

/** Whether gas alone delays updates, or makes them a loss. An idle rollup has no pots to pay for it. */
const gasIsTooExpensive = (market: Market): boolean => {
  const { price, ...terms } = livenessTermsOf(market)
  const wanted = market.demand(0, price.floor)
  const used = { ...terms, price: { floor: price.floor, target: wanted < price.target ? wanted : price.target } }
  const racers = racerCount(market)
  const fee = worstDayFee(market)
  return fee > liveUpTo(used, racers).baseFee || fee > paysUpTo(used, racers, 0n)
}

/** The highest base fee can never change, so the fees of one run are too little to choose it by. */
const settlementFund: Remedy = ({ draft, recordedPeak = 0n, terms }, market) => {
  const peak = peakFee(market)
  const before = terms.market?.highestBaseFee
  if (before === undefined ? !gasIsTooExpensive(market) : peak <= before) return undefined
  if (peak > highestBaseFeeLimit) return undefined
  const fee = min(rounded(highestOf([peak * 3n / 2n, recordedPeak, lastingPeak])), highestBaseFeeLimit)
  const because = "a fund refunds gas up to this fee. It can never change, so it has room for spikes"
  const paysTwice = (draft.stated.parameters?.submissionGas ?? 0) > 0
  return {
    changes: [
      inRollup("market.highestBaseFee", `${formatGwei(fee)} gwei`, because),
      ...paysTwice ? [inRollup("parameters.submissionGas", 0, "the fund pays for this gas")] : []
    ]
  }
}

/** Whether the fund refunds less than an update costs with its tip. */
const isRefundShort = (market: Market): boolean => {
  const { cost, refund } = costAndRefund(market)
  return refund > 0n && 10n * refund < 11n * cost
}

const nearerCheckpoints: Remedy = (_, market) => {
  const blocks = usualSize(market)
  const { gas, rollup } = market
  const costsTooMuch = isRefundShort(market) && gas.ancestryProof > 0n && rollup.checkpointInterval > blocks
  if (!costsTooMuch && reachObstacle(market) === undefined) return undefined
  return { changes: [inRollup("checkpointInterval", blocks, "an update that ends at a checkpoint proves no ancestry")] }
}

const largerRefund: Remedy = (_, market) => {
  if (!isRefundShort(market)) return undefined
  const { block, update } = livenessTermsOf(market).gas
  return {
    changes: [
      inRollup("market.gas.update", Number(rounded(update)), "the fund refunds less gas than an update takes"),
      inRollup("market.gas.block", Number(rounded(block)), "each block adds this gas")
    ]
  }
}

const largerUpdates: Remedy = (setting, market) => {
  const { blockTime, rollup: { checkpointInterval, parameters }, system } = market
  const terms = livenessTermsOf(market)
  const racers = racerCount(market)
  const fee = worstDayFee(market)
  if (setting.terms.market !== undefined && keepsPace(terms, racers)) return undefined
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
    provers: withSettling({ patience: Duration.minutes(minutes) })
  }
}

/** A higher price does not help honest provers whose work a rival takes. */
const ledRuns: Remedy = (setting, { groups }, outcome) => {
  const { market } = setting.terms
  const isContested = groups.some(({ player }) => player.isAlone || player.renames)
  if (market === undefined || market.ledRuns || !isContested || !losesMoney(outcome)) return undefined
  const terms = { ...setting.terms, market: { ...market, assignedBlocks: false, ledRuns: true } }
  const [warning] = leadWarnings({ ...terms, parameters: marketOf({ ...setting, terms }).rollup.parameters })
  if (warning !== undefined) return undefined
  return {
    changes: [
      inRollup("market.ledRuns", true, "a prover that keeps its proofs to itself takes the others' pay"),
      ...market.assignedBlocks ? [inRollup("market.assignedBlocks", false, "led runs replace them")] : []
    ]
  }
}

const higherStopLoss: Remedy = (_, market) => {
  const { baseFee, priorityFee } = usualMarket(highestOf(hourlyFees(market)), market.tips?.suggested)
  if (baseFee + priorityFee <= livenessTermsOf(market).settling.maxFeePerGas) return undefined
  const maxFeePerGas = rounded(baseFee + priorityFee)
  return {
    changes: [{
      file: "prover.json",
      field: "settling.maxFeePerGas",
      value: `${formatGwei(maxFeePerGas)} gwei`,
      because: "nodes wait while gas costs more"
    }],
    provers: withSettling({ maxFeePerGas })
  }
}

const higherFloor: Remedy = (_, market, outcome) => {
  if (!losesMoney(outcome) && !isLate(market, outcome)) return undefined
  const terms = livenessTermsOf(market)
  // A fifth on top, and blocks as full as users make them at the floor.
  const fee = meanOf(hourlyFees(market)) * 6n / 5n
  const cost = blockCost(market) * 6n / 5n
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
  const change = (field: string, price: bigint, because: string): Change => {
    return { file: "rollup.json", field, value: `${formatGwei(price)} gwei`, because }
  }
  const { ceiling } = withFloor(market.terms.price, floor)
  return {
    changes: [
      change("price.floor", floor, "prover fees must pay for proving and for L1's gas"),
      ...ceiling === undefined ? [] : [change("price.ceiling", ceiling, "it keeps its ratio to the floor")]
    ]
  }
}

const budgetReasons = {
  dailyBudget: "a node stops once its gas exceeds its earnings by this",
  grossDailyBudget: "a node stops once it has spent this"
}

const largerBudget = (field: keyof typeof budgetReasons): Remedy => (_, market) => {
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
    provers: withSettling({ [field]: budget })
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
    }]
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
    provers: () => ({ flags: true })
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
  // A reserve helps only with blocks that are underpriced, and by no more than the highest bonus.
  const { parameters: { bonusCap, shares }, price } = market.rollup
  const lacking = highestOf(costs) * 10_000n / BigInt(shares.leaf) - price.floor * price.target
  if (lacking <= 0n || lacking > bonusCap) return undefined
  const reserve = rounded(market.reserve + 2n * highestOf(costs) * BigInt(Math.ceil(7_200 / market.blockTime)))
  return {
    changes: [{
      file: "rollup.json",
      field: "reserve",
      value: `${formatEther(reserve)} ETH`,
      because: "blocks that were priced too low wait for a bonus"
    }]
  }
}

/** In this order, because the floor depends on the size of updates, and the budget on both. */
const remedies = [
  derivedSizes,
  moreWorkers,
  fewerCheckpoints,
  settlementFund,
  largerUpdates,
  nearerCheckpoints,
  largerRefund,
  ledRuns,
  oneCheckpointAnUpdate,
  higherStopLoss,
  higherFloor,
  largerBudget("dailyBudget"),
  largerBudget("grossDailyBudget"),
  largerAdvance,
  knownCosts,
  largerReserve
]

/** These also help a run that is sound. */
const savings = [derivedSizes, oneCheckpointAnUpdate]

/** Leaves out a step that would make the team's file invalid. */
const withStep = (before: Advice, { changes, provers }: Step): Advice => {
  const { setting } = before
  const draft = Option.getOrUndefined(revised(setting.draft, changes.filter(({ file }) => file === "rollup.json")))
  if (draft === undefined) return before
  const groups = Array.map(setting.scenario.provers, (group) => ({ ...group, ...provers?.(group) }))
  const kept = before.changes.filter(({ field }) => changes.every((change) => change.field !== field))
  return {
    changes: [...kept, ...changes],
    setting: { ...setting, draft, terms: draft.terms, scenario: { ...setting.scenario, provers: groups } }
  }
}

/** No changes if the run is sound and wastes no gas, or if no parameter helps. */
export const adviceOn = (setting: OwnSetting, outcome: Outcome): Advice => {
  const none: Advice = { changes: [], setting }
  const isSound = !isLate(marketOf(setting), outcome) && !losesMoney(outcome)
  return (isSound ? savings : remedies).reduce((before, remedy) => {
    const step = remedy(before.setting, marketOf(before.setting), outcome)
    return step === undefined ? before : withStep(before, step)
  }, none)
}
