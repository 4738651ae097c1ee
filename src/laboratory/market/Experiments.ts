/**
 * Standard experiments on a rollup. `simulate --figure` and `npm run bench -- market` both run them.
 */
import { Array, Duration, Effect, Schema } from "effect"
import type { RollupTerms } from "../../rollup/config/RollupTerms.ts"
import type { Outcome } from "./Books.ts"
import { marketOf, neededPrice, type Setting } from "./Market.ts"
import type { PlayerName } from "./Players.ts"
import { pureEngine } from "./PureEngine.ts"
import { ProverGroup, Scenario, type ScenarioJson } from "./ScenarioFile.ts"
import { withFloor } from "./Variants.ts"

export const hour = 3_600

export const inWei = (gwei: number): bigint => BigInt(Math.round(1e9 * gwei))

export const run = (setting: Setting): Effect.Effect<Outcome> => pureEngine(marketOf(setting))

/** So many provers with the machines and the settings of the setting's first group. */
export const provers = (
  { scenario }: Setting,
  count: number,
  change: Partial<ProverGroup> = {}
): ProverGroup => {
  const { costPerHour, settling, speed, workers } = scenario.provers[0]
  return ProverGroup.make({
    costPerHour,
    settling,
    speed,
    ...workers === undefined ? {} : { workers },
    count,
    ...change
  })
}

export interface Variation {
  readonly hours: number
  /** In gwei. Default: that of the setting. */
  readonly baseFee?: number
  /** Default: three honest ones. */
  readonly provers?: Array.NonEmptyReadonlyArray<ProverGroup>
  readonly demand?: ScenarioJson["demand"]
  readonly shocks?: ScenarioJson["shocks"]
  readonly terms?: Partial<RollupTerms>
}

/** The setting's rollup and proofs in other surroundings. */
export const varied = (setting: Setting, given: Variation): Setting => {
  const { demand, shocks } = Schema.decodeSync(Schema.Struct(Scenario.fields))({
    demand: given.demand ?? {},
    shocks: given.shocks ?? []
  })
  const { baseFee } = given
  return {
    ...setting,
    terms: { ...setting.terms, ...given.terms },
    scenario: {
      ...setting.scenario,
      duration: Duration.hours(given.hours),
      provers: given.provers ?? [provers(setting, 3)],
      demand,
      shocks
    },
    baseFees: baseFee === undefined ? setting.baseFees : () => inWei(baseFee)
  }
}

/** The cost of proving a block at the target, with its merge. */
export const provingCostOf = (setting: Setting): bigint => {
  const { groups, mergeTime, usualTime } = marketOf(varied(setting, { hours: 1 }))
  return groups[0].costOf(usualTime + mergeTime, 0)
}

/** The price at which a block's pot is so many times its cost of proving. */
export const priceFor = (setting: Setting, pots: number): RollupTerms["price"] => {
  const floor = BigInt(
    Math.ceil(pots * Number(provingCostOf(setting)) / Math.floor(setting.terms.blockGas / 2))
  )
  return withFloor(setting.terms.price, floor < 1n ? 1n : floor)
}

export interface CostShock {
  /** Demand at the floor, in targets. */
  readonly targets: number
  readonly elasticity?: number
  readonly flags: boolean
  readonly skipsLosses: boolean
  readonly backlog?: boolean
  readonly hours?: number
}

const mean = (values: ReadonlyArray<number>): number => values.reduce((sum, each) => sum + each, 0) / values.length

/** The shock comes after so many hours, in which provers earn their reputation. */
export const shockHour = 3

/**
 * Proving becomes five times as expensive. Before, a pot at the floor is twice its cost, and L1's gas is almost free.
 * Prices are in multiples of the price at which the provers' share pays the new cost.
 */
export const costShock = Effect.fnUntraced(function*(setting: Setting, shock: CostShock) {
  const { backlog = setting.terms.price.backlog, elasticity = 0.5, flags, hours = 9, skipsLosses, targets } = shock
  const shocked = varied(setting, {
    hours: shockHour + hours,
    baseFee: 0.001,
    provers: [provers(setting, 3, { flags, skipsLosses, unblocksAtLoss: false })],
    demand: { targets, elasticity },
    shocks: [{ at: `${shockHour} hours`, provingCost: 5 }],
    terms: { price: { ...priceFor(setting, 2), backlog } }
  })
  const outcome = yield* run(shocked)
  const market = marketOf(shocked)
  const needed = Number(neededPrice(market, shockHour * hour)) / Number(market.rollup.price.floor)
  const prices = outcome.samples.map(({ price, second }) => ({
    hours: second / hour - shockHour,
    price: price / needed
  }))
  const before = prices.findLast((sample) => sample.hours < 0)?.price ?? 0
  const after = prices.filter((sample) => sample.hours >= 0)
  return {
    outcome,
    prices,
    /** Hours until the price covers 90 % of the cost. */
    coveredAfter: after.find(({ price }) => price >= 0.9)?.hours ?? Number.POSITIVE_INFINITY,
    /** The highest price, against the larger of the needed one and the one before. */
    peak: Math.max(...after.map(({ price }) => price)) / Math.max(before, 1),
    /** The mean price from two hours after the shock on. */
    later: mean(after.filter((sample) => sample.hours >= 2).map(({ price }) => price))
  }
})

export interface Deviation {
  readonly outcome: Outcome
  /** The player's gain over an honest prover among honest ones, in percent. */
  readonly gain: number
  /** The profit of an honest prover beside the player: in wei a day, and in percent of that among honest ones. */
  readonly honestProfit: number
  readonly kept: number
}

/** Runs a market of honest provers once, and returns a function that compares a player with it. */
export const deviations = Effect.fnUntraced(function*(setting: Setting, given: Variation, [playing, all] = [1, 3]) {
  const honest = yield* run(varied(setting, { ...given, provers: [provers(setting, all)] }))
  const usual = Number(honest.provers[0]!.profitPerDay)
  const others = playing < all ? [provers(setting, all - playing)] : []
  return Effect.fnUntraced(function*(player: PlayerName): Effect.fn.Return<Deviation> {
    const group = provers(setting, playing, { player })
    const outcome = yield* run(varied(setting, { ...given, provers: [group, ...others] }))
    const [own = NaN, honestProfit = NaN] = outcome.provers.map(({ profitPerDay }) => Number(profitPerDay))
    return { outcome, gain: 100 * (own - usual) / Math.abs(usual), honestProfit, kept: 100 * honestProfit / usual }
  })
})

/** The same for a single player. */
export const deviation = (
  setting: Setting,
  player: PlayerName,
  given: Variation,
  of?: [number, number]
): Effect.Effect<Deviation> => Effect.flatMap(deviations(setting, given, of), (beside) => beside(player))

/** The setting with nodes that send their updates through a relay. */
export const withRelay = ({ scenario, ...setting }: Setting): Setting => ({
  ...setting,
  scenario: { ...scenario, l1: { ...scenario.l1, relay: true } }
})
