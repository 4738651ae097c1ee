/** What a `rollup.json` gets for the fields that it leaves out. */
import { Duration, Effect, Result, Struct } from "effect"
import { cpSync, readFileSync, rmSync } from "node:fs"
import { join } from "node:path"
import { beforeEach, describe, expect, it } from "vitest"
import { readJoinFile } from "../../../src/chains/JoinFile.ts"
import { readDeployment, writeDeployment } from "../../../src/chains/l1/contracts/Deployment.ts"
import { provePossession, validatorKeyPairFrom } from "../../../src/domain/QuorumCertificate.ts"
import { draftOf } from "../../../src/laboratory/market/Draft.ts"
import { documentOf } from "../../../src/platform/config/ConfigurationFile.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { recordOf, withRecord } from "../../../src/rollup/config/DeployedValues.ts"
import { withExpectedRules } from "../../../src/rollup/config/MarketTerms.ts"
import { readRollupFile } from "../../../src/rollup/config/readRollupFile.ts"
import { StatedTerms } from "../../../src/rollup/config/RollupFile.ts"
import { reserveOf, rollupConfigOf } from "../../../src/rollup/config/RollupTerms.ts"
import { refusal, run, useFolder } from "../../support/files.ts"

const { at, write } = useFolder()
const gwei = 10n ** 9n
const pair = validatorKeyPairFrom("only for tests")
const hash = `0x${"0c".repeat(32)}`

beforeEach(() => {
  write("a.json", { publicKey: pair.publicKey, possession: provePossession(pair), url: "http://127.0.0.1:4600" })
  cpSync(join(packageRoot, "examples/sample-chain/keys"), at("keys"), { recursive: true })
})

const common = {
  l1: { url: "http://127.0.0.1:1", chainId: 1 },
  validators: ["a.json"],
  proofSystems: [{ keys: "keys" }]
}
const start = { height: 1, hash, parentHash: hash, stateRoot: hash, gas: "0", timestamp: "1" }
const traffic = { blockTime: "2 seconds", gas: 15e6 }
const sample = { ...common, source: { kind: "evm", start, traffic }, price: { floor: "0.001 gwei" } }
const sequenced = {
  ...common,
  genesis: { stateRoot: hash },
  blockGas: 22_000,
  blockTime: "12 seconds",
  checkpointInterval: 64
}

const read = (json) => run(readRollupFile(write("rollup.json", json)))

describe("a new rollup", () => {
  it("with only a price gets the values of the manual's sample chain", async () => {
    expect(await read(sample)).toMatchObject({
      source: { carryOverflow: true, closeOnPause: true },
      settleWithin: Duration.hours(1),
      blockGas: 95e6,
      settling: { blocksPerUpdate: 128 },
      price: { ceiling: 4_000_000n, demand: false },
      reserve: 12_000_000n * gwei,
      parameters: { bond: 4_600_000_000n * gwei, bonusCap: 9_500n * gwei, minUpdates: 1, signalStep: 1_600_000 },
      market: {
        highestBaseFee: 100n * gwei,
        fork: "Amsterdam",
        ledRuns: true,
        patience: Duration.minutes(14),
        leaderProofTime: Duration.seconds(193),
        signalIdle: Duration.minutes(36)
      }
    })
  })

  it("with very slow blocks counts votes only after its leader's time", async () => {
    const file = await read({
      ...sequenced,
      blockTime: "10 minutes",
      settling: { blocksPerUpdate: 128, maxBlocks: 128 }
    })
    const { market } = withExpectedRules(file, { id: "own", merges: true, maxBlocks: 128 }).parameters
    expect(market.signalIdle).toBeGreaterThan(market.leadTime)
  })

  it("has derived values that follow an edit of the price", async () => {
    const { parameters, price } = await read({ ...sample, price: undefined, "price.floor": "0.01 gwei" })
    expect([price.ceiling, parameters.bonusCap, parameters.bond]).toEqual([
      40_000_000n,
      95_000n * gwei,
      46n * 10n ** 18n
    ])
  })

  it("with a sequencer has a price that follows demand, below a ceiling", async () => {
    expect(rollupConfigOf(await read(sequenced), "groth16").price).toMatchObject({
      ceiling: 80n * gwei,
      backlogStep: 0n
    })
    expect((await read(sequenced)).price.demand).not.toBe(false)
  })

  it("gets the open race, and no fund, by one line each", async () => {
    expect(await read({ ...sample, "market.ledRuns": false })).toMatchObject({
      market: { ledRuns: false },
      parameters: { minUpdates: 3 }
    })
    const plain = await read({ ...sample, market: "none", governor: "None" })
    expect([plain.market, plain.governor, plain.price.ceiling]).toEqual([undefined, undefined, 4_000_000n])
  })

  it.each([
    [{ ...sample, price: undefined }, /`price.floor` is missing, and no default suits/],
    [{ ...sequenced, blockGas: 15e6 }, /`price.floor` is missing.*a full block would cost you 0.3 ETH/]
  ])("needs its own price where the usual one would ruin it: %#", async (json, message) => {
    expect(await refusal(readRollupFile(write("rollup.json", json)))).toMatch(message)
  })

  it("derives nothing permanent from a nearly empty chain, unless the team states that traffic", async () => {
    const known = {
      traffic: Result.succeed({ blockTime: 2_000, gas: [0, 21_000] }),
      system: Result.succeed({ id: "own", maxBlocks: 128 }),
      speed: {}
    }
    const resolving = (json) =>
      draftOf(documentOf("rollup.json", { ...sample, source: { kind: "evm" }, ...json }), known)
    expect(await refusal(resolving({}))).toMatch(/nearly empty, with 10,500 gas every 2 s.*--traffic/)
    await run(resolving({ source: { kind: "evm", traffic: { ...traffic, gas: 0 } } }))

    const { terms } = await run(resolving({ blockGas: 90e6, blockTime: "10 seconds", checkpointInterval: 64 }))
    expect(terms.parameters.bond, "a week of half-full batches").toBe(2_800_000_000n * gwei)
  })
})

describe("a deployed rollup", () => {
  const restore = (name) => {
    for (const file of ["rollup.json", "join.json", "addresses.json", "validator.json"]) {
      const from = join(packageRoot, "test/e2e/promises/formats/3", name, file)
      Effect.runSync(Effect.ignore(Effect.try(() => cpSync(from, at(file)))))
    }
    return JSON.parse(readFileSync(at("rollup.json"), "utf8"))
  }
  const valuesOf = (file) => {
    const { blockGas, blockTime, checkpointInterval, parameters, price } = file.rollup ?? rollupConfigOf(file, "own")
    return {
      blockGas,
      blockTime,
      checkpointInterval,
      price,
      parameters: Struct.omit(parameters, ["market"]),
      hasFund: Boolean(file.market ?? parameters.market)
    }
  }
  const deployed = async () => valuesOf(await run(readJoinFile(at("join.json"))))

  it.each(["sequencer", "sequencer-0.10.0", "terms", "booked", "allowance-0.10.0", "recommended"])(
    "%s keeps its values, also if its file leaves all of them out",
    async (name) => {
      const json = restore(name)
      expect(valuesOf(await read(json))).toEqual(await deployed())
      const bare = {
        ...Struct.omit(json, Object.keys(StatedTerms.fields)),
        source: json.source && { kind: json.source.kind }
      }
      const file = await read(bare)
      expect(valuesOf(file)).toEqual(await deployed())
      expect(reserveOf(file)).toBe(10n ** 16n)
      expect(file.source?.carryOverflow).toBe(json.source?.carryOverflow)
    }
  )

  it("gets its release's defaults if join.json is lost", async () => {
    const json = restore("sequencer-0.10.0")
    const before = await deployed()
    rmSync(at("join.json"))
    expect(valuesOf(await read(json))).toEqual(before)

    write("addresses.json", Struct.omit(JSON.parse(readFileSync(at("addresses.json"), "utf8")), ["defaults"]))
    expect(await read(json)).toMatchObject({ price: { backlog: true }, parameters: { signalEpoch: 3_600 } })
  })

  it("gets its release's defaults while that release's deployment is unfinished", async () => {
    const json = restore("sequencer-0.10.0")
    const before = await deployed()
    for (const name of ["join.json", "addresses.json"]) rmSync(at(name))
    write("deployment.json", { account: `0x${"11".repeat(20)}`, nonce: 0, block: 1, contracts: hash, defaults: 2 })
    expect(valuesOf(await read(json))).toEqual(before)
  })

  it("has its start and its reserve in addresses.json", async () => {
    const json = Struct.omit(restore("recommended"), ["market", "parameters", "price", "reserve"])
    const joinFile = await run(readJoinFile(at("join.json")))
    await run(
      writeDeployment(
        at("addresses.json"),
        withRecord(await run(readDeployment(at("join.json"))), recordOf(joinFile, 7n * gwei))
      )
    )
    expect(reserveOf(await read(json))).toBe(7n * gwei)
    rmSync(at("join.json"))
    const file = await read(json)
    expect([valuesOf(file), file.source.start, reserveOf(file)]).toEqual([
      valuesOf(joinFile),
      joinFile.source.start,
      7n * gwei
    ])
  })

  it("with a sequencer moves its ceiling with an edited floor", async () => {
    const json = restore("sequencer-0.10.0")
    const stored = JSON.parse(readFileSync(at("join.json"), "utf8"))
    stored.rollup.price.ceiling = String(200n * gwei)
    write("join.json", stored)
    expect((await read({ ...json, price: { floor: "1 gwei" } })).price.ceiling).toBe(10n * gwei)
  })
})
