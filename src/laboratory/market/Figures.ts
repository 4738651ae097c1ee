/**
 * The five figures of a rollup's market, as numbers. Each runs its own experiments.
 */
import { Array, Effect } from "effect"
import { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { updateGas } from "../../domain/fees/CallGas.ts"
import { liveUpTo } from "../../domain/fees/Liveness.ts"
import { adviceOn } from "./Advice.ts"
import type { Outcome } from "./Books.ts"
import { costShock, deviation, hour, priceFor, provers, provingCostOf, run, trial } from "./Experiments.ts"
import { feesFrom, startOf } from "./FeeSeries.ts"
import { fittedFees, spikeWeeks } from "./FittedFees.ts"
import { livenessTermsOf, marketOf, type Setting } from "./Market.ts"

export interface Axis {
  readonly label: string
  readonly isLogarithmic?: boolean
}

export interface Line {
  readonly label: string
  /** One for each value of the x axis. */
  readonly values: ReadonlyArray<number | null>
  readonly isDashed?: boolean
}

export interface Chart {
  readonly title: string
  readonly x: Axis & { readonly values: ReadonlyArray<number> }
  readonly y: Axis
  readonly lines: ReadonlyArray<Line>
}

export interface Figure {
  readonly title: string
  readonly caption: string
  readonly charts: ReadonlyArray<Chart>
}

const baseFeeAxis = (values: ReadonlyArray<number>) => ({
  label: "base fee, gwei",
  isLogarithmic: true,
  values
})

const lineOf = <A>(
  label: string,
  xs: ReadonlyArray<A>,
  valueOf: (x: A) => Effect.Effect<number>
): Effect.Effect<Line> => Effect.map(Effect.forEach(xs, valueOf), (values) => ({ label, values }))

const cost = (setting: Setting): Effect.Effect<Figure> => {
  const market = marketOf(trial(setting, { hours: 1 }))
  const { checkpointInterval, settlementGas } = market.rollup
  const fees = [0.01, 0.03, 0.1, 0.3, 1, 3, 10, 30, 100]
  const sizes = [8, 16, 32, 64, 128].filter((size, i) => i === 0 || size <= market.system.maxBlocks)
  const inMoney = (wei: number) => wei / 1e18 * setting.scenario.etherPrice
  const ofGas = (gas: number) => fees.map((fee) => inMoney(1.1e9 * fee * gas))
  const limit = (size: number, count: number) => {
    const terms = livenessTermsOf(market)
    return Number(
      liveUpTo({ ...terms, settling: { ...terms.settling, blocksPerUpdate: size, maxBlocks: size } }, count)
        .baseFee
    ) / 1e9
  }
  return Effect.succeed({
    title: "What a block costs, and where the rollup is live",
    caption: "Proving costs the same at any base fee. Provers pay for updates, and the rollup pays for checkpoints. " +
      "Above the limits of the second chart, the nodes' budgets delay updates. Both charts are computed.",
    charts: [{
      title: "Cost of one block",
      x: baseFeeAxis(fees),
      y: { label: "cost", isLogarithmic: true },
      lines: [
        ...sizes.map((size) => ({
          label: `updates of ${size}`,
          values: ofGas(Number(updateGas(market.gas, size, size % checkpointInterval === 0)) / size)
        })),
        {
          label: "checkpoints",
          values: ofGas(Number(settlementGas.checkpoint) / checkpointInterval),
          isDashed: true
        },
        { label: "proving", values: fees.map(() => inMoney(Number(provingCostOf(setting)))), isDashed: true }
      ]
    }, {
      title: "Highest base fee at which the rollup is live",
      x: { label: "blocks in an update", values: sizes },
      y: { label: "base fee, gwei" },
      lines: [1, 3, 10].map((count) => ({
        label: count === 1 ? "1 prover" : `${count} provers`,
        values: sizes.map((size) => limit(size, count))
      }))
    }]
  })
}

const priceRules = [
  { label: "EIP-1559 alone", backlog: false, flags: false },
  { label: "with the backlog term", backlog: true, flags: false },
  { label: "with the signal", backlog: false, flags: true },
  { label: "with both", backlog: true, flags: true, isDashed: true }
]

const shockChart = Effect.fnUntraced(function*(setting: Setting, targets: number): Effect.fn.Return<Chart> {
  const values = Array.makeBy(28, (quarter) => (quarter - 3) / 4)
  const lines = yield* Effect.forEach(
    priceRules,
    ({ backlog, flags, ...line }) =>
      Effect.map(
        costShock(setting, { targets, backlog, flags, skipsLosses: true, hours: 6 }),
        ({ prices }) => ({
          ...line,
          values: values.map((at) => prices.findLast(({ hours }) => hours <= at)?.price ?? null)
        })
      )
  )
  return {
    title: `Demand of ${targets} ${targets === 1 ? "target" : "targets"} at the floor`,
    x: { label: "hours after the shock", values },
    y: { label: "price / needed price", isLogarithmic: true },
    lines
  }
})

const shock = Effect.fnUntraced(function*(setting: Setting): Effect.fn.Return<Figure> {
  return {
    title: "The price after proving becomes five times as expensive",
    caption: "Before the shock, a pot at the floor is twice the cost of proving. Gas is almost free. " +
      "Three provers skip blocks that do not pay, and demand falls with the square root of the price. " +
      "At 1, the price covers the new cost.",
    charts: yield* Effect.forEach([0.5, 1, 3], (targets) => shockChart(setting, targets))
  }
})

const deviations = Effect.fnUntraced(function*(setting: Setting): Effect.fn.Return<Figure> {
  const pots = [3, 5, 10, 25, 100]
  const gainOf = (player: Parameters<typeof deviation>[1]) => (pot: number) =>
    Effect.map(
      deviation(setting, player, { hours: 2, baseFee: 0.01, terms: { price: priceFor(setting, pot) } }),
      ({ gain }) => gain
    )
  const players = ["lone-racer", "no-gossip", "no-head-start", "turns-only"] as const
  return {
    title: "What one of three provers gains if it does not share",
    caption: "The base fee is 0.01 gwei. The lone racer has no gossip and no head start, " +
      "and sends updates of 4 blocks. The open race is the only rule that lignum has for leaves.",
    charts: [{
      title: "Gain over an honest prover",
      x: { label: "pot / cost of proving", isLogarithmic: true, values: pots },
      y: { label: "gain, %" },
      lines: yield* Effect.forEach(players, (player) => lineOf(player, pots, gainOf(player)))
    }]
  }
})

const redundancy = Effect.fnUntraced(function*(setting: Setting): Effect.fn.Return<Figure> {
  const [fees, hours] = [[0.01, 0.03, 0.06, 0.1, 0.15, 0.2, 0.3, 1, 10], 3]
  const aDay = (flags: boolean) => (baseFee: number) =>
    Effect.map(
      run(trial(setting, { hours, baseFee, provers: [provers(setting, 3, { flags })] })),
      ({ redundantProofs }) => redundantProofs * 24 / hours
    )
  return {
    title: "Redundant proofs",
    caption: "A turn-holder sends a redundant proof only if its share of the pots pays for it. " +
      "A share that is not earned lapses.",
    charts: [{
      title: "Redundant proofs a day, with three provers",
      x: baseFeeAxis(fees),
      y: { label: "proofs a day" },
      lines: [
        yield* lineOf("nodes count gas", fees, aDay(false)),
        yield* lineOf("nodes count gas and proving", fees, aDay(true))
      ]
    }]
  }
})

const spikeChart = Effect.fnUntraced(function*(setting: Setting): Effect.fn.Return<Chart> {
  const baseFees = feesFrom(fittedFees(setting.scenario.seed), startOf(spikeWeeks[0]))
  const week = trial({ ...setting, baseFees }, { hours: 168 })
  const outcome = yield* run(week)
  const advised = yield* run(adviceOn(week, outcome).setting)
  const values = Array.makeBy(42, (index) => 4 * (index + 1))
  const lagsOf = ({ samples }: Outcome) =>
    values.map((at) =>
      Math.max(
        0,
        ...samples.filter(({ second }) => Math.ceil(second / hour / 4) === at / 4).map(({ lag }) => lag / hour)
      )
    )
  return {
    title: "In a week like that from 2 March 2024",
    x: { label: "hours", values },
    y: { label: "lag, hours" },
    lines: [
      { label: "as configured", values: lagsOf(outcome) },
      { label: "with the advised changes", values: lagsOf(advised) }
    ]
  }
})

const vanishingChart = Effect.fnUntraced(function*(setting: Setting): Effect.fn.Return<Chart> {
  const { blockTime, usualTime } = marketOf(setting)
  const spare = [-25, 0, 25, 100]
  const lagOf = (player: "honest" | "turns-only", idleHours: number) => (percent: number) => {
    const { parameters } = setting.terms
    const idleFallback = idleHours * hour
    const proofDeadline = Math.max(parameters.proofDeadline, idleFallback + parameters.turnLength + 1)
    const workers = Math.ceil(usualTime / blockTime)
    const speed = (1 + percent / 100) * usualTime / blockTime / workers / 2
    return Effect.map(
      run(trial(setting, {
        hours: 13,
        baseFee: 0.1,
        provers: [
          provers(setting, 1, { name: "largest", workers, speed: 2 }),
          provers(setting, 2, { player, workers, speed })
        ],
        shocks: [{ at: "1 hour", outage: ["largest"] }],
        terms: { parameters: new ProtocolParameters({ ...parameters, idleFallback, proofDeadline }) }
      })),
      ({ longestWait }) => longestWait / hour
    )
  }
  return {
    title: "In 12 hours after the largest prover vanishes",
    x: { label: "spare capacity of the other two, %", values: spare },
    y: { label: "longest lag, hours" },
    lines: [
      yield* lineOf("they race", spare, lagOf("honest", 5)),
      ...yield* Effect.forEach(
        [1, 2, 5],
        (idle) => lineOf(`turns only, after ${idle} idle h`, spare, lagOf("turns-only", idle))
      )
    ]
  }
})

const lag = Effect.fnUntraced(function*(setting: Setting): Effect.fn.Return<Figure> {
  return {
    title: "How long users wait",
    caption: "The lag is the age of the oldest unsettled block. " +
      "The first chart has the fitted fees, about 60 gwei. The second has 0.1 gwei.",
    charts: [yield* spikeChart(setting), yield* vanishingChart(setting)]
  }
})

export const figures = { cost, shock, deviations, redundancy, lag } satisfies Record<
  string,
  (setting: Setting) => Effect.Effect<Figure>
>

export type FigureName = keyof typeof figures
