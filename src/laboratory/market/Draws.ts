/**
 * Numbers that depend only on a seed, a purpose and an index. They are cheap enough for every block of a year.
 */
import { seededRandom } from "../../devnet/ledger/SeededRandom.ts"

/** A number above 0 and below 1 for each index. */
export type Draws = (index: number) => number

export const drawsOf = (seed: number, purpose: string): Draws => {
  const key = seededRandom("market", seed, purpose).integer(2 ** 32)
  // SplitMix32.
  return (index) => {
    let word = key + Math.imul(index, 0x9e3779b9)
    word = Math.imul(word ^ (word >>> 16), 0x21f0aaad)
    word = Math.imul(word ^ (word >>> 15), 0x735a2d97)
    return (((word ^ (word >>> 15)) >>> 0) + 0.5) / 2 ** 32
  }
}

/** A normally distributed number with mean 0 and deviation 1. */
export const normalDraw = (draws: Draws, index: number): number => {
  return Math.sqrt(-2 * Math.log(draws(2 * index))) * Math.cos(2 * Math.PI * draws(2 * index + 1))
}
