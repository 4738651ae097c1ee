/**
 * Keeps the wait over time, for the page's chart. Pure. Times are in milliseconds.
 *
 * The steps are short at first, so that a rehearsal's chart shows something. When the list is full, neighbours are
 * joined, until the list covers a day. From then on, the oldest entries go.
 */
import { Array } from "effect"
import { day } from "../../domain/SpanText.ts"
import type { WaitHistory } from "./Status.ts"

const length = 96
const longestStep = day / length
const firstStep = longestStep / 256

/** Returns the longest known wait, or null if none is known. */
const longest = (waits: ReadonlyArray<number | null>): number | null => {
  const known = waits.filter((wait) => wait !== null)
  return known.length === 0 ? null : Math.max(...known)
}

/** Returns the history with a wait recorded at `now`. Starts anew if the clock has jumped back or far ahead. */
export const withWait = (before: WaitHistory | undefined, now: number, wait: number | null): WaitHistory => {
  const isStale = before === undefined || now < before.from || now >= before.from + 2 * day
  const { from, step, waits } = isStale ? { from: now, step: firstStep, waits: [] } : before
  const index = Math.floor((now - from) / step)
  if (index >= length && step < longestStep) {
    return withWait({ from, step: 2 * step, waits: Array.chunksOf(waits, 2).map(longest) }, now, wait)
  }
  // Between two readings, the earlier one holds.
  const filled = Array.makeBy(Math.max(index + 1, waits.length), (i) => {
    return i === index ? longest([waits[i] ?? null, wait]) : i < waits.length ? waits[i]! : waits.at(-1) ?? null
  })
  const dropped = Math.max(filled.length - length, 0)
  return { from: from + dropped * step, step, waits: filled.slice(dropped) }
}
