/**
 * What the cap on a batch's gas costs a busy chain with led runs, and how far it shortens the stall of a costly load.
 */
import { Effect } from "effect"
import measured from "../../examples/sp1/programs/evm/schedule-amsterdam.json" with { type: "json" }
import { ProverGas } from "../../src/domain/Amount.ts"
import { evmWitnessCap } from "../../src/domain/source/BatchCap.ts"
import { assumedSpeed } from "../../src/domain/source/Sizing.ts"
import { drawsOf } from "../../src/laboratory/market/Draws.ts"
import { hour, provers, varied } from "../../src/laboratory/market/Experiments.ts"
import { type Market, marketOf, type Setting } from "../../src/laboratory/market/Market.ts"
import { pureEngine } from "../../src/laboratory/market/PureEngine.ts"
import type { Bar } from "../Report.ts"
import { configured, thrifty } from "./configured.ts"
import { type Part, withoutBar } from "./Part.ts"

interface KeyFolder {
  readonly maxBlockGas: number
  readonly maxBlocks: number
  readonly hasShortRuns?: boolean
}

export const uncapped: KeyFolder = { maxBlockGas: assumedSpeed.maxBlockGas, maxBlocks: 64 }

/** As the SP1 example's program `evm`. */
export const capped: KeyFolder = { maxBlockGas: evmWitnessCap, maxBlocks: 128 }

const hostileGas = 1e9

/** A block comes every 2 seconds, with two to four thirds of the mean gas. Three provers share the printed workers. */
export const busyChain = (usual: Setting, meanGas: number, { maxBlockGas, ...limits }: KeyFolder): Setting => {
  const draws = drawsOf(usual.scenario.seed, "gas")
  const gas = Array.from({ length: 1_000 }, (_, height) => Math.round(meanGas * (2 + 2 * draws(height)) / 3))
  const { encodeTime, gasPerSecond, mergeTime } = assumedSpeed
  const speed = { encodeTime, gasPerSecond, maxBlockGas, mergeTime }
  const setting = configured(usual, true, speed, { ...limits, traffic: { blockTime: 2_000, gas } })
  const workers = Math.ceil(marketOf(setting).sizing!.usual.workers / 3)
  return { ...setting, scenario: { ...setting.scenario, provers: [provers(setting, 3, { ...thrifty, workers })] } }
}

const marketFor = (setting: Setting, hours: number, baseFee: number): Market => {
  return marketOf(varied(setting, { hours, baseFee, provers: setting.scenario.provers }))
}

/** In ETH, by what the rollup has paid for each batch. */
const costADay = Effect.fnUntraced(function*(setting: Setting, baseFee: number): Effect.fn.Return<number> {
  const hours = 12
  const { blocks, perBlock: { checkpoints, proverFees, settlement } } = yield* pureEngine(
    marketFor(setting, hours, baseFee)
  )
  return blocks * Number(checkpoints + proverFees + settlement) / 1e18 * 24 / hours
})

/** The longest latency in minutes, if a user fills the batches after the first half hour with costly gas. */
const stallOf = Effect.fnUntraced(function*(setting: Setting, work: number, baseFee: number): Effect.fn.Return<number> {
  const market = marketFor(setting, setting.terms.blockGas > evmWitnessCap ? 16 : 8, baseFee)
  const first = Math.round(hour / 2 / market.blockTime)
  const count = Math.ceil(hostileGas / setting.terms.blockGas)
  const isCostly = (batch: number): boolean => batch >= first && batch < first + count
  const { longestWait } = yield* pureEngine({
    ...market,
    demand: (batch, price) =>
      isCostly(batch) ? ProverGas.make(BigInt(Math.floor(hostileGas / count))) : market.demand(batch, price),
    provingTime: (batch, gas) => (isCostly(batch) ? work : 1) * market.provingTime(batch, gas)
  })
  return longestWait / 60
})

export const batchCap: Part = Effect.fnUntraced(function*(usual) {
  const before = busyChain(usual, 15e6, uncapped)
  const after = busyChain(usual, 15e6, capped)
  const rows: Array<Bar> = []
  for (const baseFee of [1, 100]) {
    const id = `15 million gas a block at ${baseFee} gwei`
    const without = yield* costADay(before, baseFee)
    const withCap = yield* costADay(after, baseFee)
    const bars: ReadonlyArray<Bar> = [
      { id: `${id}: a day without the cap`, value: without, unit: "ETH" },
      { id: `${id}: a day with the cap`, value: withCap / without, unit: "times that", atMost: 1.25 },
      {
        id: `${id}: a billion gas at 60 times the work, without the cap`,
        value: yield* stallOf(before, 60, baseFee),
        unit: "min"
      },
      { id: `${id}: the same with the cap`, value: yield* stallOf(after, 60, baseFee), unit: "min", atMost: 90 },
      {
        id: `${id}: the same at the measured work`,
        value: yield* stallOf(after, measured.costliest.proverGas, baseFee),
        unit: "min"
      }
    ]
    rows.push(...baseFee === 1 ? bars : bars.map(withoutBar))
  }
  return rows
})
