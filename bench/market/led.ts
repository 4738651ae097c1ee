/**
 * Whether any way to play led runs pays better than the node's own (ST-12, OC-6). All nodes send through a relay.
 */
import { Duration, Effect } from "effect"
import { builtInSystems } from "../../src/domain/BuiltInSystems.ts"
import { deviations, provers, run, type Trial, trial, withRelay } from "../../src/laboratory/market/Experiments.ts"
import { feesFrom, startOf } from "../../src/laboratory/market/FeeSeries.ts"
import { spikeWeeks } from "../../src/laboratory/market/FittedFees.ts"
import { marketOf, type Setting } from "../../src/laboratory/market/Market.ts"
import { nodeEngine } from "../../src/laboratory/market/NodeEngine.ts"
import type { PlayerName } from "../../src/laboratory/market/Players.ts"
import { withRules } from "../../src/laboratory/market/Variants.ts"
import type { Bar } from "../Report.ts"
import { type Part, withoutBar } from "./Part.ts"
import { players as racers } from "./sharing.ts"

const players: ReadonlyArray<PlayerName> = [
  ...racers,
  "leads-alone",
  "replaces",
  "skims",
  "grabs",
  "changes-accounts",
  "snipes",
  "obstructs"
]

const withLedRuns = (usual: Setting): Setting => {
  return withRelay({ ...usual, system: builtInSystems.ultrahonk, terms: withRules(usual.terms, { ledRuns: true }) })
}

const rowsOf = Effect.fnUntraced(function*(name: string, usual: Setting, given: Trial): Effect.fn.Return<Array<Bar>> {
  const beside = yield* deviations(withLedRuns(usual), given)
  const rows: Array<Bar> = []
  for (const player of players) {
    const { gain, kept } = yield* beside(player)
    rows.push(
      { id: `led, ${name}, ${player}: gain`, value: gain, unit: "%", atMost: 10 },
      { id: `led, ${name}, ${player}: honest provers keep`, value: kept, unit: "%", atLeast: 85 }
    )
  }
  const { gain } = yield* beside("registers-twice")
  return [...rows, { id: `led, ${name}: gain of a second bond`, value: gain, unit: "%" }]
})

export const led: Part = (usual) => {
  const atFee = (baseFee: number) => rowsOf(`${baseFee} gwei`, usual, { hours: 24, baseFee })
  return Effect.map(Effect.forEach([0.1, 10, 30], atFee), (rows) => rows.flat())
}

export const ledMarch: Part = (usual, fees) => {
  const [day] = spikeWeeks
  return rowsOf(`week of ${day}`, { ...usual, baseFees: feesFrom(fees, startOf(day)) }, { hours: 168 })
}

/** Each prover has one worker, which proves three quarters of a run in time. So every leader needs help. */
export const ledScarce: Part = (usual) => {
  const scenario = { ...usual.scenario, provers: [provers(usual, 3, { workers: 1 })] as const }
  const rows = rowsOf("one worker each", { ...usual, scenario }, { hours: 24, baseFee: 10 })
  return Effect.map(rows, (all) => all.map(withoutBar))
}

/** A known limit, so it has no bars: the runs of a dead registration are an open race. */
export const ledDead: Part = Effect.fnUntraced(function*(usual) {
  const profitsOf = (groups: NonNullable<Trial["provers"]>): Effect.Effect<ReadonlyArray<number>> =>
    run(trial(withLedRuns(usual), { hours: 24, baseFee: 10, provers: groups })).pipe(
      Effect.map((outcome) => outcome.provers.map(({ profitPerDay }) => Number(profitPerDay)))
    )
  const [fair = NaN] = yield* profitsOf([provers(usual, 3)])
  const rows: Array<Bar> = []
  for (const count of [1, 3]) {
    const dead = provers(usual, count, { name: "dead", stopsAt: Duration.seconds(1) })
    const [own = NaN, honest = NaN] = yield* profitsOf([provers(usual, 1, { player: "withholds" }), provers(usual, 2), dead])
    rows.push(
      { id: `led, ${count} dead, withholds: gain`, value: 100 * (own / fair - 1), unit: "%" },
      { id: `led, ${count} dead, withholds: honest provers keep`, value: 100 * honest / fair, unit: "%" }
    )
  }
  return rows
})

/** Each prover leads twice: before and after the honest ones have begun to shun the withholder. */
export const ledEngines: Part = Effect.fnUntraced(function*(usual) {
  const groups = [provers(usual, 1, { player: "withholds" }), provers(usual, 2)] as const
  const both = trial(withLedRuns(usual), { hours: 1.35, baseFee: 10, provers: groups })
  const [pure, nodes] = [yield* run(both), yield* nodeEngine(marketOf(both))]
  return pure.provers.map(({ name, profitPerDay }, i) => {
    const value = 100 * Math.abs(Number(nodes.provers[i]!.profitPerDay) / Number(profitPerDay) - 1)
    return { id: `led, whole nodes against the pure engine: profit of ${name}`, value, unit: "%", atMost: 10 }
  })
})
