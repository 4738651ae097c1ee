/**
 * A busy chain that spends 2 % of its gas on KZG checks, under the SP1 example's measured rates and its cap on a batch.
 */
import { readFileSync } from "node:fs"
import { join } from "node:path"
import type { GasSchedule } from "../../src/domain/source/Surcharge.ts"
import type { Market } from "../../src/laboratory/market/Market.ts"
import { packageRoot } from "../../src/platform/process/Folders.ts"
import { capped } from "../market/cap.ts"
import type { Bar } from "../Report.ts"
import type { Act } from "./Act.ts"
import { blockAt, type KzgGas, manifestJson, plan, startHeight } from "./BaseLike.ts"
import { play } from "./keepUp.ts"

/** The work in a unit of KZG's gas, as a multiple of the usual. `npm run -s sp1 -- --cycles` measures it. */
const kzgWork = 33

const { surcharges } = JSON.parse(readFileSync(join(packageRoot, "examples/sp1/programs/evm/schedule.json"), "utf8"))

const even = "in every block"
/** A known limit: the forecast's sample may lack the largest of these blocks. */
const rare = "in whole blocks"

const patterns: Readonly<Record<string, KzgGas>> = {
  [even]: ({ gas }) => Math.round(0.02 * Number(gas)),
  "in a fifth of the blocks": ({ gas }) => gas % 5n === 0n ? Math.round(0.1 * Number(gas)) : 0,
  [rare]: ({ gas }) => gas % 50n === 0n ? Number(gas) : 0
}

/** Proofs take the time of their true work, whatever the batch's prover gas says. */
const withTrueWork = (market: Market, seed: number, kzgOf: KzgGas): Market => {
  const workOf = (batch: number): number => {
    let work = 0
    for (let second = market.openedAt(batch); second <= market.madeAt(batch); second += 2) {
      const block = blockAt(seed, startHeight + second / 2)
      work += Number(block.gas) + (kzgWork - 1) * kzgOf(block)
    }
    return work
  }
  return { ...market, provingTime: (batch) => market.provingTime(batch, BigInt(workOf(batch))) }
}

const playDay = async (seed: number, kzgOf: KzgGas, schedule: GasSchedule | undefined) => {
  const { marketFor, usual } = await plan(seed, capped, { source: { kind: "evm", schedule } }, kzgOf)
  const market = withTrueWork(marketFor(usual.workers, { duration: "1 day" }), seed, kzgOf)
  const { blocks, gas, longestWait } = play(market)
  const total = (of: (batch: number) => number): number =>
    Array.from({ length: blocks }, (_, i) => of(i + 1)).reduce((sum, each) => sum + each)
  const proverGas = total((batch) => Number(market.demand(batch, 0n)))
  const pay = proverGas * Number(market.rollup.price.floor) / total((batch) => market.provingTime(batch, 0n))
  // The forecast samples 100 blocks. A larger one among the day's blocks adds its further proving time.
  const largest = Math.max(...Array.from({ length: blocks }, (_, i) => Number(market.demand(i + 1, 0n))))
  const unsampled = 1_000 * Math.max(largest - usual.batch.mostGas, 0) / manifestJson.gasPerSecond
  const [wait, waitOfAll] = [usual.wait, usual.wait + unsampled].map((forecast) => 1_000 * longestWait / forecast)
  return { gas, pay, proverGas, wait: wait!, waitOfAll: waitOfAll!, workers: usual.workers }
}

export const costlyWork: Act = async ({ seed }) => {
  const usual = await playDay(seed, () => 0, surcharges)
  const bars: Array<Bar> = []
  for (const [name, kzgOf] of Object.entries(patterns)) {
    const { gas, pay, proverGas, wait, waitOfAll, workers } = await playDay(seed, kzgOf, surcharges)
    const rise = proverGas / usual.proverGas
    bars.push(...[
      { id: "pay for a second of work", value: pay / usual.pay, unit: "of the usual", atLeast: 0.8, atMost: 1.2 },
      { id: "printed workers", value: workers, unit: "" },
      { id: "longest wait", value: wait, unit: "of the printed one", ...name !== rare && { atMost: 1 } },
      { id: "longest wait, had the sample the largest block", value: waitOfAll, unit: "of the printed one", atMost: 1 },
      { id: "prover gas", value: rise, unit: "times the usual" },
      { id: "L1's gas", value: gas / usual.gas, unit: "times the usual", atMost: rise }
    ].map((bar) => ({ ...bar, id: `KZG ${name}: ${bar.id}` })))
  }
  const { pay } = await playDay(seed, patterns[even]!, undefined)
  return [...bars, {
    id: "KZG without a schedule: pay for a second of work",
    value: pay / usual.pay,
    unit: "of the usual"
  }]
}
