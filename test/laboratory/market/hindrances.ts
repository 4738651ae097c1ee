/** What can delay a run of the manual's two chains. Their blocks differ by 30 %. */
import { Duration } from "effect"
import { configured, sampleSpeed, thrifty } from "../../../bench/market/configured.ts"
import { chains } from "../../../bench/market/longRuns.ts"
import { dead } from "../../../bench/market/Surroundings.ts"
import { usualSetting } from "../../../bench/market/usual.ts"
import { provers, varied } from "../../../src/laboratory/market/Experiments.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"

export const sampleChains = ["sample", "quiet, 1 h"]

/** Each leaves the rest of a run to a small update, which only the full refund makes worth its gas (RW-11). */
export const partialUpdates = ["a proof of 25 minutes", "a node with smaller updates", "a leader that leaves one batch"]

/**
 * @param traffic the multiple of the planned traffic. The provers have so many times their workers
 * @param count the number of provers, with the one that is absent or limited. An absent deputy comes on top
 */
export const hindered = (chain, hindrance, { baseFee, count = 3, hours, traffic = 1 }) => {
  const setting = configured(usualSetting(8_501, "Amsterdam"), true, sampleSpeed, chains[chain].chain)
  const size = setting.terms.checkpointInterval
  const { settling, workers } = setting.scenario.provers[0]
  const honest = (count) => provers(setting, count, { ...thrifty, workers: traffic * workers })
  const limitedTo = (maxBlocks) => ({
    ...honest(1),
    name: "small",
    settling: { ...settling, maxBlocks, blocksPerUpdate: maxBlocks }
  })
  const groups = {
    "an absent leader": [{ ...dead(setting, 1), stopsAt: Duration.minutes(10) }, honest(count - 1)],
    "an absent leader and deputy": [{ ...dead(setting, 2), stopsAt: Duration.minutes(10) }, honest(count - 1)],
    "a proof of 25 minutes": [honest(count)],
    "a node with smaller updates": [limitedTo(3 * size / 4), honest(count - 1)],
    "a leader that leaves one batch": [limitedTo(size - 1), honest(count - 1)]
  }
  const surroundings = { baseFee, hours, demand: { spread: 0.3 }, shocks: [{ at: "0 seconds", demand: traffic }] }
  const market = marketOf(varied(setting, { ...surroundings, provers: groups[hindrance] }))
  const isLate = (batch) => hindrance === "a proof of 25 minutes" && batch === size
  return { ...market, provingTime: (batch, gas) => isLate(batch) ? 1_500 : market.provingTime(batch, gas) }
}
