/**
 * How many updates get a redundant proof, and whether the forecast says so.
 */
import { Effect } from "effect"
import { ProverPrice } from "../../src/domain/Amount.ts"
import { ProtocolParameters } from "../../src/domain/contracts/ProtocolParameters.ts"
import { RewardShares } from "../../src/domain/contracts/Rewards.ts"
import { usualMarket } from "../../src/domain/fees/Liveness.ts"
import { proversOf } from "../../src/laboratory/market/Answer.ts"
import { inWei, provers, varied } from "../../src/laboratory/market/Experiments.ts"
import { marketOf, type Setting } from "../../src/laboratory/market/Market.ts"
import { pureEngine } from "../../src/laboratory/market/PureEngine.ts"
import { forecastRollup } from "../../src/rollup/forecast/Forecast.ts"
import type { Bar } from "../Report.ts"
import { busyChain, capped } from "./cap.ts"
import { configured, thrifty } from "./configured.ts"
import type { Part } from "./Part.ts"

/** Both in percent. */
export interface Shares {
  readonly forecast: number
  readonly simulated: number
}

/**
 * Plays three days. One day can have fewer than 40 updates, of which the first have no rolled-over prize yet.
 *
 * @param knowsCost whether the forecast has the provers' cost, as in `simulate`. Other commands assume a price without
 *   profit
 */
export const redundantShares = Effect.fnUntraced(function*(
  setting: Setting,
  baseFee: number,
  knowsCost: boolean = false
): Effect.fn.Return<Shares> {
  const market = marketOf(varied(setting, { hours: 72, baseFee, provers: setting.scenario.provers }))
  const { terms, workload } = market
  const plan = { terms, workload, account: {}, hasSource: true, gasPrice: usualMarket(inWei(baseFee)), mindsGas: true }
  const { redundantShare } = forecastRollup({ ...plan, ...knowsCost && { provers: proversOf(market) } })
  const { redundantProofs, updates } = yield* pureEngine(market)
  return { forecast: 100 * redundantShare, simulated: 100 * redundantProofs / updates }
})

/** At most 1 if the two are within a factor of two, or within three points. */
export const errorOf = ({ forecast, simulated }: Shares): number => {
  const points = Math.abs(forecast - simulated)
  return points / Math.max(3, Math.min(forecast, simulated))
}

/** The larger share comes out of the block prover's. */
const paying = ({ terms, ...rest }: Setting, percent: number, priceFactor: number): Setting => {
  const { parameters, price } = terms
  const redundancy = 100 * percent
  const leaf = parameters.shares.leaf + parameters.shares.redundancy - redundancy
  const shares = new RewardShares({ ...parameters.shares, leaf, redundancy })
  const floor = ProverPrice.make(price.floor * BigInt(100 * priceFactor) / 100n)
  return {
    ...rest,
    terms: { ...terms, price: { ...price, floor }, parameters: new ProtocolParameters({ ...parameters, shares }) }
  }
}

/** With the values that `configure` writes. */
export const chainsOf = (usual: Setting): Readonly<Record<"led runs" | "the open race", Setting>> => {
  const open = configured(usual, false)
  return {
    "led runs": busyChain(usual, 15e6, capped),
    "the open race": { ...open, scenario: { ...open.scenario, provers: [provers(open, 3, thrifty)] } }
  }
}

const rowsOf = Effect.fnUntraced(
  function*(name: string, setting: Setting, knowsCost: boolean): Effect.fn.Return<Array<Bar>> {
    const rows: Array<Bar> = []
    for (const baseFee of [0.1, 1, 10]) {
      const id = `redundant proofs, ${name}, ${baseFee} gwei`
      const shares = yield* redundantShares(setting, baseFee, knowsCost)
      rows.push(
        { id: `${id}: simulated`, value: shares.simulated, unit: "% of updates" },
        { id: `${id}: forecast`, value: shares.forecast, unit: "% of updates" },
        { id: `${id}: error`, value: errorOf(shares), unit: "of the allowed", atMost: 1 }
      )
    }
    return rows
  }
)

export const redundancy: Part = Effect.fnUntraced(function*(usual) {
  const { "led runs": led, "the open race": open } = chainsOf(usual)
  return [
    ...yield* rowsOf("led runs", led, false),
    ...yield* rowsOf("the open race", open, false),
    ...yield* rowsOf("a share of 30 % at 1.5 times the price", paying(led, 30, 1.5), true),
    ...yield* rowsOf("a share of 40 % at twice the price", paying(led, 40, 2), true)
  ]
})
