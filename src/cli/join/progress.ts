/**
 * Shows the progress of a download on standard error.
 */
import { toStderr } from "../support/log.ts"

/** Formats a number of bytes, such as "5.1 kB" or "2.1 GB". */
export const sizeText = (bytes: number): string => {
  const power = Math.min(Math.max(Math.floor(Math.log10(bytes) / 3), 1), 3)
  return `${(bytes / 1_000 ** power).toFixed(1)} ${" kMG"[power]}B`
}

/** The size from which a log gets a line for each tenth of a download. */
const largeBytes = 50e6

/** Returns a function that shows how many of `total` bytes have arrived: as a bar in a terminal, and else as lines. */
export const showProgress = (total: number): (bytes: number) => void => {
  const { isTTY } = process.stderr
  const steps = isTTY ? 1_000 : 10
  let shown = 0
  return (bytes) => {
    const step = Math.floor(steps * bytes / total)
    if (step === shown) return
    shown = step
    const share = `${Math.floor(100 * bytes / total)} %, ${sizeText(bytes)} of ${sizeText(total)}`
    if (!isTTY) return total < largeBytes ? undefined : toStderr(`fetched ${share}`)
    const bar = "█".repeat(Math.floor(30 * bytes / total)).padEnd(30, "░")
    // The cursor returns to the line's start, so that a warning overwrites the bar.
    process.stderr.write(`${bar} ${share}\u001b[K${bytes === total ? "\n" : "\r"}`)
  }
}
