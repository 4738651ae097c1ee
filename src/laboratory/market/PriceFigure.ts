/**
 * The figure of the price: how fast each rule follows a cost and a demand, and what a cartel gains under it.
 */
import { Array, Duration, Effect } from "effect"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import type { BaselineName } from "./Baselines.ts"
import type { Chart, Figure, Line } from "./Chart.ts"
import { costShock, deviation, hour, provers, run, varied } from "./Experiments.ts"
import { marketOf, type Setting } from "./Market.ts"
import { withoutMarket, withRules } from "./Variants.ts"

interface PriceRule {
  readonly label: string
  readonly baseline?: BaselineName
  readonly backlog?: boolean
  readonly flags?: boolean
  /** Whether the rollup has the section `market`, so that flags count only while blocks are late (FM-7). */
  readonly hasMarket?: boolean
  readonly isDashed?: boolean
}

const priceRules: ReadonlyArray<PriceRule> = [
  { label: "governance", baseline: "governance" },
  { label: "EIP-1559", baseline: "eip-1559" },
  { label: "EIP-4844", isDashed: true },
  { label: "backlog term", backlog: true },
  { label: "price votes", flags: true },
  { label: "both", backlog: true, flags: true, isDashed: true },
  { label: "late price votes", flags: true, hasMarket: true }
]

/** An existing L2's users do not see the price, so each rule that follows demand would run away. */
const withPayingUsers = (setting: Setting): Setting => {
  if (setting.hasSource !== true) return setting
  const terms = { ...setting.terms, price: { ...setting.terms.price, demand: true } }
  return { ...setting, terms, hasSource: false, source: undefined }
}

const under = (setting: Setting, { baseline, hasMarket = false }: PriceRule): Setting => {
  const { terms, ...rest } = withPayingUsers(setting)
  return { ...rest, baseline, terms: hasMarket ? withRules(terms, {}) : withoutMarket(terms) }
}

const lineFor = ({ isDashed = false, label }: PriceRule, values: Line["values"]): Line => ({ label, isDashed, values })

export const costChart = Effect.fnUntraced(function*(setting: Setting, targets: number): Effect.fn.Return<Chart> {
  const values = Array.makeBy(28, (quarter) => (quarter - 3) / 4)
  const lineOf = Effect.fnUntraced(function*(rule: PriceRule) {
    const { backlog = false, flags = false, hasMarket = false } = rule
    const shock = { targets, backlog, flags, skipsLosses: !hasMarket, hours: 6 }
    const { prices } = yield* costShock(under(setting, rule), shock)
    return lineFor(rule, values.map((at) => prices.findLast(({ hours }) => hours <= at)?.price ?? null))
  })
  return {
    title: `Five times the cost, and demand of ${targets} ${targets === 1 ? "target" : "targets"} at the floor`,
    x: { label: "hours after the shock", values },
    y: { label: "price / needed price", isLogarithmic: true },
    lines: yield* Effect.forEach(priceRules, lineOf)
  }
})

const demandChart = Effect.fnUntraced(function*(setting: Setting): Effect.fn.Return<Chart> {
  const values = Array.makeBy(16, (index) => 2 * (index - 1))
  const lineOf = Effect.fnUntraced(function*(rule: PriceRule) {
    const { samples } = yield* run(varied(under(setting, rule), {
      hours: 1.5,
      baseFee: 0.001,
      provers: [provers(setting, 3, { flags: rule.flags ?? false })],
      shocks: [{ at: "1 hour", demand: 3 }]
    }))
    return lineFor(rule, values.map((at) => samples.findLast(({ second }) => second <= hour + 60 * at)?.use ?? null))
  })
  return {
    title: "Three times the demand",
    x: { label: "minutes after the shock", values },
    y: { label: "prover gas of a block / target" },
    lines: yield* Effect.forEach(priceRules.filter(({ backlog }) => backlog !== true), lineOf)
  }
})

/** What a wait before each flag costs honest provers, and what it takes from a cartel. */
const tradeOffCharts = Effect.fnUntraced(function*(setting: Setting): Effect.fn.Return<ReadonlyArray<Chart>> {
  const { rollup } = marketOf({ ...setting, terms: withRules(setting.terms, {}) })
  const usual = rulesOf(rollup.parameters).signalIdle / 60
  const x = { label: "signalIdle, minutes", values: [0, usual / 2, usual, 2 * usual] }
  const points = yield* Effect.forEach(
    x.values,
    Effect.fnUntraced(function*(minutes) {
      const ruled = { ...setting, terms: withRules(setting.terms, { signalIdle: Duration.minutes(minutes) }) }
      const calm = { hours: 12, baseFee: 0.001, demand: { targets: 0.8 } }
      return {
        shock: yield* costShock(ruled, { targets: 1, flags: true, skipsLosses: false, hours: 4 }),
        flagging: yield* deviation(ruled, "always-flags", calm, [3, 3]),
        two: yield* deviation(ruled, "strikes", calm, [2, 3]),
        all: yield* deviation(ruled, "strikes", calm, [3, 3])
      }
    })
  )
  const minutesOf = (hours: number): number | null => Number.isFinite(hours) ? 60 * hours : null
  return [{
    title: "What a raise costs users in time",
    x,
    y: { label: "minutes" },
    lines: [
      { label: "90 % of the cost is covered", values: points.map(({ shock }) => minutesOf(shock.coveredAfter)) },
      { label: "longest settlement latency", values: points.map(({ shock }) => shock.outcome.longestWait / 60) }
    ]
  }, {
    title: "What a cartel gains if its rival states no cost",
    x,
    y: { label: "gain in 12 hours, %" },
    lines: [
      { label: "all vote", values: points.map(({ flagging }) => flagging.gain) },
      { label: "two of three strike", values: points.map(({ two }) => two.gain) },
      { label: "all strike", values: points.map(({ all }) => all.gain), isDashed: true }
    ]
  }]
})

export const priceFigure = Effect.fnUntraced(function*(setting: Setting): Effect.fn.Return<Figure> {
  return {
    title: "The price after a shock",
    caption: "Before the cost rises, a pot at the floor is twice the cost of proving. Gas is almost free, and " +
      "demand falls with the square root of the price, even for an existing L2. " +
      "Three provers skip blocks that do not pay; with late votes, " +
      "they hold their updates back instead. Governance changes a constant by 1.5 times a month. " +
      "A prover that strikes always votes, and holds its updates back until its vote counts.",
    charts: [
      ...yield* Effect.forEach([0.5, 1, 3], (targets) => costChart(setting, targets)),
      yield* demandChart(setting),
      ...yield* tradeOffCharts(setting)
    ]
  }
})
