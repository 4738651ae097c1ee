/**
 * The five figures of a rollup's market, as numbers. Each runs its own experiments.
 */
import { Array, Effect } from "effect"
import { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { paidCheckpointGas } from "../../domain/fees/ForkGas.ts"
import { liveUpTo } from "../../domain/fees/Liveness.ts"
import { worstShape, gasOfUpdate } from "../../domain/fees/ReceiptGas.ts"
import type { Outcome } from "./Books.ts"
import { baseFeeAxis, type Chart, type Figure, lineOf } from "./Chart.ts"
import { hour, priceFor, provers, provingCostOf, run, varied } from "./Experiments.ts"
import { feesFrom, startOf } from "./FeeSeries.ts"
import { fittedFees, spikeWeeks } from "./FittedFees.ts"
import { livenessTermsOf, marketOf, type Setting } from "./Market.ts"
import type { PlayerName } from "./Players.ts"
import { priceFigure } from "./PriceFigure.ts"
import { withoutMarket, withRules } from "./Variants.ts"

const cost = (setting: Setting): Effect.Effect<Figure> => {
  const market = marketOf(varied(setting, { hours: 1 }))
  const { checkpointInterval } = market.rollup
  const fees = [0.01, 0.03, 0.1, 0.3, 1, 3, 10, 30, 100]
  const sizes = [8, 16, 32, 64, 128].filter((size, i) => i === 0 || size <= market.system.maxBlocks)
  const inMoney = (wei: number) => wei / 1e18 * setting.scenario.etherPrice
  const ofGas = (gas: number) => fees.map((fee) => inMoney(1.1e9 * fee * gas))
  const limit = (terms: Setting["terms"], size: number, count: number) => {
    const settling = { blocksPerUpdate: size, maxBlocks: size }
    const sized = livenessTermsOf(marketOf(varied({ ...setting, terms }, { hours: 1, terms: { settling } })))
    return Number(liveUpTo(sized, count).baseFee) / 1e9
  }
  const plain = withoutMarket(setting.terms)
  const funded = withRules(setting.terms, {})
  return Effect.succeed({
    title: "What a block costs, and where the rollup is live",
    caption: "Proving costs the same at any base fee. Provers pay for updates, and the rollup pays for checkpoints. " +
      "Above the limits of the second chart, the nodes' limits delay updates. Both charts are computed.",
    charts: [{
      title: "Cost of one block",
      x: baseFeeAxis(fees),
      y: { label: "cost, $", isLogarithmic: true },
      lines: [
        ...sizes.map((size) => ({
          label: `updates of ${size}`,
          values: ofGas(Number(gasOfUpdate(market.gas, worstShape(size, checkpointInterval))) / size)
        })),
        {
          label: "checkpoints",
          values: ofGas(Number(paidCheckpointGas(market.gas.fork)) / checkpointInterval),
          isDashed: true
        },
        { label: "proving", values: fees.map(() => inMoney(Number(provingCostOf(setting)))), isDashed: true }
      ]
    }, {
      title: "Highest base fee at which the rollup is live",
      x: { label: "blocks in an update", values: sizes },
      y: { label: "base fee, gwei", isLogarithmic: true },
      lines: [
        { label: "1 prover", values: sizes.map((size) => limit(plain, size, 1)) },
        { label: "3 provers", values: sizes.map((size) => limit(plain, size, 3)) },
        { label: "3 provers and a fund", values: sizes.map((size) => limit(funded, size, 3)) }
      ]
    }]
  })
}

export const deviationChart = Effect.fnUntraced(function*(setting: Setting, title: string): Effect.fn.Return<Chart> {
  const pots = [3, 5, 10, 25, 100]
  const profitOf = (player: PlayerName, pot: number) => {
    const groups = [provers(setting, 1, { player }), provers(setting, 2)] as const
    const given = { hours: 6, baseFee: 0.01, provers: groups, terms: { price: priceFor(setting, pot) } }
    return Effect.map(run(varied(setting, given)), (outcome) => Number(outcome.provers[0]!.profitPerDay))
  }
  // The honest prover has the player's place in the order, because that place may lead one run more than the others.
  const honest = yield* Effect.forEach(pots, (pot) => profitOf("honest", pot))
  const gainOf = (player: PlayerName) => (pot: number) => {
    const usual = honest[pots.indexOf(pot)]!
    return Effect.map(profitOf(player, pot), (own) => 100 * (own - usual) / Math.abs(usual))
  }
  const players = ["lone-racer", "no-gossip", "no-head-start", "turns-only"] as const
  return {
    title,
    x: { label: "pot / cost of proving", isLogarithmic: true, values: pots },
    y: { label: "gain over an honest prover, %" },
    lines: yield* Effect.forEach(players, (player) => lineOf(player, pots, gainOf(player)))
  }
})

const deviations = Effect.fnUntraced(function*(setting: Setting): Effect.fn.Return<Figure> {
  const rules = { "Open race": {}, "Assigned blocks": { assignedBlocks: true }, "Led runs": { ledRuns: true } }
  const charts = yield* Effect.forEach(Object.entries(rules), ([title, rule]) => {
    const terms = withRules(setting.terms, { assignedBlocks: false, ledRuns: false, ...rule })
    return deviationChart({ ...setting, terms }, title)
  })
  return {
    title: "What one of three provers gains if it does not share",
    caption: "The base fee is 0.01 gwei, and the rollup has a settlement fund. " +
      "The lone racer has no gossip and no head start, and sends updates of 4 blocks.",
    charts
  }
})

const redundancy = Effect.fnUntraced(function*(setting: Setting): Effect.fn.Return<Figure> {
  const fees = [0.03, 0.1, 0.3, 1, 3, 10, 30]
  const aDay = (rollover: boolean) => (baseFee: number) => {
    const terms = withRules(setting.terms, { rollover })
    return Effect.map(
      run(varied(setting, { hours: 24, baseFee, provers: [provers(setting, 3, { flags: true })], terms })),
      ({ redundantProofs }) => redundantProofs
    )
  }
  return {
    title: "Redundant proofs",
    caption: "A turn-holder sends a redundant proof only if its prize pays for proving and gas. " +
      "The rollup has a settlement fund, which refunds no redundant proof.",
    charts: [{
      title: "Redundant proofs in a day, with three provers",
      x: baseFeeAxis(fees),
      y: { label: "proofs" },
      lines: [yield* lineOf("shares lapse", fees, aDay(false)), yield* lineOf("shares roll over", fees, aDay(true))]
    }]
  }
})

export const spikeChart = Effect.fnUntraced(function*(setting: Setting): Effect.fn.Return<Chart> {
  const baseFees = feesFrom(fittedFees(setting.scenario.seed), startOf(spikeWeeks[0]))
  const week = varied({ ...setting, baseFees }, { hours: 168 })
  const plain = yield* run({ ...week, terms: withoutMarket(week.terms) })
  const funded = yield* run({ ...week, terms: withRules(week.terms, {}) })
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
      { label: "without a fund", values: lagsOf(plain) },
      { label: "with a fund", values: lagsOf(funded) }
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
      run(varied(setting, {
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
    title: "Settlement latency",
    caption: "The lag is the age of the oldest unsettled block. " +
      "The first chart has the fitted fees, about 60 gwei. The second has 0.1 gwei.",
    charts: [yield* spikeChart(setting), yield* vanishingChart(setting)]
  }
})

export const figures = { cost, shock: priceFigure, deviations, redundancy, lag } satisfies Record<
  string,
  (setting: Setting) => Effect.Effect<Figure>
>

export type FigureName = keyof typeof figures
