/**
 * The company and the events in which a player is tried against led runs (ST-12), and its gain there.
 * The player has a seat beside two honest provers. A gain compares it with an honest prover in the same seat.
 */
import { Array, Duration, Effect } from "effect"
import type { Outcome } from "../../src/laboratory/market/Books.ts"
import { type Deviation, inWei, provers, type Variation, varied } from "../../src/laboratory/market/Experiments.ts"
import { marketOf, type Setting } from "../../src/laboratory/market/Market.ts"
import type { PlayerName } from "../../src/laboratory/market/Players.ts"
import { type Engine, pureEngine } from "../../src/laboratory/market/PureEngine.ts"
import type { ProverGroup } from "../../src/laboratory/market/ScenarioFile.ts"

export interface Surroundings extends Omit<Variation, "provers"> {
  /** Further provers. */
  readonly others?: ReadonlyArray<ProverGroup>
  /** How the seat differs from the honest provers, for example by its speed or its number of bonds. */
  readonly seat?: Partial<ProverGroup>
  /** The machines of the seat and of the honest provers. */
  readonly machines?: Partial<ProverGroup>
}

export const usualDay: Surroundings = { hours: 24, baseFee: 10 }

/** They have booked once, and stay registered. */
export const dead = (setting: Setting, count: number): ProverGroup => {
  return provers(setting, count, { name: "dead", stopsAt: Duration.seconds(1) })
}

/** It proves less than a fifth of the blocks in time. */
export const slow = (setting: Setting): ProverGroup => provers(setting, 1, { name: "slow", workers: 1, speed: 0.25 })

export const returning = (setting: Setting): ProverGroup => provers(setting, 1, { player: "pauses" })

/** One after another joins for about three and a half hours. */
export const visitors = (setting: Setting): ReadonlyArray<ProverGroup> =>
  Array.makeBy(5, (i) => {
    const stay = { startsAt: Duration.minutes(60 + 258 * i), stopsAt: Duration.minutes(264 + 264 * i) }
    return provers(setting, 1, { name: `visitor ${i + 1}`, player: "visits", ...stay })
  })

export const mixedField = (setting: Setting): ReadonlyArray<ProverGroup> => {
  return [dead(setting, 1), returning(setting), slow(setting), ...visitors(setting)]
}

/** It pays at most 20 gwei. */
export const poor = (setting: Setting): ProverGroup => {
  const { settling } = provers(setting, 1)
  return provers(setting, 1, { name: "poor", settling: { ...settling, maxFeePerGas: inWei(20) } })
}

type Shocks = NonNullable<Variation["shocks"]>

/** A shock after 3 hours, and again after 13. */
export const twice = (shock: Omit<Shocks[number], "at">): Shocks =>
  [3, 13].map((at) => ({ at: `${at} hours`, ...shock }))

/** The setting with a player in the seat. Its first group is the seat, and its second the honest provers. */
export const seated = (setting: Setting, surroundings: Surroundings, player: PlayerName): Setting => {
  const { machines, others = [], seat, ...given } = surroundings
  const own = provers(setting, 1, { ...machines, ...seat, name: "seat", player })
  return varied(setting, { ...given, provers: [own, provers(setting, 2, machines), ...others] })
}

export interface Seat {
  /** With an honest prover in the seat. */
  readonly honest: Outcome
  readonly play: (player: PlayerName) => Effect.Effect<Deviation>
}

const profitsIn = (outcome: Outcome): ReadonlyArray<number> =>
  outcome.provers.map(({ profitPerDay }) => Number(profitPerDay))

export const seatIn = Effect.fnUntraced(function*(
  setting: Setting,
  surroundings: Surroundings,
  engine: Engine = pureEngine
): Effect.fn.Return<Seat> {
  const outcomeOf = (player: PlayerName): Effect.Effect<Outcome> =>
    engine(marketOf(seated(setting, surroundings, player)))
  const honest = yield* outcomeOf("honest")
  const [fair = NaN, usual = NaN] = profitsIn(honest)
  const compared = (outcome: Outcome): Deviation => {
    const [own = NaN, honestProfit = NaN] = profitsIn(outcome)
    return { outcome, gain: 100 * (own - fair) / Math.abs(fair), honestProfit, kept: 100 * honestProfit / usual }
  }
  return { honest, play: (player) => Effect.map(outcomeOf(player), compared) }
})
