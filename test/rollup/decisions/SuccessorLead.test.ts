/** The short lead is three times a leader's last steps, in whole minutes: see "Defaults for led runs" in the manual. */
import { Duration, Effect, Logger } from "effect"
import { describe, expect, it } from "vitest"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { defaultParameters, ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { withSuccessorLead } from "../../../src/rollup/decisions/SuccessorLead.ts"

const rules = { ...noMarketRules, updateBlocks: 16, updateInterval: 960, leadTime: 1_440 }
const source = { kind: "evm", traffic: { blockTime: Duration.seconds(2), gas: 1_000 } }
const market = { ledRuns: true, patience: Duration.minutes(16) }

/** The final proof and its inclusion take 62 seconds. The file's own batch sizes would allow no short lead. */
const rollupWith = ({ encodeTime = 50_000, file, isLeadStated = false, merges = false }, leadTime) => {
  const parameters = new ProtocolParameters({ ...defaultParameters, market: { ...rules, leadTime } })
  const sizes = { blockGas: 900e6, blockTime: Duration.seconds(2), checkpointInterval: 16 }
  return {
    path: "team/rollup.json",
    isLeadStated,
    file: {
      ...sizes,
      settling: { blocksPerUpdate: 16, maxBlocks: 16 },
      price: {},
      source,
      market,
      parameters,
      ...file
    },
    systems: [{ id: "own", merges, maxBlocks: 64 }],
    speed: { gasPerSecond: 1e6, mergeTime: 5_000, encodeTime },
    contracts: { parameters },
    options: { parameters }
  }
}

/** Returns the successor and the log, under terms with batches of 98 million gas and two minutes by default. */
const propose = ({ deployedLead = 1_440, gas = 98e6, seconds = 120, ...change }) => {
  const log = []
  const logger = Logger.layer([Logger.make(({ logLevel, message }) => log.push(`${logLevel}: ${message}`))])
  const terms = { blockGas: gas, blockTime: Duration.seconds(seconds) }
  const successor = Effect.runSync(Effect.provide(withSuccessorLead(rollupWith(change, deployedLead), terms), logger))
  return { successor, log }
}

describe("ST-12: a successor gets a short lead", () => {
  it.each([
    ["of at least 8 minutes", { gas: 1e6 }, 8],
    ["of 8 minutes for steps of 160 seconds", { gas: 98e6 }, 8],
    ["of 9 minutes for steps of 161 seconds", { gas: 99e6 }, 9],
    ["of 9 minutes for steps of 180 seconds, with four levels of merges", { gas: 98e6, merges: true }, 9],
    ["of 10 minutes for steps of 181 seconds, with four levels of merges", { gas: 99e6, merges: true }, 10],
    ["as long as the patience", { gas: 258e6 }, 16],
    // A leader, its deputy and the last steps hold up a backlog for 480 + 60 + 62 seconds.
    ["if a run of 608 seconds outlasts an absent leader", { seconds: 38 }, 8]
  ])("%s", (_, given, minutes) => {
    expect(propose(given)).toEqual({
      successor: rollupWith(given, 60 * minutes),
      log: [
        `Info: the successor gets a lead time of ${minutes} minutes, so that a dead leader delays its run less. ` +
        "To keep the present one, write `market.leadTime` \"24 minutes\" into team/rollup.json, and propose again"
      ]
    })
  })
})

describe("ST-12: a successor keeps its lead", () => {
  const unknownTraffic = { source: { kind: "evm" } }
  const warning = expect.stringMatching(
    /^Warn: .*because team\/rollup.json states no `source.traffic`.* propose again$/
  )

  it.each([
    ["if the team has chosen one", { isLeadStated: true }, []],
    ["if it was deployed with a chosen one", { file: { market: { ...market, leadTime: Duration.minutes(24) } } }, []],
    ["if the short lead would exceed the patience", { gas: 259e6 }, []],
    ["if a backlog of runs of 576 seconds would grow", { seconds: 36 }, []],
    ["if a run has two checkpoints", { file: { checkpointInterval: 8 } }, []],
    ["without a source", { file: { source: undefined } }, []],
    ["without a fixed patience", { file: { market: { ledRuns: true } } }, []],
    ["in an open race", { file: { market: { ...market, ledRuns: false } } }, []],
    ["with a warning if only the traffic is unknown", { file: unknownTraffic }, [warning]],
    ["without a warning if the patience is not fixed either", {
      file: { ...unknownTraffic, market: { ledRuns: true } }
    }, []],
    ["without a warning in an open race", { file: { ...unknownTraffic, market: { ...market, ledRuns: false } } }, []],
    ["without a warning if there is no market", { file: { ...unknownTraffic, market: undefined } }, []]
  ])("%s", (_, given, log) => {
    expect(propose(given)).toEqual({ successor: rollupWith(given, 1_440), log })
  })
})

describe("ST-12: a deployed lead of 8 minutes", () => {
  const deployed = { deployedLead: 480, file: { market: { ...market, leadTime: Duration.minutes(8) } } }

  it.each([
    ["stays if the leaders' steps still fit", { gas: 98e6 }, 8],
    ["grows with those steps", { gas: 99e6 }, 9],
    ["becomes the long lead if no short one fits", { gas: 259e6 }, 24],
    ["becomes so long that its quarter exceeds a slow final proof", { encodeTime: 360_000 }, 25],
    ["stays if the team has chosen it", { gas: 259e6, isLeadStated: true }, 8]
  ])("%s", (_, given, minutes) => {
    const notice = `lead time of ${minutes} minutes, because its leaders need it.* "8 minutes" into`
    expect(propose({ ...deployed, ...given })).toEqual({
      successor: rollupWith({ ...deployed, ...given }, 60 * minutes),
      log: minutes === 8 ? [] : [expect.stringMatching(notice)]
    })
  })
})
