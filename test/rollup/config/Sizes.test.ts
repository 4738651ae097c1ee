/** Sizes from a wanted wait, on a mock of a chain like Base. */
import { Duration, Effect, Schema } from "effect"
import { afterAll, beforeEach, describe, expect, it } from "vitest"
import { blockAt, manifestJson, rollupJson, serveChain } from "../../../bench/busy/BaseLike.ts"
import { offerBlock } from "../../../src/domain/source/Batch.ts"
import { predictBatches } from "../../../src/domain/source/Traffic.ts"
import { runStudy } from "../../../src/laboratory/market/Answer.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { pureEngine } from "../../../src/laboratory/market/PureEngine.ts"
import { Scenario } from "../../../src/laboratory/market/ScenarioFile.ts"
import { readStudy, readTerms } from "../../../src/laboratory/market/Study.ts"
import { sizesOf } from "../../../src/rollup/config/Workload.ts"
import { measureTraffic } from "../../../src/rollup/sources/measureTraffic.ts"
import { pruned } from "../../../src/rollup/sources/Source.ts"
import { leastJoin } from "../../prover/node/configurations.ts"
import { refusal, run, useFolder } from "../../support/files.ts"

const { write } = useFolder()
const { server, url } = await serveChain(1)
afterAll(() => void server.close())

const writeKeys = (changes) => void write("keys/manifest.json", { ...manifestJson, ...changes })
beforeEach(() => writeKeys({}))

const sourceWith = (gas, blockTime = "2 seconds") => ({
  kind: "evm",
  witnesses: false,
  carryOverflow: false,
  traffic: { blockTime, gas }
})
const fileWith = (changes) => write("rollup.json", { ...rollupJson, source: sourceWith(45e6), ...changes })
const sizesFor = async (changes, node?) => sizesOf((await run(readTerms(fileWith(changes), node))).terms)
const studyOf = (changes, scenario = {}, node?) => {
  const usual = { duration: "20 minutes", l1: { baseFees: ["1 gwei"] } }
  return run(readStudy(fileWith(changes), Schema.decodeSync(Scenario)({ ...usual, ...scenario }), node))
}
const reviewOf = async (changes) => marketOf((await studyOf(changes)).cases[0].setting).sizing
const answerOf = async (...given) => (await run(runStudy(await studyOf(...given), pureEngine, () => {}))).answer

const byHand = { settleWithin: undefined, blockGas: 120e6, blockTime: "1 minute", checkpointInterval: 10 }

it.each([20e6, 120e6, 1e9, 2e9])("the prediction has a validator's batches, with a `blockGas` of %d", (blockGas) => {
  const blocks = Array.from({ length: 400 }, (_, height) => blockAt(1, height))
  const traffic = { blockTime: 2_000, gas: blocks.map(({ gas }) => Number(gas)) }
  const rules = { blockGas: BigInt(blockGas), blockTime: Duration.minutes(1) }
  let parent = blocks[0]
  for (const { gas, to } of predictBatches(traffic, { blockGas, blockTime: 60_000 })) {
    let open
    while (!open?.isComplete) open = offerBlock(rules, parent, open, blocks[(open?.last ?? parent).height + 1])
    expect([to, gas]).toEqual([2_000 * open.last.height, Number(open.gas)])
    if ((parent = open.last).height > 300) break
  }
})

describe("the sample of a chain", () => {
  const sampleOf = (final, block) => measureTraffic({ finalHeight: Effect.succeed(final), block })

  it("sees the day before a lull", async () => {
    const block = (height) => Effect.succeed({ ...blockAt(1, height), gas: height > 78_400 ? 0n : 2n })
    expect((await run(sampleOf(100_000, block))).gas.filter((gas) => gas > 0)).toHaveLength(50)
  })

  it("takes what a pruned node has, and needs two blocks", async () => {
    const block = (height) => height < 99_000 ? Effect.fail(pruned("gone")) : Effect.succeed(blockAt(1, height))
    expect((await run(sampleOf(100_000, block))).blockTime).toBe(2_000)
    expect(await refusal(sampleOf(1, block))).toMatch(/too few/)
  })
})

describe("`settleWithin`", () => {
  it("derives all sizes from the node", async () => {
    const settling = { blocksPerUpdate: 64, maxBlocks: 64 }
    const source = { kind: "evm", witnesses: false }
    expect(await sizesFor({ source }, url)).toEqual({
      blockGas: 1e9,
      blockTime: 36_000,
      checkpointInterval: 64,
      settling
    })
  })

  it("keeps an EVM's batches within the cap of their witnesses, although the proving-key folder states none", async () => {
    expect((await sizesFor({ source: { kind: "evm" } }, url)).blockGas).toBe(95e6)
  })

  it.each([
    [sourceWith(0), "5 minutes"],
    [sourceWith(45e6), "10 minutes"],
    [sourceWith(2e6, "250 millis"), "1 hour"],
    [sourceWith([1e6, 60e6], "12 seconds"), "1 day"],
    [sourceWith(21_000, "10 minutes"), "2 hours"]
  ])("gives %j values for %s of which nothing warns", async (source, settleWithin) => {
    expect((await reviewOf({ source, settleWithin })).warnings).toEqual([])
  })

  it("keeps what the file states, and what is deployed", async () => {
    expect(await sizesFor({ blockGas: 500e6 })).toMatchObject({ blockGas: 500e6, blockTime: 20_000 })
    const settling = { blocksPerUpdate: 4, maxBlocks: 8 }
    write("join.json", {
      rollup: { ...leastJoin.rollup, blockGas: "1000", blockTime: "7 seconds", checkpointInterval: 2 },
      settling
    })
    expect(await sizesFor({ market: undefined })).toEqual({
      blockGas: 1_000,
      blockTime: 7_000,
      checkpointInterval: 2,
      settling
    })
  })

  it("makes no batch that outlasts `timeouts.prove`, and warns of a stated one", async () => {
    writeKeys({ gasPerSecond: 100_000 })
    const slow = { source: sourceWith(2e6), settleWithin: "1 day" }
    expect((await sizesFor(slow)).blockGas).toBe(180e6)
    expect((await reviewOf({ ...slow, blockGas: 1e9 })).problems[0]).toMatch(/2 h 46 min.*`timeouts.prove` of 1 h/)
  })

  it("names the shortest wait that is possible", async () => {
    const [, minutes] = /"(\d+) minutes" or more/.exec(await refusal(readTerms(fileWith({ settleWithin: "1 minute" }))))
    expect((await reviewOf({ settleWithin: `${minutes} minutes` })).warnings).toEqual([])
    expect(await refusal(readTerms(fileWith({ settleWithin: `${minutes - 1} minutes` })))).toMatch(/no values/)
  })

  it("advises a wait that is also met while a leader is absent", async () => {
    const led = (settleWithin) => ({
      settleWithin,
      source: sourceWith(1e5),
      market: { ...rollupJson.market, ledRuns: true }
    })
    const text = await refusal(readTerms(fileWith(led("1 minute"))))
    const [, advised, shortest] = /"(\d+) minutes" or more.*A target of (\d+) min is met only while no leader/.exec(
      text
    )
    expect(Number(advised)).toBeGreaterThan(Number(shortest))
  })

  it.each([
    [{}, { maxBlocks: 2 }, /or within a day\. An update has at most 2 batches/],
    [{ settling: { blocksPerUpdate: 2, maxBlocks: 2 } }, {}, /beside the stated `settling`/],
    [{ source: { kind: "evm" } }, {}, /needs the chain's traffic.*--source/],
    [{ source: undefined }, {}, /needs a `source`/]
  ])("refuses %j with the manifest %j", async (changes, manifest, message) => {
    writeKeys(manifest)
    expect(await refusal(readTerms(fileWith(changes)))).toMatch(message)
  })
})

describe("the simulator", () => {
  it("makes more batches of more demand, and advises sizes that keep up", async () => {
    writeKeys({ maxBlocks: 16 })
    const { cases: [only], sizing } = await answerOf(
      { ...byHand, source: { kind: "evm", witnesses: false } },
      { demand: { targets: 22.5 } }
    )
    expect(only.blocks * only.meanUse).toBeCloseTo(20 * 22.5)
    expect([only.isLate, only.changed.isLate]).toEqual([true, false])
    expect(sizing.warnings[0]).toMatch(/falls behind for ever.*"blockGas":1000000000/)
  })

  it.each([[45e6, 0], [1e6, 1], [500e6, 1]])(
    "compares a stated traffic of %d gas with the node's",
    async (gas, count) => {
      const { warnings } = await studyOf({ ...byHand, source: sourceWith(gas) }, {}, url)
      expect(warnings).toEqual(
        Array(count).fill(expect.stringMatching(/states .* --source shows 4\S+ million gas every 2 s/))
      )
    }
  )

  it("warns that it leaves a change of terms out", async () => {
    write("join.json", leastJoin)
    const deployed = { ...byHand, market: undefined }
    expect((await studyOf(deployed)).warnings).toEqual([])
    const changes = [{ fromBatch: 9, floor: "0.01 gwei", blockGas: 120e6, blockTime: "1 minute" }]
    write("terms.json", { registry: leastJoin.registry, genesis: leastJoin.genesis, changes })
    expect((await studyOf(deployed)).warnings).toEqual([expect.stringContaining("changes the terms from batch 9 on")])
  })

  it("says what a sequencer turns away", async () => {
    const { notes } = await studyOf({ ...byHand, source: undefined }, { demand: { targets: 22.5 } })
    expect(notes.join()).toMatch(/11\.25 times `blockGas`/)
  })

  it("advises one checkpoint for each update, although the run is sound", async () => {
    const terms = {
      ...byHand,
      source: undefined,
      blockTime: "12 seconds",
      checkpointInterval: 4,
      price: { floor: "0.01 gwei" }
    }
    const { cases: [only] } = await answerOf(terms, { duration: "1 hour", l1: { baseFees: ["10 gwei"] } })
    expect(only).toMatchObject({
      isLate: false,
      losesMoney: false,
      changes: [{ field: "checkpointInterval", value: 64 }]
    })
    expect(10n * only.changed.perBlock.checkpoints).toBeLessThan(only.perBlock.checkpoints)
  })
})
