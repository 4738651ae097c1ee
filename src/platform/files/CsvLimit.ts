/**
 * Bounds the time and the memory that a CSV file can take.
 */
import { createReadStream, statSync } from "node:fs"

/** The maximum number of lines in a CSV file. It allows one row for each of a year's 2,628,000 L1 blocks. */
export const maxCsvLines = 3_000_000

export const tooManyLines = `it has over ${
  maxCsvLines.toLocaleString("en")
} lines: keep the days that you need, or one row a minute`

/**
 * Whether a file has more lines than the limit. It only counts line breaks, which is a hundred times as fast as
 * parsing. Returns false for a pipe, which can be read only once.
 */
export const hasTooManyLines = async (path: string): Promise<boolean> => {
  const stats = statSync(path)
  if (!stats.isFile() || stats.size <= maxCsvLines) return false
  let lines = 0
  for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>) {
    for (let at = chunk.indexOf(0x0a); at >= 0; at = chunk.indexOf(0x0a, at + 1)) lines++
    if (lines > maxCsvLines) return true
  }
  return false
}
