/** Rollups that would stall on Ethereum, and whether the advice for them holds. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Schema } from "effect"
import { describe, expect, it } from "vitest"
import { runStudy } from "../../../src/laboratory/market/Answer.ts"
import { cautiousGasFor, costAndRefund, gasSourceOf, marketOf } from "../../../src/laboratory/market/Market.ts"
import { pureEngine } from "../../../src/laboratory/market/PureEngine.ts"
import { Scenario } from "../../../src/laboratory/market/ScenarioFile.ts"
import { builtInSystems, readStudy } from "../../../src/laboratory/market/Study.ts"
import { limitsOf } from "../../../src/laboratory/market/AnswerText.ts"
import { complete, objectWith } from "../../../src/platform/config/ConfigurationFields.ts"
import { run, useFolder } from "../../support/files.ts"
import { outcomeOf, settingOf } from "./markets.ts"

const { groth16, ultrahonk } = builtInSystems
const market = { highestBaseFee: "100 gwei" }
const withoutAncestry = { ...market, gas: { update: 370_000, block: 57_700 } }

const answerTo = async (study) => (await Effect.runPromise(runStudy(study, pureEngine, () => {}))).answer
const caseOf = async (setting) => (await answerTo({ cases: [{ setting }] })).cases[0]

describe("a team that follows the advice gets the promised run", () => {
  it.each([
    ["its own size of updates", { settling: { blocksPerUpdate: 4, maxBlocks: 16 } }, "market.highestBaseFee"],
    ["its own submissionGas", { parameters: { submissionGas: 50_000 } }, "parameters.submissionGas"],
    ["distant checkpoints and stated gas", { market: withoutAncestry, checkpointInterval: 320 }, "checkpointInterval"],
    ["checkpoints out of reach", { market, checkpointInterval: 896 }, "checkpointInterval", ultrahonk],
    ["too small a refund", { market: { ...market, gas: { update: 997_000, block: 14_400 } } }, "market.gas.block"]
  ])("with %s", async (_, file, advised, system = groth16) => {
    const runWith = (json) => caseOf(settingOf(30, { duration: "130 minutes" }, json, system))
    const { changed, changes, isLate } = await runWith(file)
    expect([isLate, changed.isLate, changed.losesMoney]).toEqual([true, false, false])
    expect(changes.map(({ field }) => field)).toContain(advised)
    const followed = changes.reduce((json, { field, value }) => complete(objectWith(field, value), json), file)
    expect(await runWith(followed)).toMatchObject(changed)
  })
})

it.each([false, true])("beside a withholder, and with assignedBlocks %s, the advice is led runs", async (assigned) => {
  const scenario = { duration: "2 hours", provers: [{ player: "withholds" }, { count: 2 }] }
  const file = { market: { ...market, assignedBlocks: assigned } }
  const { changed, changes, losesMoney } = await caseOf(settingOf(10, scenario, file, ultrahonk))
  expect(changes[0]).toMatchObject({ field: "market.ledRuns", value: true })
  expect([losesMoney, changed.losesMoney]).toEqual([true, false])
})

it.each([[10, 0n, "150 gwei"], [200, 0n, "300 gwei"], [10, 400n, "400 gwei"]])(
  "after a run at %i gwei from a file with up to %s, the advised highest base fee is %s",
  async (gwei, peak, value) => {
    const { changes } = await caseOf({ ...settingOf(gwei, { duration: "40 minutes" }), recordedPeak: peak * 10n ** 9n })
    expect(changes[0]).toMatchObject({ field: "market.highestBaseFee", value })
  }
)

describe("a live run still says", () => {
  const { write } = useFolder()
  const studyOf = (file, l1) => {
    const rollup = { blockGas: 45_000_000, blockTime: "12 seconds", checkpointInterval: 4, market, ...file }
    const scenario = Schema.decodeSync(Scenario)({ duration: "20 minutes", l1 })
    return run(readStudy(write("rollup.json", rollup), scenario))
  }

  it("that its fees reach beyond the highest base fee on other days", async () => {
    const answer = await answerTo(await studyOf({}, { fees: "fitted", from: "2024-08-01" }))
    expect(answer.cases[0].isLate).toBe(false)
    expect(limitsOf(answer).join()).toMatch(/can never change, and its 100 gwei are below/)
  })

  it("that no update can take as little gas as the file states", async () => {
    const { warnings } = await studyOf({ market: { ...market, gas: { update: 450, block: 14 } } }, {})
    expect(warnings).toEqual([expect.stringContaining("`market.gas` leads to a refund of")])
  })

  it("which keys it could not read", async () => {
    expect((await studyOf({ proofSystems: [{ keys: "keyz" }] }, {})).notes[0]).toMatch(/keyz cannot be read/)
  })
})

describe("the cost and the refund of an update", () => {
  const gas = { update: 1_000_000, block: 90_000 }

  it("differ if gas is repriced after the deployment", () => {
    const repriced = marketOf(settingOf(1, { proving: { gas } }, { market }))
    expect(costAndRefund(repriced)).toEqual({ cost: 6_760_000n, refund: 4_353_480n })
  })

  it("differ for deploy, too, if the refund leaves out the way to a distant checkpoint", () => {
    const settling = { blocksPerUpdate: 64, maxBlocks: 64 }
    const termsAt = (checkpointInterval) => settingOf(1, {}, { market, settling, checkpointInterval }).terms
    expect([4, 320].map((each) => cautiousGasFor(termsAt(each), groth16, "Osaka").update)).toEqual([
      370_000n,
      1_888_550n
    ])
  })

  it.each([1, 4, 320, 2_048])("RW-11: are at most an eighth apart with a checkpoint every %i blocks", (interval) => {
    const own = { id: "zkvm", merges: true, maxBlocks: 16 }
    const file = { market: { ...market, verifierGas: { update: 280_000 } }, checkpointInterval: interval }
    for (const system of [groth16, ultrahonk, own]) {
      const { cost, refund } = costAndRefund(marketOf(settingOf(1, {}, file, system)))
      expect(refund).toSatisfy((gas) => cost < gas && 8n * gas <= 9n * cost)
    }
  })

  it("both come from market.gas only for an unknown verifier", () => {
    const sourceWith = (system) => gasSourceOf(settingOf(1, {}, { market: { ...market, gas } }, system))
    expect([groth16, { ...groth16, id: "counter" }].map(sourceWith)).toEqual(["groth16", "market.gas"])
  })
})

const standIn = { encodeTime: "1 second" }

describe("checkpoints", () => {
  const settling = { blocksPerUpdate: 64, maxBlocks: 64 }
  const fast = settingOf(
    0.001,
    { duration: "10 minutes", proving: standIn },
    { blockTime: "1 second", checkpointInterval: 1, settling }
  )

  it("cost their payment, too", async () => {
    const { perBlock } = await outcomeOf(settingOf(1, { duration: "612 seconds" }))
    expect(perBlock.checkpoints).toBe(12n * 131_700n * 1_100_000_000n / 51n)
  })

  it("fall behind if an L1 block would need more than eight", async () => {
    const { changed, isLate, settledBlocks } = await caseOf(fast)
    expect([isLate, changed.isLate]).toEqual([true, false])
    expect(settledBlocks).toBeLessThanOrEqual(400)
  })

  it("keep up if the poster may skip some", async () => {
    expect((await outcomeOf({ ...fast, hasSource: true })).settledBlocks).toBeGreaterThan(500)
  })
})

it.each(["bridge", "cometbft", "evm", "python"])("examples/%s is live", async (name) => {
  const scenario = Schema.decodeSync(Scenario)({
    duration: "45 minutes",
    proving: standIn,
    l1: { baseFees: ["0.01 gwei"] }
  })
  const study = Effect.provide(readStudy(`examples/${name}/rollup.json`, scenario), NodeServices.layer)
  expect(await answerTo(await Effect.runPromise(study))).toMatchObject({ cases: [{ isLate: false }], warnings: [] })
})
