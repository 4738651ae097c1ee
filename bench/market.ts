/**
 * The market at real prices, in the pure engine. The rollup has Ethereum's blocks, and what `deploy` and `init` derive
 * from a highest base fee of 100 gwei. Each row is the worst of all seeds.
 */
import { Effect, Schema } from "effect"
import type { Outcome } from "../src/laboratory/market/Books.ts"
import { costShock, deviation, hour, provers, run, trial, type Trial } from "../src/laboratory/market/Experiments.ts"
import { covers, type FeeSeries, feesFrom, startOf } from "../src/laboratory/market/FeeSeries.ts"
import { fittedFees, spikeWeeks } from "../src/laboratory/market/FittedFees.ts"
import { marketOf, type Setting } from "../src/laboratory/market/Market.ts"
import { nodeEngine } from "../src/laboratory/market/NodeEngine.ts"
import { readFees } from "../src/laboratory/market/Recordings.ts"
import { Scenario } from "../src/laboratory/market/Scenario.ts"
import { builtInSystems } from "../src/laboratory/market/Study.ts"
import { withDefaults } from "../src/rollup/Defaults.ts"
import { RollupTerms } from "../src/rollup/RollupTerms.ts"
import { BadInput, type Bar, type Bench, cpuTime } from "./Report.ts"

/** A pot of 0.000225 ETH at the target, as in the example of `docs/deployment.md`. */
const file = {
  blockGas: 45_000_000,
  blockTime: "12 seconds",
  checkpointInterval: 4,
  price: { floor: "0.01 gwei" },
  market: { highestBaseFee: "100 gwei" }
}

const terms = withDefaults(2, Schema.decodeSync(RollupTerms)(file), file)

const settingOf = (seed: number): Setting => ({
  terms,
  system: builtInSystems.groth16,
  scenario: Scenario.make({ seed }),
  baseFees: () => 0n
})

type Part = (setting: Setting, fees: FeeSeries) => Effect.Effect<ReadonlyArray<Bar>>

const dollars = (wei: bigint | number): number => Number(wei) / 1e18 * 3_000

const longestLag = 7 * hour

/** @param isDemanded whether the bars apply. Otherwise, the rows only show their values. */
const liveRows = (name: string, outcome: Outcome, isDemanded: boolean): ReadonlyArray<Bar> => {
  const due = outcome.blocks - longestLag / 12
  const rows = [
    {
      id: `${name}: settled`,
      value: Math.min(100 * outcome.settledBlocks / due, 100),
      unit: "%",
      atLeast: 100
    },
    { id: `${name}: longest lag`, value: outcome.longestWait / hour, unit: "h", atMost: longestLag / hour },
    {
      id: `${name}: revert possible`,
      value: Number(outcome.revertPossibleAt !== null),
      unit: "(1 is yes)",
      atMost: 0
    },
    { id: `${name}: worst week`, value: dollars(outcome.provers[0]!.worstWeek), unit: "$", atLeast: 0 }
  ]
  return isDemanded ? rows : rows.map(({ id, unit, value }) => ({ id, unit, value }))
}

const gas: Part = Effect.fnUntraced(function*(usual, fees) {
  const rows: Array<Bar> = []
  for (const system of [builtInSystems.ultrahonk, builtInSystems.groth16]) {
    const setting = { ...usual, system }
    for (const baseFee of [0.1, 1, 10]) {
      const outcome = yield* run(trial(setting, { hours: 168, baseFee }))
      rows.push(...liveRows(`${system.id}, ${baseFee} gwei`, outcome, true))
      if (baseFee === 1)
        rows.push({
          id: `${system.id}, 1 gwei: redundant proofs`,
          value: outcome.redundantProofs / 7,
          unit: "a day",
          atLeast: 1
        })
    }
    for (const day of spikeWeeks) {
      const outcome = yield* run(trial({ ...setting, baseFees: feesFrom(fees, startOf(day)) }, { hours: 168 }))
      rows.push(...liveRows(`${system.id}, week of ${day}`, outcome, system.merges))
    }
    for (const baseFee of [0.1, 10]) {
      const idle = yield* run(trial(setting, { hours: 24, baseFee, demand: { targets: 0 } }))
      const value = dollars(idle.provers[0]!.profitPerDay)
      rows.push({ id: `${system.id}, idle at ${baseFee} gwei: profit`, value, unit: "$ a day", atLeast: 0 })
    }
    const turns = [provers(setting, 3, { player: "turns-only" })] as const
    const { longestWait } = yield* run(trial(setting, { hours: 48, baseFee: 1, provers: turns }))
    rows.push({ id: `${system.id}, turns only: longest lag`, value: longestWait / hour, unit: "h", atMost: 7 })
  }
  return rows
})

const calm: Trial = { hours: 24, baseFee: 0.1, demand: { targets: 0.8 } }

const price: Part = Effect.fnUntraced(function*(setting) {
  const rows: Array<Bar> = []
  for (const targets of [0.5, 1, 3]) {
    const { coveredAfter, peak } = yield* costShock(setting, { targets, flags: true, skipsLosses: false })
    rows.push(
      {
        id: `cost x5, demand ${targets}: 90 % covered after`,
        value: 60 * coveredAfter,
        unit: "min",
        atMost: 90
      },
      { id: `cost x5, demand ${targets}: peak`, value: peak, unit: "x needed", atMost: 1.3 }
    )
  }
  const outage = yield* run(trial(setting, {
    hours: 12,
    baseFee: 0.1,
    demand: { elasticity: 0 },
    shocks: [{ at: "2 hours", for: "1 hour", outage: "all" }]
  }))
  // The run ends an hour after a pause, so that the blocks of that pause are settled.
  const [pause, flag] = [
    yield* deviation(setting, "pauses", { ...calm, hours: 25 }, [3, 3]),
    yield* deviation(setting, "always-flags", calm, [3, 3])
  ]
  return [
    ...rows,
    { id: "outage of an hour: highest price", value: outage.highestPrice, unit: "x floor", atMost: 2 },
    { id: "all pause: gain", value: pause.gain, unit: "%", atMost: 10 },
    { id: "all flag: gain", value: flag.gain, unit: "%", atMost: 10 }
  ]
})

const sharing: Part = Effect.fnUntraced(function*(setting) {
  const rows: Array<Bar> = []
  for (const player of ["no-head-start", "no-gossip", "lone-racer", "turns-only"] as const) {
    const { gain, honestProfit } = yield* deviation(setting, player, { hours: 6, baseFee: 0.1 })
    rows.push(
      { id: `beside ${player}: honest profit`, value: dollars(honestProfit), unit: "$ a day", atLeast: 0 },
      { id: `${player}: gain`, value: gain, unit: "%", atMost: 10 }
    )
  }
  for (const percent of [34, 51, 67]) {
    const { gain } = yield* deviation(setting, "always-flags", { ...calm, hours: 12 }, [percent, 100])
    rows.push({ id: `${percent} of 100 always flag: gain`, value: gain, unit: "%" })
  }
  return rows
})

const speed: Part = Effect.fnUntraced(function*(setting) {
  const since = cpuTime()
  yield* run(trial(setting, { hours: 720, baseFee: 0.1, provers: [provers(setting, 100)] }))
  return [{ id: "30 days with 100 provers: CPU", value: (cpuTime() - since) / 1_000, unit: "s", atMost: 60 }]
})

const engines: Part = Effect.fnUntraced(function*(setting) {
  const both = trial(setting, { hours: 0.5, baseFee: 0.1 })
  const figuresOf = ({ medianWait, perBlock, provers, settledBlocks }: Outcome) =>
    [settledBlocks, medianWait, perBlock.proverFees + perBlock.checkpoints, provers[0]!.profitPerDay].map(
      Number
    )
  const [pure, nodes] = [figuresOf(yield* run(both)), figuresOf(yield* nodeEngine(marketOf(both)))]
  const value = 100 * Math.max(...pure.map((figure, i) => Math.abs(figure / nodes[i]! - 1)))
  return [{ id: "engines: largest difference", value, unit: "%", atMost: 5 }]
})

const parts: Readonly<Record<string, Part>> = { gas, price, sharing, speed, engines }

/** These take long, and chance hardly changes them. */
const runOnce: ReadonlyArray<string> = ["speed", "engines"]

const notMeasured = [
  "an honest node beside a prover that gives no proofs, or that renames leaves",
  "the time until an honest node proves again after a lone racer stops: it never stops proving",
  "the gains under a rule that draws leaves: lignum has none",
  "a devnet's transactions through the model: `npm run differential` compares the model with the contracts"
]

const readWeeks = async (csv: string): Promise<FeeSeries> => {
  const fees = await Effect.runPromise(Effect.mapError(readFees(csv), ({ message }) => new BadInput(message)))
  if (spikeWeeks.every((day) => covers(fees, startOf(day), 168 * hour))) return fees
  throw new BadInput(`${csv} must have the weeks from ${spikeWeeks.join(" and ")}`)
}

const worstOf = (runs: ReadonlyArray<ReadonlyArray<Bar>>): ReadonlyArray<Bar> =>
  runs[0]!.map((bar, row) => {
    const values = runs.map((bars) => bars[row]!.value)
    const isLowWorse = bar.atLeast !== undefined || /settled|worst week/.test(bar.id)
    return { ...bar, value: isLowWorse ? Math.min(...values) : Math.max(...values) }
  })

export const bench: Bench = {
  runs: 3,
  flags: {
    fees: "CSV file of L1's base fees in March and April 2024 (default: a fitted series)",
    only: `one part: ${Object.keys(parts).join(", ")}`
  },
  measure: async ({ flags: { fees: csv, only }, progress, runs, seed }) => {
    if (only !== undefined && !Object.hasOwn(parts, only)) throw new BadInput(`there is no part "${only}"`)
    const recorded = csv === undefined ? undefined : await readWeeks(csv)
    const bars: Array<Bar> = []
    for (const [name, part] of Object.entries(parts).filter(([name]) => only === undefined || name === only)) {
      const measured: Array<ReadonlyArray<Bar>> = []
      for (let each = seed; each < seed + (runOnce.includes(name) ? 1 : runs); each++) {
        progress(`${name}, seed ${each}`)
        measured.push(await Effect.runPromise(part(settingOf(each), recorded ?? fittedFees(each))))
      }
      bars.push(...worstOf(measured))
    }
    return { bars, details: { values: "the worst of all seeds", fees: csv ?? "fitted", notMeasured } }
  }
}
