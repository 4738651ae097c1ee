/** The section `market` of rollup.json, without a chain. */
import { Duration } from "effect"
import { readFileSync } from "node:fs"
import { beforeEach, describe, expect, it } from "vitest"
import { builtInSystems } from "../../src/domain/BuiltInSystems.ts"
import { provePossession, validatorKeyPairFrom } from "../../src/domain/QuorumCertificate.ts"
import { forkGas } from "../../src/domain/fees/ForkGas.ts"
import { statedGas } from "../../src/domain/fees/ReceiptGas.ts"
import { refundFor, withMargin } from "../../src/domain/fees/RefundSizing.ts"
import { readTerms } from "../../src/laboratory/market/Study.ts"
import { sharingWarnings } from "../../src/rollup/deploy/MarketSummary.ts"
import { marketWarnings } from "../../src/rollup/deploy/MarketWarnings.ts"
import { applyMarket, refuseChangedMarket } from "../../src/rollup/config/MarketChecks.ts"
import { patienceOf, withExpectedRules } from "../../src/rollup/config/MarketTerms.ts"
import { changedGas, keptRules } from "../../src/rollup/deploy/RollupRefunds.ts"
import { readRollupFile } from "../../src/rollup/config/readRollupFile.ts"
import { advanceOf, rollupConfigOf } from "../../src/rollup/config/RollupTerms.ts"
import { refusal, run, useFolder } from "../support/files.ts"

const { write } = useFolder()
const gwei = 10n ** 9n
const { groth16, ultrahonk } = builtInSystems
const own = { id: "zkvm", maxBlocks: 18 }

const pair = validatorKeyPairFrom("only for tests")
beforeEach(() => void write("validator.json", { publicKey: pair.publicKey, possession: provePossession(pair) }))

const market = { highestBaseFee: "100 gwei", ledRuns: false }
const fileWith = (changes) =>
  write("rollup.json", {
    l1: { url: "http://127.0.0.1:8545", chainId: 31_337, keyFile: "deployer.key" },
    genesis: { stateRoot: `0x${"0c".repeat(32)}` },
    validators: ["validator.json"],
    proofSystems: [{ keys: "keys" }],
    blockGas: 22_000,
    blockTime: "12 seconds",
    checkpointInterval: 4,
    market,
    ...changes
  })
const stated = (changes) => run(readRollupFile(fileWith(changes)))
const termsOf = async (changes, system = ultrahonk) => run(applyMarket("rollup.json", await stated(changes), system))

describe("what follows from the highest base fee", () => {
  // Deployed contracts are compared with these values.
  it.each([
    [ultrahonk, "100 gwei", [64, 128], [18_147, 997_000, 1_080], 438_721_600n * gwei],
    [groth16, "10 gwei", [64, 64], [65_635, 370_000, 1_080], 98_452_800n * gwei],
    [groth16, "0.1 gwei", [4, 64], [76_475, 370_000, 600], 575_180n * gwei]
  ])("%j up to %s", async (system, highestBaseFee, sizes, figures, advance) => {
    const terms = await termsOf({ market: { ...market, highestBaseFee } }, system)
    const { market: rules, signalDecay, signalEpoch, submissionGas } = terms.parameters
    expect([terms.settling.blocksPerUpdate, terms.settling.maxBlocks]).toEqual(sizes)
    expect([rules.refundBlockGas, rules.refundUpdateGas, rules.signalIdle]).toEqual(figures)
    expect(rules.updateInterval).toBe(sizes[0] === 64 ? 960 : 120)
    expect(rules).toMatchObject({
      updateBlocks: sizes[0],
      minPot: 55_000n * gwei,
      rollover: true,
      assignedBlocks: false
    })
    expect([submissionGas, signalEpoch, signalDecay, advanceOf(terms)]).toEqual([0, 600, 990_000, advance])
  })

  it("a rollup without a fund has the design's parameters", async () => {
    const terms = await termsOf({ market: " None" }, own)
    expect(terms.parameters).not.toHaveProperty("market")
    expect([terms.settling, terms.parameters.submissionGas, advanceOf(terms)])
      .toEqual([{ blocksPerUpdate: 8, maxBlocks: 16 }, 60_000, 0n])
  })

  it("stated values go before derived ones", async () => {
    const terms = await termsOf({
      market: { ...market, advance: "3 ETH", minPot: "0 wei", rollover: false, signalIdle: "5 minutes" },
      settling: { blocksPerUpdate: 12, maxBlocks: 24 },
      "parameters.signalEpoch": "20 minutes"
    })
    expect(terms.parameters.market).toMatchObject({ updateBlocks: 12, minPot: 0n, rollover: false, signalIdle: 300 })
    expect([terms.parameters.signalEpoch, advanceOf(terms)]).toEqual([1_200, 3n * 10n ** 18n])
  })

  it.each([
    [{}, undefined, 1_080],
    [{ ledRuns: false, leadTime: "1 hour" }, undefined, 1_080],
    [{ ledRuns: true }, 1_440, 2_460],
    [{ ledRuns: true, leadTime: "20 minutes" }, 1_200, 2_220]
  ])("ST-12: %j gives a lead time of %s seconds", async (fields, leadTime, signalIdle) => {
    const rules = (await termsOf({ market: { ...market, ...fields } })).parameters.market
    expect([rules.leadTime, rules.signalIdle]).toEqual([leadTime, signalIdle])
  })

  it("a stated patience sets the waits of long runs, and an upgrade of the lead leaves the vault's rules alone", async () => {
    const long = { checkpointInterval: 256, settling: { blocksPerUpdate: 256, maxBlocks: 256 } }
    const waitsWith = async (fields) => {
      const terms = await termsOf(
        { ...long, market: { ...market, ledRuns: true, ...fields } },
        { ...ultrahonk, maxBlocks: 256 }
      )
      return [terms.parameters.market.updateInterval, terms.parameters.market.leadTime, patienceOf(terms) / 1_000]
    }
    expect(await waitsWith({ patience: "14 minutes" })).toEqual([840, 1_260, 840])
    expect(await waitsWith({ patience: "14 minutes", leadTime: "25 minutes" })).toEqual([840, 1_500, 840])
    expect(await waitsWith({ leadTime: "21 minutes" }), "a file of an earlier release").toEqual([3_840, 1_260, 3_840])
  })

  it("refuses a patience that the deployed vault does not have", async () => {
    const deployed = (await termsOf({})).parameters.market
    const { market: section } = await stated({ market: { ...market, patience: "14 minutes" } })
    expect(await refusal(refuseChangedMarket("rollup.json", section, deployed))).toMatch(
      /market.patience in seconds is 840, and was 960/
    )
  })

  it("OC-7: a sequencer's provers get only a stated `leaderProofTime`, because its proving time is unknown", async () => {
    const configOf = async (fields) =>
      rollupConfigOf(await termsOf({ market: { ...market, ledRuns: true, ...fields } }), "ultrahonk")
    expect(await configOf({})).not.toHaveProperty("leaderProofTime")
    expect(Duration.toSeconds((await configOf({ leaderProofTime: "2 minutes" })).leaderProofTime)).toBe(120)
  })

  it("a rollup's own proof system has its gas and its limit in the rules and in quotes", async () => {
    const terms = await termsOf({ market: { ...market, gas: { update: 480_000, block: 8_000 } } }, own)
    expect(terms.settling).toEqual({ blocksPerUpdate: 16, maxBlocks: 16 })
    expect(terms.parameters.market).toMatchObject({ refundUpdateGas: 480_000, refundBlockGas: 12_750 })
    expect(rollupConfigOf(terms, own.id).settlementGas).toMatchObject({ update: 480_000n, block: 8_000n })
  })

  it.each([
    [{ ledRuns: true }, {}, /^$/],
    [{ assignedBlocks: true }, {}, /should use `market.ledRuns`/],
    [{ ledRuns: true }, { settling: { blocksPerUpdate: 4, maxBlocks: 16 } }, /takes only 0.8 min/],
    [{ ledRuns: true }, { checkpointInterval: 320 }, /a multiple of `checkpointInterval`/],
    [{ ledRuns: true, leadTime: "5 minutes" }, {}, /above 16 min/],
    [{ ledRuns: true, patience: "10 minutes" }, {}, /settle it in parts.*`checkpointInterval` to 64/],
    [{ ledRuns: true, leadTime: "40 minutes" }, {}, /age bonus/],
    [{ ledRuns: true, signalIdle: "20 minutes" }, {}, /price votes count.*no upgrade changes/],
    [
      { ledRuns: true, leadTime: "24 minutes", signalIdle: "1460 seconds" },
      {},
      /^a deputy has only 15 s.*below `signalIdle`/
    ],
    [{ ledRuns: true, leadTime: "3 minutes" }, {}, /a deputy has only 22 s.*to 4 min/]
  ])("%j with %j gets the warning %s", async (section, fields, warning) => {
    expect(sharingWarnings(await termsOf({ ...fields, market: { ...market, ...section } })).join()).toMatch(warning)
  })

  it("warns if `leaderProofTime` leaves the final proof no time, and both cures end the warning", async () => {
    const warningsOf = async (section) =>
      sharingWarnings(await termsOf({ market: { ...market, ledRuns: true, ...section } }), 60_000)
    expect(await warningsOf({ leaderProofTime: "25 minutes" })).toEqual([
      expect.stringContaining(`lower it to "1380 seconds" or less, or raise \`market.leadTime\``)
    ])
    expect(await warningsOf({ leaderProofTime: "1380 seconds" })).toEqual([])
    expect(await warningsOf({ leaderProofTime: "25 minutes", leadTime: "26 minutes" })).toEqual([])
  })

  it.each([
    [{ patience: "22 minutes" }, 0, "14 minutes"],
    [{ patience: "14 minutes", signalIdle: "20 minutes" }, 0, "12 minutes"],
    [{ patience: "14 minutes", signalIdle: "1280 seconds" }, 0, "13 minutes"],
    [{ patience: "14 minutes", leaderProofTime: "22 minutes" }, 0, "15 minutes"],
    [{ patience: "2 minutes" }, 0, "3 minutes"],
    [{ patience: "4 minutes" }, 120_000, "6 minutes"],
    [{ patience: "19 minutes" }, 150_000, "17 minutes"]
  ])(
    "%j with a final proof of %i ms is told to change its patience, and %s cure it",
    async (section, encodeTime, patience) => {
      const warningsOf = async (change) => {
        const terms = await termsOf({
          checkpointInterval: 64,
          market: { ...market, ledRuns: true, ...section, ...change }
        })
        return sharingWarnings(terms, encodeTime)
      }
      const warnings = await warningsOf({})
      expect(warnings).not.toEqual([])
      for (const warning of warnings) expect(warning).toContain("the lead time (1.5 times `market.patience`")
      expect(await warningsOf({ patience })).toEqual([])
      expect(await warningsOf({ leadTime: `${1.5 * parseInt(section.patience)} minutes` })).not.toContainEqual(
        expect.stringContaining("patience")
      )
    }
  )

  it("warns if the final proof lets absent leaders' delays add up, or takes a quarter of the lead", async () => {
    const terms = await termsOf({ market: { ...market, ledRuns: true } })
    expect([359_000, 420_000].map((time) => sharingWarnings(terms, time).join())).toEqual([
      expect.stringMatching(
        /^a run of 64 blocks takes only 12.8 min, so leaders can fall behind[^,]*, or lower `market.leadTime`$/
      ),
      expect.stringContaining("above 28 min")
    ])
    expect(sharingWarnings(terms, 180_000)).toEqual([])
  })

  it.each([
    [{}, /^$/],
    [{ ledRuns: true }, /^$/],
    [{ highestBaseFee: "1.000 gwei" }, /^`market.highestBaseFee` is 1 gwei/],
    [{ minPot: "0.5 ETH" }, /^`market.minPot` is 0.5 ETH/],
    [{ signalIdle: "10 seconds" }, /^`market.signalIdle`.* 16m /],
    [{ advance: "0 ETH" }, /^`market.advance` is 0 ETH/]
  ])("%j gets the warning %s with real money", async (section, warning) => {
    expect(
      [...marketWarnings(await termsOf({ checkpointInterval: 64, market: { ...market, ...section } }), gwei)].join()
    ).toMatch(warning)
  })

  it.each([{}, { gas: { update: 480_000, block: 8_000 } }])(
    "RW-11: with %j, only led runs refund a booking, and only with their blocks",
    async (gas) => {
      const rulesWith = async (section) => {
        return withExpectedRules(await stated({ market: { ...market, ...gas, ...section } }), ultrahonk).parameters
          .market
      }
      const race = await rulesWith({})
      const led = await rulesWith({ ledRuns: true })
      // Unless its gas is stated, an open race also pays a second prover, and a pot and a merge credit for each block.
      const { booking, mergeCredit, stretch } = forkGas.Amsterdam
      const [once, each] = gas.gas ? [0, 0] : [Number(stretch.once), Number(mergeCredit + stretch.savedBlock)]
      expect(led.refunds[0].updateGas).toBe(race.refunds[0].updateGas - once)
      const added = (Number(booking) / led.updateBlocks - each) * 9 / 8 - once / led.updateBlocks / 8
      expect(led.refunds[0].blockGas - race.refunds[0].blockGas).toBeCloseTo(added, -1)
      expect([led.refundUpdateGas, led.refundBlockGas]).toEqual([race.refundUpdateGas, race.refundBlockGas])
      expect(await rulesWith({ ledRuns: false, leadTime: "20 minutes" })).toEqual(race)
    }
  )

  it("on a testnet, the highest base fee need only exceed the present one", async () => {
    const terms = await termsOf({ checkpointInterval: 64, market: { ...market, highestBaseFee: "20 gwei" } })
    expect([...marketWarnings(terms, gwei)].join()).toContain("March 2024")
    expect([...marketWarnings(terms, gwei, true)]).toEqual([])
    expect([...marketWarnings(terms, 25n * gwei, true)].join()).toContain("is 25 gwei now")
  })

  it("warns of many checkpoints within one update", async () => {
    expect([...marketWarnings(await termsOf({ market }), 1n)].join()).toMatch(/raise `checkpointInterval` to 64$/)
  })

  it("a later proof system that cannot fill an update keeps the vault's rules", async () => {
    const first = await termsOf({})
    const file = await termsOf({}, { ...groth16, maxBlocks: 16 })
    const kept = keptRules({ file, systems: [{ maxBlocks: 16 }] }, first.parameters.market)
    expect({ ...file.parameters.market, ...kept }).toEqual(first.parameters.market)
  })
})

describe("a section that cannot be used", () => {
  it.each([
    [{ market: true }, /market: Expected/],
    [{ market: { highestBaseFee: 100 } }, /market\.highestBaseFee: .*the unit is missing \(line \d+\)/],
    [
      { market: { highestBaseFee: "100 ETH" } },
      /market\.highestBaseFee: Expected a base fee from 0\.001 to 10,000 gwei/
    ],
    [{ market: { highestBaseFee: "0 gwei" } }, /market\.highestBaseFee: Expected a base fee/],
    [{ market: { ...market, advanse: "1 ETH" } }, /did you mean `advance`/],
    [{ market: { ...market, advance: "-1 ETH" } }, /market\.advance: Expected/],
    [{ market: { ...market, gas: { update: 0, block: 1.5 } } }, /market\.gas\.update: .*\n.*market\.gas\.block: /],
    [{ market: { ...market, signalIdle: "2 days" } }, /market\.signalIdle: Expected at most a day/],
    [{ market: { ...market, ledRuns: true, assignedBlocks: true } }, /market: Expected either `ledRuns` or/],
    [{ market: { ...market, ledRuns: true, leadTime: "0 seconds" } }, /market\.leadTime: Expected at least a second/],
    [{ parameters: { submissionGas: 60_000 } }, /pay it twice: remove `parameters\.submissionGas`/],
    [{ "parameters.submissionGas": 1 }, /pay it twice/]
  ])("%j", async (changes, message) => expect(await refusal(readRollupFile(fileWith(changes)))).toMatch(message))

  it.each([{ parameters: { bond: "1 ETH", submissionGas: 1 } }, { "parameters.submissionGas": 1 }])(
    "%j is refused with its line",
    async (changes) => {
      const file = fileWith(changes)
      const line = readFileSync(file, "utf8").split("\n").findIndex((text) => text.includes("submissionGas")) + 1
      for (const read of [readRollupFile, readTerms]) expect(await refusal(read(file))).toContain(`(line ${line})`)
    }
  )

  it("a submissionGas of 0 pays nothing twice", async () => {
    expect((await stated({ parameters: { submissionGas: 0 } })).parameters.submissionGas).toBe(0)
  })

  it("a proof system without measured gas", async () => {
    expect(await refusal(applyMarket("rollup.json", await stated({}), own))).toMatch(/market\.gas is missing.*zkvm/)
  })

  it("a derived value that the contracts cannot hold", async () => {
    expect(await refusal(readRollupFile(fileWith({ price: { floor: "1 ETH" }, blockGas: 10 ** 9 })))).toMatch(
      /too large for the contracts/
    )
  })

  it("a change after the deployment, except of the advance", async () => {
    const { market: section, parameters: { market: rules } } = await termsOf({})
    const changed = { ...section, highestBaseFee: 200n * gwei, signalIdle: Duration.minutes(1) }
    expect(await refusal(refuseChangedMarket("r", changed, rules)))
      .toMatch(/highestBaseFee is 200 gwei, and was 100 gwei.*signalIdle in seconds is 60/)
    expect(await refusal(refuseChangedMarket("r", undefined, rules))).toMatch(/deployed with a settlement fund/)
    await run(refuseChangedMarket("r", { ...section, advance: 1n }, rules))
  })

  it("a block's gas that differs from the deployed one, even by 1", async () => {
    for (let block = 8_000; block < 8_010; block++) {
      const terms = await termsOf({ market: { ...market, gas: { update: 480_000 + 7 * block, block } } }, own)
      const { market: section, parameters: { market: rules } } = terms
      const changeTo = (block) => {
        return changedGas({ file: { ...terms, market: { gas: { ...section.gas, block } } }, systems: [own] }, rules)
      }
      expect(changeTo(block)).toBeUndefined()
      expect(changeTo(block + 1)).toBe(`market.gas.block is ${block + 1}, and was ${block} at the deployment`)
    }
  })

  it("but not the stated gas of led runs, whether they are booked or still rotate", async () => {
    const gas = { update: 480_000, block: 8_000 }
    const file = await stated({ market: { ...market, gas, ledRuns: true } })
    const booked = withExpectedRules(file, own)
    const race = withExpectedRules(await stated({ market: { ...market, gas } }), own).parameters.market
    const rotating = { ...booked.parameters.market, rotates: true, refunds: race.refunds }
    const underOsaka = withExpectedRules(file, own, "Osaka").parameters.market
    // Version 0.11.0 refunded the booking with the fixed part.
    const { block, update } = { block: 8_000n, update: 630_000n }
    const refund = { ...race.refunds[0], blockGas: Number(withMargin({ block, update }, race.updateBlocks)) }
    const pace = { ...own, checkpointInterval: file.checkpointInterval, updateBlocks: race.updateBlocks }
    const ofVersion12 = refundFor({ ...statedGas(gas), update, booking: 150_000n }, pace)
    for (const [rules, was] of [
      [booked.parameters.market, "480000, with any gas for bookings"],
      [underOsaka, "480000, with any gas for bookings"],
      [{ ...underOsaka, refunds: [{ ...refund, updateGas: 630_000 }] }, "630000, with any gas for bookings"],
      [{ ...underOsaka, refunds: [ofVersion12] }, "480000, with any gas for bookings"],
      [rotating, 480_000]
    ]) {
      expect(changedGas({ file: booked, systems: [own] }, rules)).toBeUndefined()
      const raised = { ...booked, market: { gas: { ...gas, update: 500_000 } } }
      expect(changedGas({ file: raised, systems: [own] }, rules)).toContain(`is 500000, and was ${was}`)
    }
  })
})
