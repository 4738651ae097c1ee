/**
 * What whole nodes waste while they wait: final proofs in a spike of the gas price, and time on absent provers.
 */
import { Clock, Effect } from "effect"
import type { Address } from "../../src/domain/Hash.ts"
import type { Market } from "../../src/laboratory/market/Market.ts"
import { runNodes } from "../../src/laboratory/market/NodeEngine.ts"
import { slot } from "../../src/laboratory/market/pure/PureChain.ts"
import type { ScenarioJson } from "../../src/laboratory/market/ScenarioFile.ts"
import type { Bar } from "../Report.ts"
import type { Act } from "./Act.ts"
import { plan } from "./BaseLike.ts"

const blocksPerUpdate = 4

/** A batch a minute, which takes 30 seconds to prove. So a short run has many updates. */
const quickMarket = async (seed: number, scenario: ScenarioJson): Promise<Market> => {
  const sizes = {
    blockGas: 2e9,
    blockTime: "1 minute",
    checkpointInterval: 4,
    settling: { blocksPerUpdate, maxBlocks: 64 }
  }
  const { marketFor } = await plan(seed, { maxBlockGas: 2e9, gasPerSecond: 45e6 }, sizes)
  return marketFor(3, scenario)
}

interface Deed {
  readonly by: Address
  readonly second: number
}

interface Played {
  /** The final proofs that were begun. */
  readonly proofs: ReadonlyArray<Deed>
  readonly updates: ReadonlyArray<Deed & { readonly to: number }>
}

const play = async (market: Market): Promise<Played> => {
  const proofs: Array<Deed> = []
  const note = (by: Address) => Effect.map(Clock.currentTimeMillis, (now) => proofs.push({ by, second: now / 1_000 }))
  const { blocks } = await Effect.runPromise(runNodes(market, undefined, (account) => (model) => ({
    ...model,
    proveForL1: (...inputs) => Effect.andThen(note(account), model.proveForL1(...inputs))
  })))
  const updates = blocks.flatMap(({ events }) => events).filter((event) => event._tag === "StateUpdated")
  return {
    proofs,
    updates: updates.map(({ at, submitter, to }) => ({ by: submitter, second: Number(at.timestamp), to: to.number }))
  }
}

/** Redundant proofs would count as final proofs, too. */
const prover = { workers: 2, settling: { redundancy: false } }

/** Each begins while a final proof is made, at a base fee of 1 gwei. The fund refunds up to 100 gwei. */
export const spikes = {
  "above the fee cap": {
    provers: [{ ...prover, count: 2 }],
    shocks: [{ at: "13 minutes", for: "21 minutes", baseFee: 300 }]
  },
  "beyond the budget": {
    provers: [{ ...prover, settling: { ...prover.settling, dailyBudget: "20000000000000000" } }],
    shocks: [{ at: "13 minutes", for: "21 minutes", baseFee: 50 }]
  },
  "with short dips": {
    provers: [prover],
    shocks: [13, 18, 23, 28].map((minute) => ({ at: `${minute} minutes`, for: "260 seconds", baseFee: 300 }))
  }
} as const satisfies Record<string, ScenarioJson>

/** The most final proofs that all nodes together have begun for one update, from the spike on. */
export const proofsInSpike = async (seed: number, scenario: ScenarioJson): Promise<number> => {
  const { proofs, updates } = await play(await quickMarket(seed, { duration: "40 minutes", ...scenario }))
  if ((updates.at(-1)?.to ?? 0) < 32) return NaN
  const begunFor = (index: number): number => {
    return proofs.filter(({ second }) => second > (updates[index - 1]?.second ?? 0) && second <= updates[index]!.second)
      .length
  }
  return Math.max(...updates.map(({ second }, index) => second > 13 * 60 ? begunFor(index) : 0))
}

export const spike: Act = async ({ seed }) => {
  const bars: Array<Bar> = []
  for (const [name, scenario] of Object.entries(spikes)) {
    bars.push({
      id: `a spike ${name}: final proofs for one update`,
      value: await proofsInSpike(seed, scenario),
      unit: "",
      atMost: 2
    })
  }
  return bars
}

/** The longest time of an update beyond its proofs, in slots. Of the other provers, one never runs, and one stops. */
export const slotsBeyondProofs = async (seed: number, minutes: number): Promise<number> => {
  const others = [{ ...prover, startsAt: "1 day" }, { ...prover, stopsAt: "7 minutes" }]
  const market = await quickMarket(seed, { duration: `${minutes} minutes`, provers: [prover, ...others] })
  const updates = (await play(market)).updates.filter(({ to }) => to >= 12)
  if (updates.length < (minutes - 12) / blocksPerUpdate - 1) return NaN
  const provenAt = (batch: number): number => {
    const proofs = market.provingTime(batch, market.demand(batch, 0n)) + market.mergeTime * Math.log2(blocksPerUpdate)
    return market.madeAt(batch) + proofs + market.encodeTime!
  }
  return Math.max(...updates.map(({ second, to }) => second - provenAt(to))) / slot
}

export const absent: Act = async ({ seed }) => {
  const value = await slotsBeyondProofs(seed, 60)
  return [{ id: "two of three provers absent: an update's time beyond its proofs", value, unit: "slots", atMost: 3 }]
}
