/**
 * Prints the progress of long key commands to standard error.
 */
import type { OnKeyProgress } from "../../proofs/keys/KeyProgress.ts"
import { plainText } from "../../platform/errors/PlainText.ts"

/**
 * Returns a callback that prints each step on its own line, unless `quiet`. On a terminal, the latest detail of the
 * step follows on the same line.
 */
export const keyProgress = (quiet: boolean): OnKeyProgress => {
  if (quiet) return () => undefined
  let shown = 0
  return ({ detail, stage, step, steps }) => {
    if (step !== shown) {
      if (shown > 0 && process.stderr.isTTY) process.stderr.write("\n")
      process.stderr.write(`${step}/${steps} ${stage}${process.stderr.isTTY ? "" : "\n"}`)
      shown = step
    } else if (process.stderr.isTTY && detail !== undefined) {
      process.stderr.write(`\r\u001b[K${step}/${steps} ${stage}: ${plainText(detail).trim().slice(0, 60)}`)
    }
  }
}
