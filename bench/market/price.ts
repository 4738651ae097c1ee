/**
 * Whether the price follows a cost, and whether provers can drive it up.
 */
import { Effect } from "effect"
import { costShock, deviation, run, varied, type Variation } from "../../src/laboratory/market/Experiments.ts"
import type { Bar } from "../Report.ts"
import type { Part } from "./Part.ts"

const calm: Variation = { hours: 24, baseFee: 0.1, demand: { targets: 0.8 } }

export const price: Part = Effect.fnUntraced(function*(setting) {
  const rows: Array<Bar> = []
  for (const targets of [0.5, 1, 3]) {
    const { coveredAfter, later, peak } = yield* costShock(setting, { targets, flags: true, skipsLosses: false })
    rows.push(
      {
        id: `cost x5, demand ${targets}: 90 % covered after`,
        value: 60 * coveredAfter,
        unit: "min",
        atMost: 90
      },
      { id: `cost x5, demand ${targets}: peak`, value: peak, unit: "x needed", atMost: 1.3 },
      { id: `cost x5, demand ${targets}: mean afterwards`, value: later, unit: "x needed", atLeast: 0.9 }
    )
  }
  const outage = yield* run(varied(setting, {
    hours: 12,
    baseFee: 0.1,
    demand: { elasticity: 0 },
    shocks: [{ at: "2 hours", for: "1 hour", outage: "all" }]
  }))
  // The run ends an hour after a pause, so that the blocks of that pause are settled.
  const pause = yield* deviation(setting, "pauses", { ...calm, hours: 25 }, [3, 3])
  const flag = yield* deviation(setting, "always-flags", calm, [3, 3])
  for (const percent of [34, 51, 67, 100]) {
    const { gain } = yield* deviation(setting, "strikes", { ...calm, hours: 12 }, [percent, 100])
    rows.push({ id: `${percent} of 100 strike and flag: gain`, value: gain, unit: "%" })
  }
  return [
    ...rows,
    { id: "outage of an hour: highest price", value: outage.highestPrice, unit: "x floor", atMost: 2 },
    { id: "all pause: gain", value: pause.gain, unit: "%", atMost: 10 },
    { id: "all vote: gain", value: flag.gain, unit: "%", atMost: 10 }
  ]
})
