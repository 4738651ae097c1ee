/**
 * Decides whether the backlog keeps growing. Pure. Times are in milliseconds.
 *
 * The time since the last update does not show it, because provers that are too slow still send updates. The lag does
 * not either: it is always long with slow proofs, and stays long while provers catch up. And the backlog itself rises
 * before each update. So this file compares what the updates have left behind.
 */
import type { RollupConfig } from "../../chains/JoinFile.ts"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import type { Growth } from "./Status.ts"

/** An update: how many blocks it settled, and how many with a checkpoint it left. */
export interface Leftover {
  readonly at: number
  readonly settled: number
  readonly left: number
}

type Rules = Pick<RollupConfig, "checkpointInterval" | "parameters">

/**
 * Returns how the backlog has grown. `null` unless it is at least two updates above its lowest point, and less than two
 * below its recent peak.
 *
 * @param updates oldest first
 * @param waiting the blocks with a checkpoint that wait now
 */
export const growthOf = (updates: ReadonlyArray<Leftover>, waiting: number, rules: Rules): Growth | null => {
  const { checkpointInterval, parameters } = rules
  const last = updates.at(-1)
  if (last === undefined) return null
  const smallest = Math.min(...updates.map(({ settled }) => settled))
  const step = Math.max(checkpointInterval, rulesOf(parameters).updateBlocks, smallest)
  // If updates have stopped, what another one would leave counts. A revert leaves nothing.
  const left = Math.max(Math.min(last.left, waiting), waiting - Math.max(last.settled, step))
  const lowest = updates.reduce((least, each) => each.left <= least.left ? each : least)
  const recent = updates.slice(
    Math.max(updates.findLastIndex(({ at }) => at <= last.at - 1_000 * parameters.targetLag), 0)
  )
  const peak = Math.max(...recent.map((each) => each.left))
  if (left < lowest.left + 2 * step || left <= peak - 2 * step) return null
  return { blocks: left - lowest.left, since: lowest.at, isAtPeak: left >= peak && left > recent[0]!.left }
}

/**
 * Whether the provers are falling behind. The alarm ends later than it begins, because each update shortens the lag for
 * a while.
 */
export const fallsBehind = (growth: Growth, lag: number, { parameters }: Rules, isRaised: boolean): boolean => {
  const targetLag = 1_000 * parameters.targetLag
  return isRaised ? lag > targetLag / 2 : growth.isAtPeak && lag > targetLag
}
