/**
 * Whether the rollup stays live at real gas prices, and whether its provers earn.
 */
import { Effect } from "effect"
import { builtInSystems } from "../../src/domain/BuiltInSystems.ts"
import type { Outcome } from "../../src/laboratory/market/Books.ts"
import { hour, inWei, priceFor, provers, run, varied } from "../../src/laboratory/market/Experiments.ts"
import { type FeeSeries, feesFrom, startOf } from "../../src/laboratory/market/FeeSeries.ts"
import { spikeWeeks } from "../../src/laboratory/market/FittedFees.ts"
import { marketOf, type Setting } from "../../src/laboratory/market/Market.ts"
import { withRules } from "../../src/laboratory/market/Variants.ts"
import type { Bar } from "../Report.ts"
import { dollars, type Part, withoutBar } from "./Part.ts"

type Rows = Effect.fn.Return<ReadonlyArray<Bar>>

const longestLag = 7

/** The blocks of the last seven hours need not be settled when the run ends. */
const liveRows = (name: string, outcome: Outcome, mostLag = longestLag): ReadonlyArray<Bar> => {
  const due = outcome.blocks - longestLag * hour / 12
  const canRevert = Number(outcome.revertPossibleAt !== null)
  return [
    { id: `${name}: settled`, value: Math.min(100 * outcome.settledBlocks / due, 100), unit: "%", atLeast: 100 },
    { id: `${name}: longest lag`, value: outcome.longestWait / hour, unit: "h", atMost: mostLag },
    { id: `${name}: revert possible`, value: canRevert, unit: "(1 is yes)", atMost: 0 },
    { id: `${name}: worst week`, value: dollars(outcome.provers[0]!.worstWeek), unit: "$", atLeast: 0 }
  ]
}

const constantRows = Effect.fnUntraced(function*(name: string, setting: Setting, baseFee: number): Rows {
  const outcome = yield* run(varied(setting, { hours: 168, baseFee }))
  const id = `${name}, ${baseFee} gwei`
  const redundant = { id: `${id}: redundant proofs`, value: outcome.redundantProofs / 7, unit: "a day", atLeast: 1 }
  return [...liveRows(id, outcome), ...baseFee === 1 ? [redundant] : []]
})

const spikeRows = Effect.fnUntraced(function*(name: string, setting: Setting, fees: FeeSeries): Rows {
  const rows: Array<Bar> = []
  for (const day of spikeWeeks) {
    const outcome = yield* run(varied({ ...setting, baseFees: feesFrom(fees, startOf(day)) }, { hours: 168 }))
    const id = `${name}, week of ${day}`
    rows.push(...liveRows(id, outcome), { id: `${id}: lost races`, value: outcome.lostRaces, unit: "", atMost: 0 })
  }
  return rows
})

const idleRow = Effect.fnUntraced(function*(name: string, setting: Setting, baseFee: number): Effect.fn.Return<Bar> {
  const { provers: [prover] } = yield* run(varied(setting, { hours: 24, baseFee, demand: { targets: 0 } }))
  const id = `${name}, idle at ${baseFee} gwei: profit`
  return { id, value: dollars(prover!.profitPerDay), unit: "$ a day", atLeast: 0 }
})

/** No prover races. Those that keep a backlog send updates of 32 blocks, so that a turn does not quite catch up. */
const turnRows = Effect.fnUntraced(function*(name: string, setting: Setting): Rows {
  const inTurns = (size: { readonly blocksPerUpdate?: number; readonly maxBlocks?: number }) => {
    const settling = { ...setting.scenario.provers[0].settling, ...size }
    const group = provers(setting, 3, { player: "turns-only", settling })
    return run(varied(setting, { hours: 50, baseFee: 1, provers: [group] }))
  }
  const clears = yield* inTurns({})
  const keeps = yield* inTurns({ blocksPerUpdate: 32, maxBlocks: 32 })
  const gain = 100 * (Number(keeps.provers[0]!.profitPerDay) / Number(clears.provers[0]!.profitPerDay) - 1)
  return [
    { id: `${name}, turns only: longest lag`, value: clears.longestWait / hour, unit: "h", atMost: longestLag },
    { id: `${name}, turns only: gain of a backlog`, value: gain, unit: "%", atMost: 0 }
  ]
})

export const gas: Part = Effect.fnUntraced(function*(usual, fees) {
  const rows: Array<Bar> = []
  for (const system of [builtInSystems.ultrahonk, builtInSystems.groth16]) {
    const name = system.id
    const setting = { ...usual, system }
    for (const baseFee of [0.1, 1, 10]) rows.push(...yield* constantRows(name, setting, baseFee))
    // Without merges, a rollup needs to be live only up to 10 gwei.
    const spikes = yield* spikeRows(name, setting, fees)
    rows.push(...system.merges ? spikes : spikes.map(withoutBar))
    for (const baseFee of [0.1, 10]) rows.push(yield* idleRow(name, setting, baseFee))
    rows.push(...yield* turnRows(name, setting))
  }
  return rows
})

/** The same for a rollup whose pot is only twice its cost of proving. */
export const smallPots: Part = Effect.fnUntraced(function*(usual, fees) {
  const merged = { ...usual, system: builtInSystems.ultrahonk }
  const name = "small pots"
  const setting = { ...merged, terms: { ...usual.terms, price: priceFor(merged, 2) } }
  return [
    ...yield* constantRows(name, setting, 1),
    ...yield* spikeRows(name, setting, fees),
    yield* idleRow(name, setting, 1)
  ]
})

/** The README's rollup: merged proofs and a fund up to 100 gwei, in the week from 2 March 2024. */
const inMarch = (usual: Setting, fees: FeeSeries): Setting => ({
  ...usual,
  terms: withRules(usual.terms, { highestBaseFee: inWei(100) }),
  system: builtInSystems.ultrahonk,
  baseFees: feesFrom(fees, startOf(spikeWeeks[0]))
})

/** Nodes wait while the base fee is above the fund's limit. That may take half of the time to a revert. */
const longestLagInSpike = 12

export const spike: Part = Effect.fnUntraced(function*(usual, fees) {
  const outcome = yield* run(varied(inMarch(usual, fees), { hours: 168 }))
  return liveRows("100 gwei, two providers", outcome, longestLagInSpike)
})

/** With one L1 provider, earnings offset no gas. So the daily budget limits all of it. */
export const oneProvider: Part = Effect.fnUntraced(function*(usual, fees) {
  const setting = inMarch(usual, fees)
  const limits = marketOf(setting).groups[0].settling
  const group = provers(setting, 3, { settling: { ...limits, grossDailyBudget: limits.dailyBudget } })
  const outcome = yield* run(varied(setting, { hours: 168, provers: [group] }))
  return liveRows("100 gwei, one provider", outcome).map(withoutBar)
})
