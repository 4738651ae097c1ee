/**
 * What an update asks of L1 if a rival has settled some of its blocks first (ST-1).
 */
import { hasFund, type WithMarket } from "../contracts/MarketRules.ts"

/**
 * Returns the largest number of new blocks for which an update of `blocks` blocks is not worth verifying: three
 * quarters of them with a settlement fund, else half. L1 then takes only the gas of the update's bytes. That is about a
 * quarter of the whole, and a settlement fund refunds only the new blocks.
 */
export const tooFewOf = (parameters: WithMarket, blocks: number): number =>
  Math.floor(blocks * (hasFund(parameters) ? 3 / 4 : 1 / 2))
