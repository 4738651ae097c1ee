import { Effect } from "effect"
import { describe, expect, it } from "vitest"
import { busyChain, capped, uncapped } from "../../../bench/market/cap.ts"
import { usualSetting } from "../../../bench/market/usual.ts"
import { evmWitnessCap, witnessCapOf } from "../../../src/domain/source/BatchCap.ts"
import { assumedSpeed, deriveSizes, forecast } from "../../../src/domain/source/Sizing.ts"
import { varied } from "../../../src/laboratory/market/Experiments.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { pureEngine } from "../../../src/laboratory/market/PureEngine.ts"
import { sizesOf } from "../../../src/rollup/config/Workload.ts"
import { capFacts } from "../../../src/rollup/forecast/CapFacts.ts"
import { reviewWorstCase } from "../../../src/rollup/forecast/WorstFacts.ts"

const hour = 3_600_000
const chainOf = (meanGas, keys) => busyChain(usualSetting(1), meanGas, keys)

describe("what `configure` prints of the cap", () => {
  const factsOf = (setting) => {
    const { terms, workload } = marketOf(setting)
    return [...capFacts({ terms, workload, gasPrice: { baseFee: 10n ** 9n } })].map((fact) => fact.join(" "))
  }

  it("is its cost, and the stall that it prevents", () => {
    const setting = chainOf(15e6, capped)
    expect(setting.terms.blockGas).toBe(evmWitnessCap)
    expect(factsOf(setting)).toEqual([
      expect.stringMatching(/^batch cap 95 million gas .*`maxBlockGas`/),
      expect.stringMatching(/costs a day 0\.\d+ ETH for [\d.]+ million gas more on L1 than batches of 200 million gas/),
      expect.stringMatching(/prevents \d+ h .* instead of (1 h )?\d+ min/)
    ])
  })

  it("is nothing if the cap changes no size", () => {
    expect(factsOf(chainOf(10_000, capped))).toEqual([])
    expect(factsOf(chainOf(15e6, uncapped))).toEqual([])
  })
})

describe("the warnings of the worst case", () => {
  const speed = { ...assumedSpeed, timeLimit: hour, costliest: { gas: 60, proverGas: 60 } }
  const warningsOf = (changes, blockGas = evmWitnessCap, source?) => {
    const workload = { speed: { ...speed, ...changes }, traffic: { gasLimit: 30e6 }, witnessCap: witnessCapOf(source) }
    return reviewWorstCase(workload, { blockGas, firstBlockGas: blockGas, schedule: { MODEXP: 3 } }).warnings
  }

  it("name the time limit with which the first attempt ends before its deadline", () => {
    expect(warningsOf({})).toEqual([
      expect.stringMatching(/takes one worker 1 h \d min.*Set `timeouts.prove` to "2 hours"/)
    ])
    expect(warningsOf({ timeLimit: 2 * hour })).toEqual([])
    expect(warningsOf({ timeLimit: 1.2 * hour }), "the deadline is at nine tenths").toHaveLength(1)
  })

  it("name a service's four hours, which no time limit lengthens", () => {
    expect(warningsOf({ gasPerSecond: 175_000, timeLimit: 11 * hour })).toEqual([
      expect.stringMatching(/9 h.*after 4 h.*lower `blockGas`/)
    ])
  })

  it("name a witness that can be too large, if the proving-key folder has no cap or a higher one", () => {
    const patient = { gasPerSecond: 1e8 }
    expect(warningsOf(patient, 1e9, { kind: "evm" })).toEqual([
      expect.stringContaining("terms change --block-gas 95000000")
    ])
    expect(warningsOf(patient, evmWitnessCap, { kind: "evm" })).toEqual([])
    expect(warningsOf(patient, 1e9, { kind: "evm", witnesses: false })).toEqual([])
    expect(warningsOf(patient, 1e9, { kind: "command" })).toEqual([])
  })
})

describe("a rollup with led runs that lowers `blockGas` after its deployment", () => {
  const deployed = chainOf(15e6, { ...uncapped, hasShortRuns: true })
  const lowered = (blockGas) =>
    marketOf(varied(deployed, { hours: 2, baseFee: 1, provers: deployed.scenario.provers, terms: { blockGas } }))

  it.each([[50e6, true], [25e6, false]])("keeps up at %d as the forecast says", async (blockGas, keepsUp) => {
    const market = lowered(blockGas)
    const { longestWait } = await Effect.runPromise(pureEngine(market))
    expect([Number.isFinite(market.sizing.usual.wait), longestWait < 15 * 60]).toEqual([keepsUp, keepsUp])
  })

  it("learns that it then needs several provers, and no derived sizes do", () => {
    const { sizing, terms, workload } = lowered(50e6)
    expect(sizing.problems[0]).toContain("only while several provers lead runs")
    expect(deriveSizes(workload, hour, sizesOf(terms))).toBeUndefined()
    expect(forecast(workload, deriveSizes(workload, hour), 2).needsRivals).toBe(false)
  })
})
