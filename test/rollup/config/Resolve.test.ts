/** The resolver as a function: which origin decides each field, and what a new rollup gets. */
import { Duration, Result, Struct } from "effect"
import { describe, expect, it } from "vitest"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { RewardShares } from "../../../src/domain/contracts/Rewards.ts"
import { withExpectedRules } from "../../../src/rollup/config/MarketTerms.ts"
import { resolveRollup } from "../../../src/rollup/config/Resolve.ts"
import { leadWarnings } from "../../../src/rollup/deploy/MarketSummary.ts"
import { changed, ether, gwei, leavesOf } from "./values.ts"

const { hours, millis, minutes, seconds } = Duration
const system = { id: "own", merges: true, maxBlocks: 128 }
const usualFacts = { system: Result.succeed(system), speed: {} }

/** Returns the terms with plain parameters, or the faults as text. */
const resolve = (stated, deployed?, facts = {}) =>
  Result.match(resolveRollup(stated, deployed, { ...usualFacts, ...facts }), {
    onSuccess: (terms) => ({ ...terms, parameters: { ...terms.parameters } }),
    onFailure: (faults) => faults.map(({ message, path }) => `${path.join(".")}: ${message}`).join("\n")
  })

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

describe("a new rollup", () => {
  const sizes = {
    blockGas: 50_000,
    blockTime: seconds(15),
    checkpointInterval: 10,
    settling: { blocksPerUpdate: 20, maxBlocks: 40 }
  }
  const sequencer = { l1: { chainId: 1 }, price: { floor: 3n * gwei }, ...sizes }
  const sequencerTerms = {
    ...sizes,
    parameters: {
      ...defaultParameters,
      submissionGas: 0,
      signalEpoch: 600,
      signalDecay: 990_000,
      signalStep: 1_600_000,
      minUpdates: 1,
      // A full block pays 150,000 gwei, and a week of half-full ones 3.024 ETH.
      bonusCap: 15_000n * gwei,
      bond: 31n * ether / 10n
    },
    reserve: 11n * ether / 1_000n,
    price: { floor: 3n * gwei, ceiling: 12n * gwei, backlog: false },
    market: {
      highestBaseFee: 100n * gwei,
      fork: "Amsterdam",
      rollover: true,
      assignedBlocks: false,
      ledRuns: true,
      signalIdle: minutes(26)
    }
  }
  const traffic = { blockTime: seconds(3), gas: 5_000 }
  const source = { ...sequencer, source: { kind: "evm", traffic } }
  const sourceTerms = changed(sequencerTerms, {
    "source": { kind: "evm", traffic, carryOverflow: true, closeOnPause: true, signalDelay: minutes(20) },
    "price.demand": false,
    "market.leaderProofTime": seconds(60)
  })

  const inOpenRace = {
    "market.ledRuns": false,
    "market.signalIdle": undefined,
    "market.leaderProofTime": undefined,
    "parameters.minUpdates": 3,
    "parameters.bond": ether
  }
  const withoutFund = {
    ...inOpenRace,
    "market": undefined,
    "parameters.submissionGas": 60_000,
    "parameters.signalEpoch": 900,
    "parameters.signalDecay": 900_000
  }
  const shares = new RewardShares({ leaf: 8_300, merge: 150, submission: 50, redundancy: 1_000, reserve: 500 })

  describe.each([["a sequencer", sequencer, sequencerTerms], ["a source", source, sourceTerms]])(
    "with %s",
    (_, stated, terms) => {
      it.each([
        [{}, {}],
        [{ "market.ledRuns": false }, inOpenRace],
        [{ "market": "none" }, withoutFund],
        [{ "market.assignedBlocks": true }, { ...inOpenRace, "parameters.shares": shares }],
        [{ "l1.chainId": 560_048 }, { "market.highestBaseFee": 20n * gwei, "parameters.bond": ether / 100n }],
        [{ "l1.chainId": 31_337 }, { "market.fork": undefined }],
        [{ "l1": undefined }, { "market.fork": undefined }],
        [{ "parameters.bonusCap": ether }, { reserve: 21n * ether }],
        [
          { "parameters.signalMax": 1_400_000 },
          { "parameters.signalStep": 1_400_000, "parameters.signalDecay": 900_000 }
        ],
        [{ "market.signalIdle": seconds(0) }, { "parameters.signalEpoch": 900, "parameters.signalDecay": 900_000 }],
        [
          { "price.floor": gwei / 2n },
          { "price.ceiling": 2n * gwei, "parameters.bonusCap": 2_500n * gwei, "parameters.bond": ether }
        ],
        [
          { "market.ledRuns": false, "settling": undefined },
          { ...inOpenRace, "settling": { blocksPerUpdate: 40, maxBlocks: 120 } }
        ],
        [
          { "market": "none", "settling": undefined },
          { ...withoutFund, settling: { blocksPerUpdate: 8, maxBlocks: 16 } }
        ]
      ])("and %o gets the values that follow", (changes, consequences) => {
        const expected = Struct.omit(changed(changed(terms, changes), consequences), ["l1"])
        expect(resolve(changed(stated, changes))).toEqual(expected)
      })

      it("assumes Groth16 while the proving-key folder cannot be read", () => {
        expect(resolve(stated, undefined, { system: Result.fail("no folder") })).toEqual(terms)
      })

      it("refuses a price that the contracts cannot hold", () => {
        expect(resolve(changed(stated, { "price.floor": 2n ** 63n, "blockGas": 2 ** 40 }))).toMatch(
          /too large for the contracts/
        )
      })
    }
  )

  it.each([
    [sequencer, { blockGas: 500_000 }, undefined],
    [
      sequencer,
      { blockGas: 500_001 },
      /^: `price.floor` is missing, and at the usual 20 gwei, a full block would cost you 0.01 ETH\. State/
    ],
    [sequencer, { "blockGas": 9e6, "l1.chainId": 31_337 }, undefined],
    [sequencer, { blockGas: 9e6, l1: undefined }, undefined],
    [sequencer, { blockGas: 9e6, l1: {} }, undefined],
    [source, {}, /`price.floor` is missing, and no default suits the gas of an existing chain/],
    [source, { price: {} }, /`price.floor` is missing/],
    [source, { "l1.chainId": 31_337 }, undefined]
  ])("needs its own price only where the usual one would ruin it: %#", (stated, changes, fault) => {
    const result = resolve(changed(stated, { price: undefined, ...changes }))
    if (fault === undefined) expect(result.price.floor).toBe(20n * gwei)
    else expect(result).toMatch(fault)
  })

  it("with a sequencer needs its sizes", () => {
    expect(resolve({})).toBe(
      ["blockGas", "blockTime", "checkpointInterval"].map((name) => `${name}: this field is missing`).join("\n")
    )
    expect(resolve({ ...sequencer, settleWithin: hours(1) })).toMatch(/`settleWithin` needs a `source`/)
  })

  it("states no `signalIdle` beyond a day, and no longer proof of a leader", () => {
    const slow = changed(source, { "blockTime": hours(2), "market.leadTime": hours(24) })
    const { market } = resolve(slow, undefined, { speed: { fixedTime: 2 * 86_400_000 } })
    expect([market.signalIdle, market.leaderProofTime]).toEqual([undefined, seconds(86_400)])
  })

  describe("with a source", () => {
    const measured = { blockTime: 2_000.5, gas: [1e6, 3e6] }
    const shown = { blockTime: millis(2_000.5), gas: [1e6, 3e6] }

    it.each([
      [{ traffic: Result.succeed(measured) }, undefined, shown],
      [{ traffic: Result.succeed(measured), gasLimit: 3e7 }, undefined, { ...shown, gasLimit: 3e7 }],
      [{ traffic: Result.succeed({ blockTime: 500, gas: [0] }) }, undefined, { blockTime: millis(500), gas: [0] }],
      [{ traffic: Result.fail("no answer"), gasLimit: 3e7 }, undefined, undefined],
      [{ gasLimit: 3e7 }, traffic, { ...traffic, gasLimit: 3e7 }]
    ])("has the traffic that its node shows: %#", (facts, stated, expected) => {
      const { source: section } = resolve(changed(source, { "source.traffic": stated }), undefined, facts)
      expect(section).toStrictEqual(changed(sourceTerms.source, { traffic: expected }))
    })

    const unsized = { l1: { chainId: 1 }, source: { kind: "evm" }, price: { floor: gwei / 1_000n } }
    const busy = { traffic: Result.succeed({ blockTime: 2_000, gas: [15e6] }), speed: { maxBlockGas: 95e6 } }
    const sizesOf = ({ blockGas, blockTime, checkpointInterval, market, settleWithin, settling }) => [
      ...[settleWithin, market?.patience].map((time) => time && Duration.toMinutes(time)),
      blockGas,
      Duration.toSeconds(blockTime),
      checkpointInterval,
      settling.blocksPerUpdate,
      settling.maxBlocks
    ]

    it.each([
      [{}, undefined, [60, 14, 95e6, 12, 128, 128, 128]],
      [{ "market.ledRuns": false }, undefined, [60, undefined, 95e6, 12, 128, 128, 128]],
      [{ "market.ledRuns": false, "settleWithin": minutes(20) }, undefined, [20, undefined, 95e6, 12, 64, 64, 128]],
      [{ "market": "none" }, undefined, [60, undefined, 95e6, 12, 128, 128, 128]],
      [{ "market.patience": minutes(10) }, undefined, [60, 10, 95e6, 6, 128, 128, 128]],
      [{ "market.leadTime": minutes(20) }, undefined, [60, undefined, 95e6, 12, 64, 64, 128]],
      [{ "settling": { blocksPerUpdate: 64, maxBlocks: 128 } }, undefined, [60, undefined, 95e6, 12, 64, 64, 128]],
      [{ blockGas: 60e6 }, undefined, [60, 12, 60e6, 6, 128, 128, 128]],
      [{ blockTime: seconds(8) }, undefined, [60, 14, 95e6, 8, 128, 128, 128]],
      [{ checkpointInterval: 32 }, undefined, [60, 8, 95e6, 10, 32, 64, 128]],
      [{ settleWithin: hours(1) }, { market: { ledRuns: true } }, [60, undefined, 95e6, 10, 64, 64, 128]]
    ])("derives the sizes that %o leaves open", (changes, deployed, expected) => {
      expect(sizesOf(resolve(changed(unsized, changes), deployed, busy))).toEqual(expected)
    })

    it.each([
      [{}, minutes(8)],
      [{ checkpointInterval: 32 }, undefined],
      [{ "market.patience": minutes(14) }, undefined]
    ])(
      "with %o gets a short lead only beside a patience that it has chosen for long runs",
      (changes, leadTime) =>
        expect(resolve(changed(unsized, changes), undefined, busy).market.leadTime).toEqual(leadTime)
    )

    it.each([
      [
        {},
        { traffic: undefined },
        /needs the chain's traffic, and no join.json .* names no node\. State the traffic.*--traffic/
      ],
      [{}, { traffic: Result.fail("no answer") }, /and --source does not show it: no answer\./],
      [
        {},
        { traffic: Result.succeed({ blockTime: 2_000, gas: [0, 21_000] }) },
        /nearly empty, with 10,500 gas every 2 s/
      ],
      [{}, { system: Result.fail("no folder") }, /`settleWithin` needs the proof system: no folder$/],
      [{ settleWithin: seconds(10) }, {}, /no values settle twice this chain's traffic within/],
      [{ "market.ledRuns": false, "price.ceiling": 1n }, { traffic: undefined }, /^price: /]
    ])("says why it cannot derive sizes: %#", (changes, facts, fault) => {
      expect(resolve(changed(unsized, changes), undefined, { ...busy, ...facts })).toMatch(fault)
    })
  })

  describe.each([["a sequencer", sequencer], ["a source", source]])("with %s and stated runs", (_, stated) => {
    const runsOf = (blockSeconds, blocks, changes = {}, encodeTime?) => {
      const settling = { blocksPerUpdate: blocks, maxBlocks: blocks }
      const file = changed(stated, {
        blockTime: seconds(blockSeconds),
        checkpointInterval: blocks,
        settling,
        ...changes
      })
      const speed = encodeTime === undefined ? {} : { encodeTime }
      const terms = withExpectedRules(
        Result.getOrThrow(resolveRollup(file, undefined, { ...usualFacts, speed })),
        system
      )
      const { leadTime, updateInterval } = terms.parameters.market
      return { leadTime, patience: updateInterval, warnings: [...leadWarnings(terms, encodeTime)].length }
    }

    it.each([
      ["runs of 12 s", [6, 2], [undefined, 120, 0]],
      ["runs just under two minutes", [119, 1], [undefined, 180, 0]],
      ["runs of two minutes", [120, 1], [270, 180, 0]],
      ["runs that a slow final proof holds up", [120, 1, {}, 60_000], [undefined, 180, 0]],
      ["runs that bear a slow final proof with a shorter lead", [240, 1, {}, 60_000], [360, 240, 0]],
      ["runs whose usual lead would earn the age bonus", [60, 32], [1_260, 840, 0]],
      ["short runs with a stated patience", [6, 2, { "market.patience": seconds(30) }], [undefined, 30, 0]],
      ["short runs that are to be led", [6, 2, { "market.ledRuns": true }], [240, 120, 1]],
      ["short runs with a leader's pace", [6, 2, { "market.leaderProofTime": seconds(9) }], [240, 120, 1]],
      ["short runs with a stated lead", [6, 2, { "market.leadTime": seconds(130) }], [130, 120, 2]],
      [
        "short led runs with a stated patience",
        [6, 2, { market: { ledRuns: true, patience: seconds(30) } }],
        [45, 30, 2]
      ],
      ["short led runs with a slow final proof", [6, 2, { "market.ledRuns": true }, 60_000], [360, 240, 1]],
      ["long runs with a stated lead", [60, 32, { "market.leadTime": minutes(50) }], [3_000, 2_400, 1]],
      [
        "long runs beside a `settleWithin`",
        [60, 32, "source" in stated ? { settleWithin: hours(2) } : {}],
        [1_260, 840, 0]
      ]
    ])("%s", (_, args, [leadTime, patience, warnings]) => {
      expect(runsOf(...args)).toEqual({ leadTime, patience, warnings })
    })

    it("no default draws a warning about led runs", () => {
      for (const blockSeconds of [1, 12, 60, 300]) {
        for (const blocks of [1, 4, 16, 128]) {
          for (const encodeTime of [undefined, 30_000, 200_000]) {
            expect(runsOf(blockSeconds, blocks, {}, encodeTime).warnings, `${[blockSeconds, blocks, encodeTime]}`).toBe(
              0
            )
          }
        }
      }
    })
  })
})
