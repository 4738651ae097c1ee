/**
 * What stalls a rollup at any base fee. A short run can end before the backlog shows, so these are computed.
 */
import { checkpointsAtOnce } from "../../domain/CheckpointPace.ts"
import { explainCondition } from "../../domain/Condition.ts"
import { beyondReach } from "../../domain/settling/Reach.ts"
import { explainPace } from "../../rollup/config/SizingReview.ts"
import type { Market } from "./Market.ts"
import { slot } from "./pure/PureChain.ts"

/** The part of the poster's capacity that the rollup's checkpoints take. */
export const posterLoad = ({ blockTime, intervalsAtOnce, rollup }: Market): number => {
  return slot / (blockTime * rollup.checkpointInterval * intervalsAtOnce * checkpointsAtOnce)
}

export const reachObstacle = ({ groups, maxHeaders, rollup, system }: Market): string | undefined => {
  const maxBlocks = Math.max(...groups.map(({ settling }) => settling.maxBlocks))
  const tooFar = beyondReach({ system: system.id, maxBlocks, maxHeaders }, rollup.checkpointInterval)
  return tooFar && explainCondition(tooFar)
}

export const obstacleOf = (market: Market): string | undefined => {
  const usual = market.sizing?.usual
  // The forecast has a slot to spare. Within that, only the run decides.
  if (usual !== undefined && usual.updateSpan < usual.updateTime - 1_000 * slot) return explainPace(usual)
  if (posterLoad(market) <= 1) return reachObstacle(market)
  return `checkpoints come faster than the ${checkpointsAtOnce} that a poster sends for one L1 block`
}
