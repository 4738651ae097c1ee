/**
 * The runs that `configure` writes for three chains: their gas, their latency, and what their length lets a player
 * gain.
 */
import { Duration, Effect } from "effect"
import type { Outcome } from "../../src/laboratory/market/Books.ts"
import { hour, provers, run, varied } from "../../src/laboratory/market/Experiments.ts"
import { type Market, marketOf, type Setting } from "../../src/laboratory/market/Market.ts"
import { nodeEngine } from "../../src/laboratory/market/NodeEngine.ts"
import type { PlayerName } from "../../src/laboratory/market/Players.ts"
import type { Bar } from "../Report.ts"
import { afterRise, type Chain, configured, sampleChain, sampleSpeed, thrifty } from "./configured.ts"
import { players } from "./led.ts"
import type { Part } from "./Part.ts"
import { dead, seatIn, type Surroundings } from "./Surroundings.ts"

const quiet: Chain = { ...sampleChain, traffic: { blockTime: 2_000, gas: [1e6] } }

/** With the most gas that a day may take, in millions. */
export const chains = {
  "sample": { chain: sampleChain, mostGas: 150 },
  "quiet, 1 h": { chain: quiet, mostGas: 61 },
  "quiet, 12 h": { chain: { ...quiet, settleWithin: "12 hours" }, mostGas: 30 }
} satisfies Record<string, { chain: Chain; mostGas: number }>

const day: Surroundings = { hours: 24, baseFee: 1, demand: { spread: 0.3 }, machines: thrifty }

const latencyRow = (id: string, { longestWait }: Outcome, target: number): Bar => {
  return { id: `${id}: longest latency`, value: longestWait / 60, unit: "min", atMost: target / 60 }
}

/** The provers stop after an hour, each with its booking. */
const withCrowd = (setting: Setting): Setting => {
  const gone = provers(setting, 50, { ...dead(setting, 50), stopsAt: Duration.hours(1) })
  const present = provers(setting, 3, { ...thrifty, workers: 2 * setting.scenario.provers[0].workers! })
  return varied(setting, { hours: 24, baseFee: 1, provers: [present, gone], shocks: [{ at: "0 seconds", demand: 2 }] })
}

const selfishRows = Effect.fnUntraced(function*(name: string, setting: Setting): Effect.fn.Return<ReadonlyArray<Bar>> {
  const { honest, play } = yield* seatIn(setting, day)
  const tried: ReadonlyArray<PlayerName> = [...players, "strikes", "baits-late", "splits"]
  const played = yield* Effect.forEach(tried, play)
  const of = (player: PlayerName) => played[tried.indexOf(player)]!
  const refunds = Number(of("splits").outcome.perBlock.settlement) / Number(honest.perBlock.settlement)
  return [
    { id: `${name}: best gain`, value: Math.max(...played.map(({ gain }) => gain)), unit: "%", atMost: 10 },
    { id: `${name}, splits: gain`, value: of("splits").gain, unit: "%", atMost: 10 },
    { id: `${name}, splits: the fund pays more`, value: 100 * (refunds - 1), unit: "%" },
    { id: `${name}, withholds: honest provers keep`, value: of("withholds").kept, unit: "%" },
    { id: `${name}, baits-late: honest provers keep`, value: of("baits-late").kept, unit: "%" }
  ]
})

export const longRuns: Part = Effect.fnUntraced(function*(usual) {
  const rows: Array<Bar> = []
  for (const [name, { chain, mostGas }] of Object.entries(chains)) {
    const setting = configured(usual, true, sampleSpeed, chain)
    const { settleWithin = 0, sizing } = marketOf(setting)
    const outcomeBeside = (others: Surroundings["others"] = []) =>
      Effect.map(seatIn(setting, { ...day, others }), ({ honest }) => honest)
    const risen = yield* run(afterRise(setting, 12, { shocks: [{ at: "3 hours", provingCost: 5 }] }))
    rows.push(
      { id: `${name}: forecast gas a day`, value: sizing!.usual.gasADay / 1e6, unit: "million", atMost: mostGas },
      latencyRow(name, yield* outcomeBeside(), settleWithin),
      latencyRow(`${name}, an absent leader`, yield* outcomeBeside([dead(setting, 1)]), settleWithin),
      latencyRow(`${name}, 50 absent leaders at twice the traffic`, yield* run(withCrowd(setting)), settleWithin),
      latencyRow(`${name}, cost x5 after three hours`, risen, 3 * hour),
      ...yield* selfishRows(name, setting)
    )
  }
  return rows
})

const hoursOfNodes = 5

/** For two hours, batches take five times as long to prove as their gas says. */
const withSlowBatches = (market: Market, fromHour: number): Market => {
  const isSlow = (batch: number): boolean => Math.floor((market.madeAt(batch) / hour - fromHour) / 2) === 0
  return { ...market, provingTime: (batch, gas) => (isSlow(batch) ? 5 : 1) * market.provingTime(batch, gas) }
}

/**
 * A rival sends slow batches, at no cost, so that the honest nodes do not book. It is four times as fast, because
 * its equals would book anyway. A gain compares it with the same rival on a chain without those batches.
 */
export const slowBatchesAmongNodes: Part = Effect.fnUntraced(function*(usual) {
  const setting = configured(usual, true, sampleSpeed, quiet)
  const fast = { speed: 4, costPerHour: 4 * usual.scenario.provers[0].costPerHour }
  const rival = provers(setting, 1, { ...thrifty, ...fast, name: "rival", player: "ignores-bound" })
  const market = marketOf(
    varied(setting, { hours: hoursOfNodes, baseFee: 1, provers: [rival, provers(setting, 2, thrifty)] })
  )
  const fair = Number((yield* nodeEngine(market)).provers[0]!.profitPerDay)
  const rows: Array<Bar> = []
  for (const fromHour of [0, 1]) {
    const outcome = yield* nodeEngine(withSlowBatches(market, fromHour))
    const id = `slow batches from hour ${fromHour}`
    const gain = 100 * (Number(outcome.provers[0]!.profitPerDay) / fair - 1)
    const bookings = { id: `${id}: bookings`, value: outcome.bookings, unit: "bookings", atLeast: 3 }
    rows.push({ id: `${id}: gain`, value: gain, unit: "%", atMost: 10 }, bookings, latencyRow(id, outcome, hour))
  }
  return rows
})
