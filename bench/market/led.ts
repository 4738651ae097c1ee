/**
 * Whether any way to play led runs pays better than the node's own (ST-12, OC-6). All nodes send through a relay.
 * `Surroundings.ts` describes the other provers, and says what a gain is.
 *
 * A day's gain scatters by 4 to 6 points, through luck in who is the deputy for a missed run. So the bar of the
 * strategies that this affects is on the mean of 30 days.
 */
import { Array, Duration, Effect } from "effect"
import { builtInSystems } from "../../src/domain/BuiltInSystems.ts"
import type { Outcome } from "../../src/laboratory/market/Books.ts"
import { provers, withRelay } from "../../src/laboratory/market/Experiments.ts"
import { feesFrom, startOf } from "../../src/laboratory/market/FeeSeries.ts"
import { spikeWeeks } from "../../src/laboratory/market/FittedFees.ts"
import type { Setting } from "../../src/laboratory/market/Market.ts"
import { nodeEngine } from "../../src/laboratory/market/NodeEngine.ts"
import type { PlayerName } from "../../src/laboratory/market/Players.ts"
import {
  dead,
  mixedField,
  poor,
  returning,
  type Seat,
  seatIn,
  slow,
  type Surroundings,
  twice,
  usualDay,
  visitors
} from "./Surroundings.ts"
import { withRules } from "../../src/laboratory/market/Variants.ts"
import type { Bar } from "../Report.ts"
import { configured, thrifty } from "./configured.ts"
import { type Part, withoutBar } from "./Part.ts"
import { players as racers } from "./sharing.ts"

export const players: ReadonlyArray<PlayerName> = [
  ...racers,
  "leads-alone",
  "replaces",
  "skims",
  "grabs",
  "changes-accounts",
  "snipes",
  "obstructs",
  "only-settles",
  "settles-late",
  "drags",
  "baits"
]

const withLedRuns = (usual: Setting): Setting => {
  return withRelay({ ...usual, system: builtInSystems.ultrahonk, terms: withRules(usual.terms, { ledRuns: true }) })
}

const seatOf = (usual: Setting, change: Partial<Surroundings>): Effect.Effect<Seat> => {
  return seatIn(withLedRuns(usual), { ...usualDay, ...change })
}

const meanWaitOf = ({ meanWait }: Outcome): number => meanWait ?? Infinity

const rowsOf = Effect.fnUntraced(function*(name: string, { honest, play }: Seat): Effect.fn.Return<Array<Bar>> {
  const rows: Array<Bar> = [
    { id: `led, ${name}: mean wait`, value: meanWaitOf(honest) / 60, unit: "min" },
    { id: `led, ${name}: longest wait`, value: honest.longestWait / 60, unit: "min" },
    {
      id: `led, ${name}: blocks that helpers prove`,
      value: 100 * honest.helpedBlocks / honest.settledBlocks,
      unit: "%"
    }
  ]
  for (const player of players) {
    const { gain, kept } = yield* play(player)
    rows.push(
      { id: `led, ${name}, ${player}: gain`, value: gain, unit: "%", atMost: 10 },
      { id: `led, ${name}, ${player}: honest provers keep`, value: kept, unit: "%", atLeast: 90 }
    )
  }
  return rows
})

/** Tries every player in some surroundings. */
const partOf = (name: string, change: (usual: Setting) => Partial<Surroundings>): Part => (usual) => {
  return Effect.flatMap(seatOf(usual, change(usual)), (seat) => rowsOf(name, seat))
}

interface Chancy {
  readonly change: (usual: Setting) => Partial<Surroundings>
  /** Their timing changes which prover is whose deputy, and so who gets the runs that others miss. */
  readonly lucky: ReadonlyArray<PlayerName>
}

/** Surroundings with missed runs. There, some players' gain on one day is a matter of luck, so its mean has the bar. */
const chancy = {
  "mixed": {
    change: (usual) => ({ others: mixedField(usual) }),
    lucky: ["baits", "drags", "obstructs", "settles-late"]
  },
  "3 only book": {
    change: (usual) => ({ others: [provers(usual, 3, { player: "only-books" })] }),
    lucky: ["turns-only", "replaces"]
  },
  // The base fee is 250 gwei, above the one that the fund refunds.
  "spikes": {
    change: (usual) => ({ others: [poor(usual)], shocks: twice({ for: "3 hours", baseFee: 25 }) }),
    lucky: ["skims"]
  }
} satisfies Record<string, Chancy>

const dayOf = (name: keyof typeof chancy): Part => (usual, fees) => {
  const { change, lucky }: Chancy = chancy[name]
  const isLuck = ({ id }: Bar): boolean => lucky.some((player) => id.endsWith(`, ${player}: gain`))
  return Effect.map(partOf(name, change)(usual, fees), (rows) => rows.map((row) => isLuck(row) ? withoutBar(row) : row))
}

const led: Part = Effect.fnUntraced(function*(usual) {
  const rows: Array<Bar> = []
  for (const baseFee of [0.1, 10, 30]) {
    const seat = yield* seatOf(usual, { baseFee })
    const { gain } = yield* seat.play("registers-twice")
    rows.push(...yield* rowsOf(`${baseFee} gwei`, seat))
    rows.push({ id: `led, ${baseFee} gwei: gain of a second bond`, value: gain, unit: "%" })
  }
  return rows
})

const march: Part = Effect.fnUntraced(function*(usual, fees) {
  const [day] = spikeWeeks
  const setting = withLedRuns({ ...usual, baseFees: feesFrom(fees, startOf(day)) })
  return yield* rowsOf(`week of ${day}`, yield* seatIn(setting, { hours: 168, others: [dead(usual, 1)] }))
})

const threeDead: Part = Effect.fnUntraced(function*(usual) {
  const seat = yield* seatOf(usual, { others: [dead(usual, 3)] })
  const value = meanWaitOf(seat.honest) / meanWaitOf((yield* seatOf(usual, {})).honest)
  const wait = { id: "led, 3 dead: mean wait against that without them", value, unit: "times", atMost: 1.1 }
  return [wait, ...yield* rowsOf("3 dead", seat)]
})

/** The final proof takes four minutes. */
const withSlowProof = (usual: Setting): Setting => {
  const proving = { ...usual.scenario.proving, encodeTime: Duration.minutes(4) }
  return { ...usual, scenario: { ...usual.scenario, proving } }
}

/** A known limit, so it has no bars. */
const backlog: Part = (usual, fees) => {
  const outages = { seat: { speed: 4 }, shocks: twice({ for: "2 hours", outage: "all" }) }
  const rows = partOf("faster after outages", () => outages)(withSlowProof(usual), fees)
  return Effect.map(rows, (all) => all.map(withoutBar))
}

const daysOfChance = 30

/** The mean of many days, and how they scatter. */
const chanceOf = (name: keyof typeof chancy): Part =>
  Effect.fnUntraced(function*(usual) {
    const { change, lucky }: Chancy = chancy[name]
    const days = yield* Effect.forEach(
      Array.range(0, daysOfChance - 1),
      Effect.fnUntraced(function*(day) {
        const setting = { ...usual, scenario: { ...usual.scenario, seed: usual.scenario.seed + day } }
        return yield* Effect.forEach(lucky, (yield* seatOf(setting, change(setting))).play)
      })
    )
    const meanOf = (values: ReadonlyArray<number>): number => values.reduce((sum, each) => sum + each) / values.length
    return lucky.flatMap((player, i) => {
      const gains = days.map((day) => day[i]!.gain)
      const gain = meanOf(gains)
      const id = `led, ${name}, ${player}, ${daysOfChance} days`
      return [
        { id: `${id}: mean gain`, value: gain, unit: "%", atMost: 10 },
        {
          id: `${id}: standard deviation of a day's gain`,
          value: Math.sqrt(meanOf(gains.map((each) => (each - gain) ** 2))),
          unit: "points"
        },
        { id: `${id}: honest provers keep`, value: meanOf(days.map((day) => day[i]!.kept)), unit: "%", atLeast: 90 }
      ]
    })
  })

const asConfigured: Part = (usual) => {
  const seat = seatIn(configured(usual, true), { hours: 24, baseFee: 1, machines: thrifty })
  return Effect.flatMap(seat, (each) => rowsOf("as configured", each))
}

/** In that time, the returning prover comes back, and the first visitor joins and leaves. */
const hoursOfNodes = 4.5

const engines: Part = Effect.fnUntraced(function*(usual) {
  const field = { ...usualDay, hours: hoursOfNodes, others: mixedField(usual) }
  const pure = yield* (yield* seatIn(withLedRuns(usual), field)).play("withholds")
  const nodes = yield* (yield* seatIn(withLedRuns(usual), field, nodeEngine)).play("withholds")
  return [
    { id: "led, mixed, withholds: gain in the pure engine", value: pure.gain, unit: "%" },
    { id: "led, mixed, withholds: gain among whole nodes", value: nodes.gain, unit: "%" },
    { id: "led, mixed, withholds: difference", value: Math.abs(nodes.gain - pure.gain), unit: "points", atMost: 10 }
  ]
})

export const ledParts: Readonly<Record<string, Part>> = {
  led,
  "led-mixed": dayOf("mixed"),
  "led-dead": threeDead,
  "led-slow": partOf("slow", (usual) => ({ others: [slow(usual)] })),
  "led-returning": partOf("returning", (usual) => ({ others: [returning(usual)] })),
  "led-visitors": partOf("visitors", (usual) => ({ others: visitors(usual) })),
  "led-only-books": dayOf("3 only book"),
  // One worker proves three quarters of a run in time, so every leader needs help.
  "led-scarce": partOf("one worker each", () => ({ machines: { workers: 1 } })),
  "led-spikes": dayOf("spikes"),
  // The seat's three provers deviate together. A profit is that of one of them, so a gain is that for each bond.
  "led-bonds": partOf("3 bonds", (usual) => ({ seat: { count: 3 }, others: mixedField(usual) })),
  "led-slow-proof": (usual, fees) => partOf("slow final proof", () => ({}))(withSlowProof(usual), fees),
  "led-chance": chanceOf("mixed"),
  "led-chance-books": chanceOf("3 only book"),
  "led-chance-spikes": chanceOf("spikes"),
  "led-configured": asConfigured,
  "led-march": march,
  "led-backlog": backlog,
  "led-engines": engines
}
