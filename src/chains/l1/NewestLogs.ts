/**
 * Reads the logs of recent blocks for a caller that cannot wait, in ranges that the provider accepts.
 * `EventReader.ts` reads forwards and retries for ever, which suits a reader of all events.
 */
import { narrowerThan } from "./LogWidth.ts"

export interface LogRange {
  readonly fromBlock: bigint
  readonly toBlock: bigint
}

export interface LogSearch {
  readonly from: bigint
  readonly to: bigint
  /** For a caller that wants a sample: the search starts with so many blocks, and ends at the first logs. */
  readonly sample?: { readonly blocks: number; readonly mostRequests: number }
}

/** Reads backwards from the newest block, and returns the logs oldest first. Fails if the narrowest range fails. */
export const newestLogs = async <Log>(
  logsIn: (range: LogRange) => Promise<ReadonlyArray<Log>>,
  { from, sample, to }: LogSearch
): Promise<ReadonlyArray<Log>> => {
  const { blocks: first = Infinity, mostRequests = Infinity } = sample ?? {}
  let found: ReadonlyArray<Log> = []
  let width = Infinity
  for (let [toBlock, requests] = [to, 0]; toBlock >= from && requests < mostRequests; requests++) {
    const blocks = Math.min(requests === 0 ? first : width, Number(toBlock - from) + 1)
    try {
      found = (await logsIn({ fromBlock: toBlock - BigInt(blocks - 1), toBlock })).concat(found)
      toBlock -= BigInt(blocks)
    } catch (error) {
      width = narrowerThan(blocks) ?? 0
      if (width === 0) throw error
    }
    if (sample !== undefined && found.length > 0) break
  }
  return found
}
