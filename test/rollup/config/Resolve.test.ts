/** Which origin decides each field: the file, the deployment or a default. */
import { Duration, Result, Struct } from "effect"
import { describe, expect, it } from "vitest"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { RewardShares } from "../../../src/domain/contracts/Rewards.ts"
import { resolve } from "./resolving.ts"
import { changed, ether, gwei, leavesOf } from "./values.ts"

const { minutes, seconds } = Duration

/** Every field of a sequencer's rollup. No default has these values, and they differ for each `n` from 1 to 2. */
const everyField = (n: number) => ({
  parameters: {
    idleFallback: 9_000 + n,
    turnLength: 700 + n,
    leaveDelay: 50_000 + n,
    redundancyWindow: 1_000 + n,
    crossSystemRedundancy: n === 1,
    proofDeadline: 90_000 + n,
    successionDelay: 400_000 + n,
    targetLag: 2_000 + n,
    bonusRamp: 20_000 + n,
    signalEpoch: 300 + n,
    reputationHalfLife: 300_000 + n,
    designation: n === 1 ? "open" : "exclusive",
    fallbackBounty: BigInt(70 + n) * gwei,
    bonusCap: BigInt(50 + n) * gwei,
    submissionGas: 0,
    bond: BigInt(30 + n) * gwei,
    minUpdates: 5 + n,
    signalQuorum: 4_000 + n,
    signalCap: 1_000 + n,
    signalStep: 1_300_000 + n,
    signalMax: 3_000_000 + n,
    signalDecay: 800_000 + n,
    shares: new RewardShares({ leaf: 7_000 + n, merge: 1_000 - n, submission: 900, redundancy: 600, reserve: 500 })
  },
  reserve: BigInt(n) * 77n * gwei,
  price: {
    floor: BigInt(n) * gwei,
    ceiling: BigInt(4 + n) * gwei,
    backlog: n === 1,
    demand: n === 1,
    dailyLimit: BigInt(n)
  },
  market: {
    highestBaseFee: BigInt(40 + n) * gwei,
    gas: { update: 400_000 + n, block: 9_000 + n },
    advance: BigInt(n) * ether,
    minPot: BigInt(n) * 3n,
    rollover: n === 2,
    assignedBlocks: false,
    ledRuns: n === 1,
    patience: seconds(200 + n),
    leadTime: seconds(500 + n),
    leaderProofTime: seconds(70 + n),
    signalIdle: seconds(900 + n)
  },
  blockGas: 31_000 + n,
  blockTime: seconds(20 + n),
  checkpointInterval: 6 + n,
  settling: { blocksPerUpdate: 12 + n, maxBlocks: 30 + n }
})

const everyFieldOfSource = (n: number) => ({
  ...everyField(n),
  settleWithin: minutes(70 + n),
  source: {
    kind: "evm",
    finality: 10 + n,
    witnesses: n === 2,
    closeOnPause: n === 2,
    carryOverflow: n === 2,
    signalDelay: minutes(n),
    traffic: { blockTime: seconds(n), gas: 1_000 * n, gasLimit: 9_000 * n }
  }
})

describe.each([["a sequencer", everyField], ["a source", everyFieldOfSource]])("with %s", (_, valuesOf) => {
  const stated = valuesOf(1)
  const deployed = valuesOf(2)
  const measured = { traffic: Result.succeed({ blockTime: 250, gas: [7e6] }), gasLimit: 8e6 }
  const facts = "source" in stated ? measured : {}

  it("stated values rank above deployed values, facts and defaults", () => {
    expect([resolve(stated, undefined, facts), resolve(stated, deployed, facts)]).toEqual([stated, stated])
  })

  it("deployed values rank above facts and defaults", () => {
    expect(resolve({}, deployed, facts)).toEqual(deployed)
  })

  it("each stated field replaces only its own deployed value", () => {
    const kind = "source" in stated ? { source: { kind: "evm" } } : {}
    for (const [path, value] of leavesOf(stated)) {
      const moved = path === "price.floor" && !("source" in stated) && { "price.ceiling": 3n * gwei }
      expect(resolve(changed(kind, { [path]: value }), deployed), path)
        .toEqual(changed(deployed, { [path]: value, ...moved }))
    }
  })

  it(`"none" removes a deployed fund, and a stated fund replaces the pots' refund`, () => {
    const plain = changed(Struct.omit(deployed, ["market"]), { "parameters.submissionGas": 5 })
    expect(resolve({ market: "none" }, deployed)).toEqual(Struct.omit(deployed, ["market"]))
    expect([resolve({}, plain), resolve({ market: "none" }, plain)]).toEqual([plain, plain])
    expect(resolve({ market: { minPot: 9n } }, plain)).toEqual({
      ...deployed,
      market: { highestBaseFee: 100n * gwei, minPot: 9n, rollover: true, assignedBlocks: false }
    })
  })

  it("a deployed rollup prepares for a scheduled fork, if it has a fund", () => {
    expect(resolve({ l1: { chainId: 1 } }, deployed)).toEqual(changed(deployed, { "market.fork": "Amsterdam" }))
    expect(resolve({ l1: { chainId: 1 }, market: "none" }, deployed)).toEqual(Struct.omit(deployed, ["market"]))
  })

  it.each([
    [{ "price.ceiling": 1n }, "price: Expected a `ceiling` that is not below the `floor`"],
    [
      { "market.assignedBlocks": true, "market.ledRuns": true },
      /^market: Expected either `ledRuns` or `assignedBlocks`/
    ],
    [{ "price.ceiling": 2n ** 64n }, /^price\.ceiling: /],
    [{ "parameters.leaveDelay": 5 }, /^parameters: Expected a leave delay of at least one turn/],
    [
      { "parameters.submissionGas": 1 },
      /^parameters.submissionGas: it pays .* from the pots, .*fund\. Together .* twice/
    ],
    [{ "parameters.leaveDelay": 5, "price.ceiling": 1n }, /^parameters: .*\nprice: /]
  ])("refuses %o, before and after the deployment", (changes, fault) => {
    expect(resolve(changed(stated, changes))).toMatch(fault)
    expect(resolve(changed({}, changes), deployed)).toMatch(fault)
  })

  it("accepts a ceiling at the floor", () => {
    expect(resolve({ price: { ceiling: 2n * gwei } }, deployed)).toEqual(
      changed(deployed, { "price.ceiling": 2n * gwei })
    )
  })
})

describe("a deployed rollup", () => {
  const deployed = everyField(2)
  const withoutCeiling = changed(deployed, { "price.ceiling": undefined })

  it.each([
    ["keeps the ratio of its ceiling", { floor: 10n * gwei }, deployed, 30n * gwei],
    ["gets a ceiling with a new floor", { floor: 10n * gwei }, withoutCeiling, 40n * gwei],
    ["gets none with its old floor", { floor: 2n * gwei }, withoutCeiling, undefined],
    ["gets none if no floor is recorded", { floor: 10n * gwei }, changed(withoutCeiling, { "price.floor": undefined })],
    ["takes a stated one", { floor: 10n * gwei, ceiling: 11n * gwei }, deployed, 11n * gwei]
  ])("with a sequencer %s", (_, price, before, ceiling?) => {
    expect(resolve({ price }, before)).toEqual(
      changed(before, { "price.floor": price.floor, "price.ceiling": ceiling })
    )
  })

  it("drops the finality of another kind of source", () => {
    const before = everyFieldOfSource(2)
    expect(resolve({ source: { kind: "command" } }, before))
      .toEqual(changed(before, { "source.kind": "command", "source.finality": undefined }))
    expect(resolve({ source: { kind: "evm" } }, deployed))
      .toEqual({ ...deployed, source: { kind: "evm", signalDelay: minutes(20) } })
  })

  it("with a fund keeps its recorded `submissionGas`, so a double refund is reported", () => {
    expect(resolve({ market: {} }, changed(deployed, { "parameters.submissionGas": 5 }))).toMatch(/pay it twice/)
  })

  const sizes = { blockGas: 9_000, blockTime: seconds(3), checkpointInterval: 5 }

  it("without recorded values has the design's parameters, and no fund", () => {
    expect(resolve({ l1: { chainId: 1 }, ...sizes, price: { floor: 7n } }, {})).toEqual({
      ...sizes,
      parameters: { ...defaultParameters, signalEpoch: 900 },
      price: { floor: 7n, backlog: false },
      settling: { blocksPerUpdate: 8, maxBlocks: 16 }
    })
    expect(resolve(sizes, {}).price).toEqual({ floor: 20n * gwei, backlog: false })
  })
})
