/**
 * Blocks that arrive one by one and cost very different amounts of proving, and what no scheduler can beat on them.
 */
import { seededRandom } from "../src/devnet/ledger/SeededRandom.ts"
import type { BlockToProve } from "./RaceModel.ts"

/**
 * Usual blocks are like Ethereum's: fitted to 499 of them in a row, from October 2025, each proven by ZisK on eight RTX
 * 5090. Their gas is close to a normal distribution (Kolmogorov-Smirnov distance 0.07). Proving time follows gas
 * (correlation 0.96): least squares give the line, and the rest is log-normal. Gas is in millions, time in seconds.
 */
const usual = {
  gas: { mean: 22.4, deviation: 7.6, least: 1, most: 45 },
  time: { base: 3.4, perGas: 0.567, deviation: 0.075 }
}

/**
 * Prover killers: one of so many blocks in a row takes between so many times as long as usual, evenly on a logarithmic
 * scale.
 */
export interface Killers {
  readonly every: number
  readonly least: number
  readonly most: number
}

/**
 * Of 8,342 blocks made of one operation each, with the same prover, the worst took 12 times the usual time for their
 * gas.
 */
export const measuredKillers: Killers = { every: 20, least: 4, most: 13 }

/** Harsher than anything that was measured. */
export const harshKillers: Killers = { every: 20, least: 15, most: 100 }

export interface StreamOptions {
  readonly seed: string
  readonly blocks: number
  readonly killers?: Killers | undefined
  /**
   * Milliseconds from one block to the next; or the part of their time for which the stream keeps so many provers busy.
   */
  readonly pace: number | { readonly load: number; readonly provers: number }
}

/**
 * The same options give the same blocks. Another pace changes nothing but when they arrive. Half of the killers have
 * prover gas in proportion to their time; the prover gas of the others says nothing of it.
 */
export const blockStream = ({ blocks, killers, pace, seed }: StreamOptions): ReadonlyArray<BlockToProve> => {
  const random = seededRandom("block stream", seed)
  const uniform = () => (random.integer(2 ** 32) + 0.5) / 2 ** 32
  const normal = () => Math.sqrt(-2 * Math.log(uniform())) * Math.cos(2 * Math.PI * uniform())
  let killerAt: number | undefined
  const drawn = Array.from({ length: blocks }, (_, i) => {
    if (killers !== undefined && i % killers.every === 0) killerAt = i + random.integer(killers.every)
    const { gas, time } = usual
    const usedGas = Math.min(Math.max(gas.mean + gas.deviation * normal(), gas.least), gas.most)
    const seconds = (time.base + time.perGas * usedGas) * Math.exp(time.deviation * normal())
    const isKiller = i === killerAt && killers !== undefined
    const factor = isKiller ? killers.least * (killers.most / killers.least) ** uniform() : 1
    const isMetered = random.chance(1, 2)
    return {
      proverGas: BigInt(Math.round(1e6 * usedGas * (isMetered ? factor : 1))),
      work: Math.round(1_000 * seconds * factor),
      isKiller
    }
  })
  const interval = typeof pace === "number"
    ? pace
    : drawn.reduce((sum, { work }) => sum + work, 0) / (blocks * pace.provers * pace.load)
  return drawn.map((block, i) => ({ ...block, arrivesAt: Math.round(i * interval) }))
}

/**
 * When each block and all before it can be proven at the earliest, in seconds, by provers of these speeds that know
 * everything in advance.
 *
 * It is a bound for every schedule, and for each block by itself. It even lets provers share a proof and hand it over
 * half done. No block is proven before the fastest prover could end it or any before it. And from any moment on, what
 * is left of the blocks takes all provers together as long as it takes them, even if each block that arrived earlier
 * had the fastest prover for itself until then.
 */
export const earliestProven = (
  blocks: ReadonlyArray<BlockToProve>,
  speeds: ReadonlyArray<number>
): ReadonlyArray<number> => {
  const fastest = Math.max(...speeds)
  const together = speeds.reduce((sum, speed) => sum + speed, 0)
  const earliest: Array<number> = []
  for (const { arrivesAt, work } of blocks) earliest.push(Math.max(earliest.at(-1) ?? 0, arrivesAt + work / fastest))
  blocks.forEach(({ arrivesAt: from }, first) => {
    let left = 0
    blocks.forEach(({ arrivesAt, work }, i) => {
      left += Math.max(work - fastest * Math.max(from - arrivesAt, 0), 0)
      if (i >= first) earliest[i] = Math.max(earliest[i]!, from + left / together)
    })
  })
  return earliest.map((at) => at / 1_000)
}

/**
 * When each block is proven by some good schedules that know all costs, in seconds: whenever a prover is free, the
 * fastest one gets the block that arrived first, where a long proof counts as having arrived earlier or later by a part
 * of its length. The first schedule is within a few percent of {@link earliestProven}; the others are better for short
 * blocks, and worse for long ones.
 */
export const allKnowing = (
  blocks: ReadonlyArray<BlockToProve>,
  speeds: ReadonlyArray<number>
): ReadonlyArray<ReadonlyArray<number>> =>
  [0.5, 0, -1].map((headStart) => {
    const provers = speeds.toSorted((a, b) => b - a).map((speed) => ({ speed, freeAt: 0 }))
    const provenAt = Array.from(blocks, () => 0)
    const waiting = new Set(blocks.keys())
    const urgency = (i: number) => blocks[i]!.arrivesAt - headStart * blocks[i]!.work
    while (waiting.size > 0) {
      const [oldest] = waiting
      const now = Math.max(Math.min(...provers.map(({ freeAt }) => freeAt)), blocks[oldest!]!.arrivesAt)
      let next = oldest!
      for (const i of waiting) {
        if (blocks[i]!.arrivesAt > now) break
        if (urgency(i) < urgency(next)) next = i
      }
      const prover = provers.find(({ freeAt }) => freeAt <= now)!
      waiting.delete(next)
      prover.freeAt = now + blocks[next]!.work / prover.speed
      provenAt[next] = prover.freeAt / 1_000
    }
    return provenAt
  })

/**
 * Seconds from each block's arrival until it is proven, and until it can be settled: L1 takes blocks in order, so that
 * all before it need proofs, too.
 */
export const lagsOf = (blocks: ReadonlyArray<BlockToProve>, provenAt: ReadonlyArray<number>) => {
  let allProvenAt = 0
  return {
    proven: blocks.map(({ arrivesAt }, i) => provenAt[i]! - arrivesAt / 1_000),
    settleable: blocks.map(({ arrivesAt }, i) => {
      allProvenAt = Math.max(allProvenAt, provenAt[i]!)
      return allProvenAt - arrivesAt / 1_000
    })
  }
}

/** The value that a part of all values do not exceed. */
export const quantile = (values: ReadonlyArray<number>, part: number): number =>
  values.toSorted((a, b) => a - b)[Math.max(Math.ceil(part * values.length) - 1, 0)]!
