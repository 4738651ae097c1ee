/** What a new rollup gets if its proofs take minutes or hours, and whether its forecast holds in virtual time. */
import { Effect, Result, Schema } from "effect"
import { expect, it } from "vitest"
import { manifestJson } from "../../../bench/busy/BaseLike.ts"
import { turnWarning } from "../../../src/domain/ProofTimes.ts"
import { assumedSpeed, forecast } from "../../../src/domain/source/Sizing.ts"
import { spanText } from "../../../src/domain/SpanText.ts"
import { draftOf } from "../../../src/laboratory/market/Draft.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { pureEngine } from "../../../src/laboratory/market/PureEngine.ts"
import { Scenario } from "../../../src/laboratory/market/ScenarioFile.ts"
import { readStudy } from "../../../src/laboratory/market/Study.ts"
import { documentOf } from "../../../src/platform/config/ConfigurationFile.ts"
import { withExpectedRules } from "../../../src/rollup/config/MarketTerms.ts"
import { advisedTargetIn, reviewSizes } from "../../../src/rollup/config/SizingReview.ts"
import { sizesOf, sourceWorkload, wishesOf } from "../../../src/rollup/config/Workload.ts"
import { leadWarnings } from "../../../src/rollup/deploy/MarketSummary.ts"
import { reviewRuns } from "../../../src/rollup/forecast/Runs.ts"
import { keptTime } from "../../../src/rollup/forecast/Sharing.ts"
import { idleWarnings } from "../../../src/rollup/forecast/VoteTime.ts"
import { textOf } from "../../e2e/documents/pages.ts"
import { run, useFolder } from "../../support/files.ts"

const { write } = useFolder()
const minute = 60_000

const rollupWith = (gas, settleWithin, market = {}) => ({
  source: { kind: "evm", traffic: { blockTime: "2 seconds", gas } },
  price: { floor: "0.001 gwei" },
  market: { verifierGas: { update: 280_000 }, ...market },
  settleWithin
})

it("a target that is advised for an absent leader draws no such advice again, also before the newest fork", () => {
  const system = { id: "sp1", merges: true, maxBlocks: 16 }
  const speed = { gasPerSecond: 1.5e6, fixedTime: 3_060, mergeTime: 2_740, encodeTime: 6_100 }
  const warningsAt = (target) => {
    const document = documentOf("rollup.json", rollupWith(1e6, target, { verifierGas: { update: 3_817 } }))
    const terms = withExpectedRules(
      Effect.runSync(draftOf(document, { system: Result.succeed(system), speed })).terms,
      system
    )
    return reviewRuns(terms, sourceWorkload(terms, system, speed, "Osaka")).warnings.join()
  }
  const [, advised] = /For a new rollup, set `settleWithin` to "([^"]+)"/.exec(warningsAt("4 minutes"))
  expect(warningsAt(advised)).not.toContain("if a leader is absent")
})

it.each([
  [1e6, [25, 12, 30], 128, true, true],
  [1e6, [25, 12, 30], 128, false, true],
  [1e6, [25, 12, 60], 128, true, true],
  [3e5, [10, 4, 15], 16, true, true],
  [1e6, [25, 12, 120], 128, true, false],
  [1e5, [25, 12, 180], 16, true, false]
])(
  "at %d gas, minutes of %j, %d batches and led runs %s, the refusal names the shortest target that works",
  (gas, [fixed, merge, encode], maxBlocks, ledRuns, hasTimelyLeaders) => {
    const system = { id: "sp1", merges: true, maxBlocks }
    const speed = {
      fixedTime: fixed * minute,
      mergeTime: merge * minute,
      encodeTime: encode * minute,
      maxBlockGas: 95e6
    }
    const resolve = (target) => {
      const document = documentOf("rollup.json", rollupWith(gas, target, { ledRuns }))
      return Effect.runSync(Effect.result(draftOf(document, { system: Result.succeed(system), speed })))
    }
    const target = advisedTargetIn(resolve("10 minutes").failure.reason)
    expect(Result.isFailure(resolve(`${parseInt(target) - 1} minutes`))).toBe(true)

    const terms = withExpectedRules(resolve(target).success.terms, system)
    expect(reviewSizes(sourceWorkload(terms, system, speed), sizesOf(terms), wishesOf(terms, true)).warnings).toEqual(
      []
    )
    expect(turnWarning({ submission: speed.encodeTime }, terms.parameters)).toBeUndefined()
    const ofLeaders = [...leadWarnings(terms, speed.encodeTime), ...idleWarnings(terms, speed.encodeTime)]
    expect(ofLeaders.length === 0, ofLeaders.join()).toBe(hasTimelyLeaders)
  }
)

it.each([
  ["one card", 200_000, ["20 seconds", "10 seconds", "4 minutes"], "1 hour", "6 hours"],
  ["a CPU", 500_000, ["25 minutes", "12 minutes", "30 minutes"], "5 hours", "24 hours"]
])("with the measurement of %s, the forecast latency is within a fifth of the played one", async (
  _,
  gasPerSecond,
  [prove, merge, encode],
  target,
  duration
) => {
  write("keys/manifest.json", { ...manifestJson, maxBlocks: 128, maxBlockGas: 95e6 })
  write("keys/measurement.json", {
    verifyingKeys: manifestJson.verifyingKeys,
    batchGas: 16e6,
    gasPerSecond,
    durations: { prove, merge, encode },
    timeouts: { prove: "8 hours", encode: "2 hours" }
  })
  const file = write("rollup.json", { ...rollupWith(1e6, target), proofSystems: [{ keys: "keys" }] })
  const scenario = Schema.decodeSync(Scenario)({ duration, l1: { baseFees: ["1 gwei"] } })
  const market = marketOf((await run(readStudy(file, scenario))).cases[0].setting)
  const { longestWait } = await run(pureEngine(market))
  expect(market.terms.market.ledRuns).toBe(true)
  expect(Math.abs(market.sizing.usual.wait / (1_000 * longestWait) - 1)).toBeLessThan(0.2)
})

it("docs/rollup/costs.md has the forecast for cards of an eighth of the assumed speed", () => {
  const system = { id: "sp1", merges: true, maxBlocks: 128 }
  const speed = { gasPerSecond: assumedSpeed.gasPerSecond / 8, maxBlockGas: 95e6 }
  const columns = [15e6, 1e6].map((gas) => {
    const document = documentOf("rollup.json", rollupWith(gas, "1 hour"))
    const draft = Effect.runSync(draftOf(document, { system: Result.succeed(system), speed }))
    const terms = withExpectedRules(draft.terms, system)
    const { wait, workers } = forecast(sourceWorkload(terms, system, speed), sizesOf(terms))
    return [workers, spanText(wait), spanText(wait + keptTime(terms.parameters))]
  })
  for (const row of [0, 1, 2]) {
    expect(textOf("docs/rollup/costs.md")).toContain(`| ${columns[0][row]} | ${columns[1][row]} |`)
  }
})
