/**
 * The market at real prices, in the pure engine. `market/usual.ts` has the rollup. Each row is the worst of all seeds.
 */
import { Effect, Schema } from "effect"
import { L1Fork, newestFork } from "../src/domain/fees/ForkGas.ts"
import { hour } from "../src/laboratory/market/Experiments.ts"
import { covers, type FeeSeries, startOf } from "../src/laboratory/market/FeeSeries.ts"
import { fittedFees, spikeWeeks } from "../src/laboratory/market/FittedFees.ts"
import { readFees } from "../src/laboratory/market/Recordings.ts"
import { batchCap } from "./market/cap.ts"
import { costRise, costRiseAmongNodes } from "./market/configured.ts"
import { combined, heldRuns, kzgBatch, lateness, stallAndVote, userProver } from "./market/drains.ts"
import { engines, replay, speed } from "./market/engines.ts"
import { gas, oneProvider, smallPots, spike } from "./market/gas.ts"
import { heldRunAmongNodes } from "./market/heldRun.ts"
import { ledParts } from "./market/led.ts"
import { longRuns, slowBatchesAmongNodes } from "./market/longRuns.ts"
import { outlook } from "./market/outlook.ts"
import type { Part } from "./market/Part.ts"
import { picking } from "./market/picking.ts"
import { price } from "./market/price.ts"
import { recoveryAmongNodes } from "./market/recovery.ts"
import { redundancy } from "./market/redundancy.ts"
import { relay, sharing } from "./market/sharing.ts"
import { usualSetting } from "./market/usual.ts"
import { BadInput, type Bar, type Bench } from "./Report.ts"

const parts: Readonly<Record<string, Part>> = {
  gas,
  "small-pots": smallPots,
  spike,
  "one-provider": oneProvider,
  price,
  "cost-rise": costRise,
  "cost-rise-nodes": costRiseAmongNodes,
  "held-run": heldRuns,
  "held-run-nodes": heldRunAmongNodes,
  lateness,
  "user-prover": userProver,
  "stall-and-vote": stallAndVote,
  "kzg-batch": kzgBatch,
  "batch-cap": batchCap,
  combined,
  redundancy,
  outlook,
  sharing,
  relay,
  picking,
  ...ledParts,
  "led-long": longRuns,
  "led-recovery-nodes": recoveryAmongNodes,
  "led-slow-batches-nodes": slowBatchesAmongNodes,
  speed,
  engines,
  replay
}

/** These take long, and chance hardly changes them. */
const runOnce: ReadonlyArray<string> = [
  "cost-rise-nodes",
  "held-run-nodes",
  "kzg-batch",
  "batch-cap",
  "redundancy",
  "one-provider",
  "outlook",
  "picking",
  "led-chance",
  "led-chance-books",
  "led-chance-spikes",
  "led-engines",
  "led-recovery-nodes",
  "led-slow-batches-nodes",
  "speed",
  "engines",
  "replay"
]

const readWeeks = async (csv: string): Promise<FeeSeries> => {
  const fees = await Effect.runPromise(Effect.mapError(readFees(csv), ({ message }) => new BadInput(message)))
  if (spikeWeeks.every((day) => covers(fees, startOf(day), 168 * hour))) return fees
  throw new BadInput(`${csv} must have the weeks from ${spikeWeeks.join(" and ")}`)
}

const worstOf = (runs: ReadonlyArray<ReadonlyArray<Bar>>): ReadonlyArray<Bar> =>
  runs[0]!.map((bar, row) => {
    const values = runs.map((bars) => bars[row]!.value)
    const isLowWorse = bar.atLeast !== undefined || /settled|worst week|honest pro/.test(bar.id)
    return { ...bar, value: isLowWorse ? Math.min(...values) : Math.max(...values) }
  })

export const bench: Bench = {
  runs: 3,
  flags: {
    fees: "CSV file of L1's base fees in March and April 2024 (default: a fitted series)",
    fork: "L1's fork: Amsterdam (default) or Osaka",
    only: `one part: ${Object.keys(parts).join(", ")}`
  },
  measure: async ({ flags: { fees: csv, fork = newestFork, only }, progress, runs, seed }) => {
    if (only !== undefined && !Object.hasOwn(parts, only)) throw new BadInput(`there is no part "${only}"`)
    if (!Schema.is(L1Fork)(fork)) throw new BadInput(`there is no fork "${fork}": name Osaka or Amsterdam`)
    const recorded = csv === undefined ? undefined : await readWeeks(csv)
    const bars: Array<Bar> = []
    for (const [name, part] of Object.entries(parts).filter(([name]) => only === undefined || name === only)) {
      const measured: Array<ReadonlyArray<Bar>> = []
      for (let each = seed; each < seed + (runOnce.includes(name) ? 1 : runs); each++) {
        progress(`${name}, seed ${each}`)
        measured.push(await Effect.runPromise(part(usualSetting(each, fork), recorded ?? fittedFees(each))))
      }
      bars.push(...worstOf(measured))
    }
    return { bars, details: { values: "the worst of all seeds", fees: csv ?? "fitted", fork } }
  }
}
