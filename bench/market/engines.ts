/**
 * Whether the pure engine is fast, and whether it agrees with whole nodes and with the real contracts.
 */
import { Effect } from "effect"
import type { Outcome } from "../../src/laboratory/market/Books.ts"
import { provers, run, varied } from "../../src/laboratory/market/Experiments.ts"
import { marketOf } from "../../src/laboratory/market/Market.ts"
import { nodeEngine } from "../../src/laboratory/market/NodeEngine.ts"
import { replayDevnet } from "../replay.ts"
import { cpuTime } from "../Report.ts"
import type { Part } from "./Part.ts"

export const speed: Part = Effect.fnUntraced(function*(setting) {
  const since = cpuTime()
  yield* run(varied(setting, { hours: 720, baseFee: 0.1, provers: [provers(setting, 100)] }))
  return [{ id: "30 days with 100 provers: CPU", value: (cpuTime() - since) / 1_000, unit: "s", atMost: 60 }]
})

const figuresOf = ({ medianWait, perBlock, provers: [prover], settledBlocks, updates }: Outcome): Array<number> => {
  const { earned, gas, profitPerDay, proving } = prover!
  return [settledBlocks, updates, medianWait, ...Object.values(perBlock), earned, gas, proving, profitPerDay].map(
    Number
  )
}

export const engines: Part = Effect.fnUntraced(function*(setting) {
  const both = varied(setting, { hours: 0.75, baseFee: 10 })
  const pure = figuresOf(yield* run(both))
  const nodes = figuresOf(yield* nodeEngine(marketOf(both)))
  const value = 100 * Math.max(...pure.map((figure, i) => Math.abs(figure / nodes[i]! - 1)))
  return [{ id: "engines: largest difference", value, unit: "%", atMost: 5 }]
})

export const replay: Part = () =>
  Effect.sync(() => {
    const { agrees, compared } = replayDevnet()
    return [
      { id: "a devnet through the model: agrees to the wei", value: Number(agrees), unit: "(1 is yes)", atLeast: 1 },
      { id: "a devnet through the model: transactions", value: Number(compared["transactions"] ?? 0), unit: "" }
    ]
  })
