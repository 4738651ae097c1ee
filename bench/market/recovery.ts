/**
 * How whole nodes recover from a dead leader and from an outage, with the values that a new rollup gets.
 */
import { Duration, Effect } from "effect"
import { provers, varied } from "../../src/laboratory/market/Experiments.ts"
import { marketOf, type Setting } from "../../src/laboratory/market/Market.ts"
import { nodeEngine } from "../../src/laboratory/market/NodeEngine.ts"
import type { ProverGroup } from "../../src/laboratory/market/ScenarioFile.ts"
import type { Bar } from "../Report.ts"
import { configured, sampleChain, sampleSpeed, thrifty } from "./configured.ts"
import { chains } from "./longRuns.ts"
import type { Part } from "./Part.ts"

const usualDay = { baseFee: 1, demand: { spread: 0.3 } } as const

/** The prover that books first stops before its run is complete. */
const deadLeaderRows = Effect.fnUntraced(function*(setting: Setting): Effect.fn.Return<ReadonlyArray<Bar>> {
  const outcomeWith = (first: Partial<ProverGroup>) => {
    const fleet = [provers(setting, 1, { ...thrifty, name: "first", ...first }), provers(setting, 2, thrifty)] as const
    return nodeEngine(marketOf(varied(setting, { ...usualDay, hours: 1.1, provers: fleet })))
  }
  const usual = yield* outcomeWith({})
  const { longestWait, missedRuns } = yield* outcomeWith({ stopsAt: Duration.minutes(10) })
  return [
    { id: "whole nodes: longest latency", value: usual.longestWait / 60, unit: "min", atMost: 28 },
    { id: "whole nodes, a dead leader: missed runs", value: missedRuns, unit: "runs", atLeast: 1 },
    { id: "whole nodes, a dead leader: adds", value: (longestWait - usual.longestWait) / 60, unit: "min", atMost: 7 }
  ]
})

/**
 * All provers are off for two hours. One is four times as fast as the others, proves every batch alone, and settles as
 * soon as it may. The gain compares it with the same prover when it is honest.
 */
const outageRow = Effect.fnUntraced(function*(setting: Setting): Effect.fn.Return<Bar> {
  const { costPerHour, settling } = setting.scenario.provers[0]
  const profitOf = (change: Partial<ProverGroup>): Effect.Effect<number> => {
    const fast = provers(setting, 1, { ...thrifty, name: "fast", speed: 4, costPerHour: 4 * costPerHour, ...change })
    const shocks = [{ at: "30 minutes", for: "2 hours", outage: "all" }] as const
    const market = marketOf(
      varied(setting, { ...usualDay, hours: 4, shocks, provers: [fast, provers(setting, 2, thrifty)] })
    )
    return Effect.map(nodeEngine(market), (outcome) => Number(outcome.provers[0]!.profitPerDay))
  }
  const fair = yield* profitOf({})
  const selfish = yield* profitOf({ player: "no-gossip", settling: { ...settling, headStart: Duration.zero } })
  const gain = 100 * (selfish - fair) / Math.abs(fair)
  return { id: "whole nodes, a fast prover after an outage: gain", value: gain, unit: "%", atMost: 10 }
})

/** The outage is played on the quiet chain, which has an eighth of the batches. */
export const recoveryAmongNodes: Part = Effect.fnUntraced(function*(usual) {
  const sample = configured(usual, true, sampleSpeed, sampleChain)
  const quiet = configured(usual, true, sampleSpeed, chains["quiet, 1 h"].chain)
  return [...yield* deadLeaderRows(sample), yield* outageRow(quiet)]
})
