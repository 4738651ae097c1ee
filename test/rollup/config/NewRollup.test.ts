/** The defaults and sizes that the resolver gives a rollup before its deployment. */
import { Duration, Result, Struct } from "effect"
import { describe, expect, it } from "vitest"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { RewardShares } from "../../../src/domain/contracts/Rewards.ts"
import { withExpectedRules } from "../../../src/rollup/config/MarketTerms.ts"
import { planNewRollup } from "../../../src/rollup/config/NewRollupPlan.ts"
import { resolveRollup } from "../../../src/rollup/config/Resolve.ts"
import { leadWarnings } from "../../../src/rollup/deploy/MarketSummary.ts"
import { resolve, system, usualFacts } from "./resolving.ts"
import { changed, ether, gwei } from "./values.ts"

const { hours, millis, minutes, seconds } = Duration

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

      it("plans without L1's gas, and with a workload only for a source", () => {
        const { terms: _terms, workload, ...plan } = Result.getOrThrow(planNewRollup(stated, usualFacts))
        const hasSource = stated === source
        expect(plan).toEqual({ account: {}, hasSource, gasPrice: { baseFee: 0n, priorityFee: 0n }, mindsGas: false })
        expect(workload?.traffic).toEqual(hasSource ? { blockTime: 3_000, gas: [5_000] } : undefined)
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

  it.each([[1_438, hours(24)], [1_439, undefined]])(
    "with a patience of %d minutes states a `signalIdle` of two minutes more, up to a day",
    (patience, signalIdle) => {
      const market = { ledRuns: true, patience: minutes(patience), leadTime: minutes(10) }
      expect(resolve({ ...sequencer, market }).market.signalIdle).toEqual(signalIdle)
    }
  )

  describe("with a source", () => {
    it("that states all sizes needs neither traffic nor a proving-key folder for its `settleWithin`", () => {
      const stated = { ...sequencer, source: { kind: "evm" }, settleWithin: hours(2) }
      expect(resolve(stated, undefined, { system: Result.fail("no folder") })).toEqual(
        changed(sourceTerms, {
          "settleWithin": hours(2),
          "source.traffic": undefined,
          "market.leaderProofTime": undefined
        })
      )
    })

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
      // A batch of one block needs room only for twice its 15 million gas, and a margin.
      [{ blockTime: seconds(2) }, undefined, [60, 4, 34e6, 2, 128, 128, 128]],
      // No fixed lead leaves room for an absent leader, so the patience follows the run.
      [{ settleWithin: minutes(12) }, undefined, [12, undefined, 95e6, 12, 32, 32, 128]],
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
      [
        { settleWithin: seconds(10) },
        {},
        /no values settle .* "29 minutes" or more.* 6 min is met only while no leader is absent$/
      ],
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
      ["long runs of a size that the file leaves open", [60, 32, { settling: undefined }], [1_260, 840, 0]],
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
