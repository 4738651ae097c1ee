/**
 * What a prover gains if it does not share, and what the others earn beside it.
 */
import { Duration, Effect } from "effect"
import { builtInSystems } from "../../src/domain/BuiltInSystems.ts"
import { deviation, deviations, provers, run, varied, withRelay } from "../../src/laboratory/market/Experiments.ts"
import type { Setting } from "../../src/laboratory/market/Market.ts"
import type { PlayerName } from "../../src/laboratory/market/Players.ts"
import { withRules } from "../../src/laboratory/market/Variants.ts"
import type { Bar } from "../Report.ts"
import { dollars, type Part } from "./Part.ts"

export const players: ReadonlyArray<PlayerName> = [
  "no-head-start",
  "gives-none",
  "no-gossip",
  "lone-racer",
  "turns-only",
  "renames",
  "withholds"
]

/** Minutes until the honest provers prove again, after a player has stopped. */
const comeback = Effect.fnUntraced(function*(setting: Setting, player: PlayerName): Effect.fn.Return<number> {
  const playing = provers(setting, 1, { player, stopsAt: Duration.hours(6) })
  const outcome = yield* run(varied(setting, { hours: 8, baseFee: 0.1, provers: [playing, provers(setting, 2)] }))
  return (outcome.provesAgainAfter ?? Number.POSITIVE_INFINITY) / 60
})

export const sharing: Part = Effect.fnUntraced(function*(usual) {
  const open = { ...usual, system: builtInSystems.ultrahonk }
  const assigned = { ...open, terms: withRules(open.terms, { assignedBlocks: true }) }
  const rows: Array<Bar> = []
  for (const baseFee of [0.1, 1, 10]) {
    const given = { hours: 24, baseFee }
    const inRace = yield* deviations(open, given)
    const withRule = yield* deviations(assigned, given)
    for (const player of players) {
      const name = `${player}, ${baseFee} gwei`
      const race = yield* inRace(player)
      const ruled = yield* withRule(player)
      const honest = { id: `${name}: honest profit`, value: dollars(race.honestProfit), unit: "$ a day" }
      rows.push(
        // This one needs a changed node that watches its rivals. `docs/reference/measurements.md` has what it costs
        // them.
        player === "withholds" ? honest : { ...honest, atLeast: 0 },
        { id: `${name}: gain in the open race`, value: race.gain, unit: "%" },
        { id: `${name}: gain with assigned blocks`, value: ruled.gain, unit: "%", atMost: 10 }
      )
    }
  }
  for (const player of players) {
    rows.push({
      id: `${player} stops: others prove after`,
      value: yield* comeback(open, player),
      unit: "min",
      atMost: 30
    })
  }
  // It pays a second bond for its gain.
  const { gain } = yield* deviation(assigned, "registers-twice", { hours: 24, baseFee: 0.1 })
  return [...rows, { id: "registers-twice: gain with assigned blocks", value: gain, unit: "%" }]
})

/** The open race, in which a relay drops the updates that have lost. */
export const relay: Part = Effect.fnUntraced(function*(usual) {
  const rows: Array<Bar> = []
  for (const baseFee of [0.1, 10, 30]) {
    const beside = yield* deviations(withRelay({ ...usual, system: builtInSystems.ultrahonk }), { hours: 24, baseFee })
    for (const player of players) {
      const name = `relay, ${player}, ${baseFee} gwei`
      const { gain, honestProfit } = yield* beside(player)
      const honest = { id: `${name}: honest profit`, value: dollars(honestProfit), unit: "$ a day" }
      rows.push(player === "withholds" ? { ...honest, atLeast: -50 } : honest)
      rows.push({ id: `${name}: gain`, value: gain, unit: "%" })
    }
  }
  return rows
})
