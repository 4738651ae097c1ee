/**
 * What an update asks of L1 if a rival has settled some of its blocks first (ST-1).
 */
import { hasFund, type WithMarket } from "../contracts/MarketRules.ts"

/**
 * The most new blocks that do not pay for the verification of so many. L1 then takes only the gas of the update's
 * bytes. That is about a quarter of the whole, and a settlement fund refunds only the new blocks.
 */
export const tooFewOf = (parameters: WithMarket, blocks: number): number =>
  Math.floor(blocks * (hasFund(parameters) ? 3 / 4 : 1 / 2))
