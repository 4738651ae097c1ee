/** Races in which provers would collide. Updates are short, so that a short run has many. */
import { builtInSystems } from "../../../src/domain/BuiltInSystems.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { settingOf } from "./markets.ts"

const terms = { settling: { blocksPerUpdate: 8, maxBlocks: 16 }, market: { highestBaseFee: "150 gwei" } }

/** The provers catch up after 40 minutes in which gas was too expensive to settle. */
export const afterSpike = (seed, provers = [{ count: 3 }]) => {
  const shocks = [{ at: "3 minutes", for: "40 minutes", baseFee: 30 }]
  return marketOf(settingOf(10, { seed, duration: "54 minutes", shocks, provers }, terms, builtInSystems.ultrahonk))
}

/**
 * An honest prover beside a slightly faster one that ignores the order. The manifest states a final proof of a minute.
 */
export const besideOutbidder = (duration) => {
  const provers = [{ count: 1 }, { count: 1, player: "no-head-start", speed: 1.02 }]
  const scenario = { duration, provers, proving: { encodeTime: "1 minute" } }
  const setting = settingOf(10, scenario, { ...terms, blockTime: "60 seconds" }, builtInSystems.ultrahonk)
  return { ...marketOf(setting), statedTimes: { submission: 60_000 } }
}
