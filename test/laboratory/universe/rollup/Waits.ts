/** Until the first fault, each final block settles within the waits that `deploy` would print. */
import { statedGas } from "../../../../src/domain/fees/ReceiptGas.ts"
import { forecast, type Forecast } from "../../../../src/domain/source/Sizing.ts"
import type { RollupPlan } from "./Plan.ts"
import { pace, usualGas } from "./SourceChain.ts"
import type { Parties } from "./Team.ts"
import { blockGas, blockTime, mergeTime, type World } from "./World.ts"

/** The height of the last settled block, or -1 if the chain does not have that block. */
export const settledHeight = ({ source }: World, provers: Parties["provers"], tip): number => {
  const header = provers.map(({ proven }) => proven.get(tip.hash)).find(Boolean)
  return header === undefined ? -1 : source.heightOf(header)
}

const printed = ({ checkpointInterval, fleet = [], merges = false }: RollupPlan): Forecast => {
  const fixedTime = 1_000 * Math.max(4, ...fleet.map(({ seconds }) => seconds))
  const recursion = merges ? mergeTime : 0
  const workload = {
    traffic: { blockTime: 1_000 * pace, gas: usualGas },
    speed: { gasPerSecond: Infinity, fixedTime, mergeTime: recursion, encodeTime: recursion, maxBlockGas: Infinity },
    system: { maxBlocks: 16, merges },
    gas: statedGas({ update: 300_000, block: 20_000 })
  }
  const settling = { blocksPerUpdate: checkpointInterval, maxBlocks: 16 }
  return forecast(workload, { blockTime: 1_000 * blockTime, blockGas: Number(blockGas), checkpointInterval, settling })
}

export const lateBlock = (world: World, provers: Parties["provers"], tip): string | undefined => {
  const { journal: { now }, plan, source: { finalAt } } = world
  const oldest = Math.max(settledHeight(world, provers, tip), 0) + 1
  const since = finalAt[oldest]
  if (!plan.closeOnPause || since === undefined) return undefined
  const { pauseWait, wait } = printed(plan)
  // The update after a pause is small, too, because it ends at the next multiple.
  const times = [...finalAt, now]
  const hasPaused = times.some((at, i) =>
    at >= since - blockTime * plan.checkpointInterval && at - times[i - 1] > 2 * pace
  )
  const limit = (hasPaused ? pauseWait : wait) / 1_000
  return now - since > limit ? `block ${oldest} has been final for over the printed ${limit} seconds` : undefined
}
