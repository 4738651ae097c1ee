/**
 * Whether derived sizes keep a busy chain's wait, cost what the commands print, and raise an alarm when they fail.
 */
import { Effect } from "effect"
import { ProverPrice } from "../../src/domain/Amount.ts"
import { signalOne } from "../../src/domain/Block.ts"
import { gasOfUpdate } from "../../src/domain/fees/ReceiptGas.ts"
import { closeBatch, genesisBatch, offerBlock, type OpenBatch } from "../../src/domain/source/Batch.ts"
import { room } from "../../src/domain/source/Sizing.ts"
import { day } from "../../src/domain/SpanText.ts"
import type { Outcome } from "../../src/laboratory/market/Books.ts"
import type { Market } from "../../src/laboratory/market/Market.ts"
import { nodeEngine } from "../../src/laboratory/market/NodeEngine.ts"
import { Run } from "../../src/laboratory/market/PureEngine.ts"
import { fallsBehind, growthOf, type Leftover } from "../../src/rollup/watch/Growth.ts"
import type { Bar } from "../Report.ts"
import type { Act } from "./Act.ts"
import { blockAt, blocksADay, manifestJson, plan, type Planned, startHeight } from "./BaseLike.ts"

const hour = 3_600

const encodeTimes = ["1 minute", "5 minutes"]

const planWith = (seed: number, encode: string): Promise<Planned> => {
  return plan(seed, { durations: { ...manifestJson.durations, encode } })
}

interface Played extends Outcome {
  /** The gas of updates, checkpoints and payments. Provers pay for redundant proofs and claims themselves. */
  readonly gas: number
  readonly proversGas: number
  /** The second at which `watch` would raise `BacklogGrowing`. */
  readonly alarmAt: number
}

export const play = (market: Market): Played => {
  const run = new Run(market)
  const { chain } = run
  const { checkpointInterval } = market.rollup
  const updates: Array<Leftover> = []
  let updateGas = 0n
  let alarmAt = Infinity
  while (chain.second < market.seconds) {
    const before = chain.state.tip.number
    run.next()
    const tip = chain.state.tip.number
    const waiting = chain.checkpoints.length * checkpointInterval - tip
    if (tip > before) {
      const checkpoints = Math.ceil(tip / checkpointInterval) - Math.floor(before / checkpointInterval)
      updateGas += gasOfUpdate(market.gas, { blocks: tip - before, checkpoints, headers: 0 })
      updates.push({ at: 1_000 * chain.second, settled: tip - before, left: waiting })
    }
    const lag = 1_000 * Number(chain.at - (chain.checkpointOf(tip + 1)?.registeredAt ?? chain.at))
    const growth = growthOf(updates, waiting, market.rollup)
    if (growth !== null && fallsBehind(growth, lag, market.rollup, false)) alarmAt = Math.min(alarmAt, chain.second)
  }
  const outcome = run.books.close(0n)
  const postingGas = outcome.perBlock.checkpoints * BigInt(outcome.blocks) / chain.costOf(1n)
  const sentGas = outcome.provers.reduce((sum, { gas }) => sum + gas, 0n) / chain.costOf(1n)
  return { ...outcome, alarmAt, gas: Number(updateGas + postingGas), proversGas: Number(sentGas - updateGas) }
}

/** Cuts a day of the mock's blocks with a validator's own functions. */
const countBatches = (seed: number, { rollup }: Market): number => {
  let parent = genesisBatch(blockAt(seed, startHeight), ProverPrice.make(1n))
  let open: OpenBatch | undefined
  while (parent.height < startHeight + blocksADay) {
    const next = offerBlock(rollup, parent.header, open, blockAt(seed, (open?.last ?? parent).height + 1))
    open = next.isComplete ? undefined : next
    if (next.isComplete) parent = closeBatch(rollup, parent, next, signalOne)
  }
  return parent.header.number
}

const longestLag = ({ samples }: Outcome, from: number, to: number): number => {
  return Math.max(...samples.filter(({ second }) => second >= from * hour && second < to * hour).map(({ lag }) => lag))
}

const waitBar = (id: string, { longestWait }: Outcome): Bar => ({
  id,
  value: longestWait / 60,
  unit: "min",
  atMost: 60
})
const gasRow = (id: string, gas: number): Bar => ({ id, value: gas / 1e6, unit: "million gas" })
const errorBar = (id: string, printed: number, counted: number): Bar => {
  return { id, value: 100 * Math.abs(printed / counted - 1), unit: "%", atMost: 20 }
}

const named = (prefix: string, bars: ReadonlyArray<Bar>): Array<Bar> =>
  bars.map((bar) => ({ ...bar, id: `${prefix}: ${bar.id}` }))

export const days: Act = async ({ seed }) => {
  const bars: Array<Bar> = []
  for (const encode of encodeTimes) {
    const { busy, marketFor, usual } = await planWith(seed, encode)
    const market = marketFor(usual.workers, { duration: "1 day" })
    const once = play(market)
    const twice = play(marketFor(busy.workers, { duration: "1 day", shocks: [{ at: "0 seconds", demand: room }] }))
    const level = longestLag(twice, 18, 24) / longestLag(twice, 0, 6)
    bars.push(...named(`final proof of ${encode}`, [
      { id: "printed workers", value: usual.workers, unit: "" },
      waitBar("longest wait in a day", once),
      waitBar("longest wait at twice the traffic", twice),
      { id: "lag at twice the traffic, last six hours over first six", value: level, unit: "times", atMost: 1.1 },
      {
        id: "false alarms",
        value: [once, twice].filter(({ alarmAt }) => alarmAt < Infinity).length,
        unit: "",
        atMost: 0
      },
      errorBar("error of the printed batches", day / usual.batch.time, countBatches(seed, market)),
      errorBar("error of the printed gas", usual.gasADay, once.gas),
      gasRow("a day", once.gas),
      gasRow("of that for batches, which `maxBlockGas` limits", once.settledBlocks * Number(market.gas.block)),
      gasRow("beside that, the provers' redundant proofs and claims", once.proversGas)
    ]))
  }
  const byHand = await plan(
    seed,
    {},
    { blockGas: 120e6, blockTime: "1 minute", checkpointInterval: 10, settleWithin: undefined }
  )
  const counted = countBatches(seed, byHand.marketFor(3, {}))
  return [
    ...bars,
    errorBar("batches of 120 million gas: error of the printed batches", day / byHand.usual.batch.time, counted)
  ]
}

/** The traffic rises after three hours. Either the printed workers or the updates are the limit. */
export const overload: Act = async ({ seed }) => {
  const bars: Array<Bar> = []
  for (const encode of encodeTimes) {
    const { busy, marketFor } = await planWith(seed, encode)
    const alarmBar = (id: string, workers: number, demand: number): Bar => {
      const { alarmAt } = play(marketFor(workers, { duration: "6 hours", shocks: [{ at: "3 hours", demand }] }))
      return { id, value: (alarmAt - 3 * hour) / 60, unit: "min", atLeast: 0, atMost: 120 }
    }
    // With the shorter proof, twice the updates' capacity would need blocks that no batch holds.
    const ofUpdates = 2 * room * busy.updateSpan / busy.updateTime
    bars.push(...named(`final proof of ${encode}`, [
      alarmBar("alarm at twice the derived capacity", busy.workers, 2 * room),
      ...encode === "5 minutes"
        ? [alarmBar("alarm at twice the updates' capacity, with 900 workers", 900, ofUpdates)]
        : []
    ]))
  }
  return bars
}

export const nodes: Act = async ({ seed }) => {
  const { marketFor, usual } = await planWith(seed, "5 minutes")
  const market = marketFor(usual.workers, { duration: "2 hours" })
  const outcome = await Effect.runPromise(nodeEngine(market))
  return named("whole nodes for two hours", [
    waitBar("longest wait", outcome),
    { id: "the same in the pure engine", value: play(market).longestWait / 60, unit: "min" },
    { id: "updates", value: outcome.updates, unit: "", atLeast: 2 },
    { id: "redundant proofs", value: outcome.redundantProofs, unit: "" }
  ])
}
