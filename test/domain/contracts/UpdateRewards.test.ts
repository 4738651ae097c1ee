import { assert, describe, it } from "@effect/vitest"
import { Result } from "effect"
import { BlockNumber, Wei } from "../../../src/domain/Amount.ts"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { defaultParameters, ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { ageBonus, splitPot } from "../../../src/domain/contracts/Rewards.ts"
import {
  earningsOf,
  raceTerms,
  turnTerms,
  updateCredits,
  type UpdateFacts
} from "../../../src/domain/contracts/UpdateRewards.ts"
import { prover } from "../builders.ts"

const self = prover(1)
const other = prover(2)
const parameters = defaultParameters
const { bonusRamp, shares, targetLag } = parameters
const fees = Wei.make(10n ** 15n + 7n)
const block = (number: number, by = self, proverFees = fees) => ({
  number: BlockNumber.make(number),
  prover: by,
  proverFees
})

const facts = (change: Partial<UpdateFacts> = {}): UpdateFacts => ({
  submitter: self,
  terms: raceTerms,
  blocks: [block(1), block(2, other), block(3)],
  mergers: [],
  settledAt: 1_000_000n,
  baseFee: 0n,
  checkpoints: [{ number: BlockNumber.make(3), registeredAt: 1_000_000n }],
  unallocated: 10n ** 18n,
  protocolReserve: 10n ** 18n,
  ...change
})
const credits = (change: Partial<UpdateFacts> = {}) => updateCredits(parameters, facts(change))
const kinds = (change: Partial<UpdateFacts> = {}) => credits(change).map(({ kind, block }) => `${block} ${kind}`)

describe("what an update brings", () => {
  it("RW-2, RW-3: the leaves block by block, then the submission of all", () => {
    const { leaf, submission } = splitPot(fees, shares, false)
    assert.deepStrictEqual(kinds(), ["1 leaf", "2 leaf", "3 leaf", "3 submission"])
    assert.strictEqual(earningsOf(credits(), self), 2n * leaf + 3n * submission)
    assert.strictEqual(earningsOf(credits(), other), leaf)
  })

  it("an update without new blocks brings nothing", () => {
    assert.deepStrictEqual(credits({ blocks: [], terms: { paid: true, bounty: 7n } }), [])
  })

  it("RW-13: a substitute's block brings nothing", () => {
    assert.deepStrictEqual(kinds({ assignment: { order: [self], among: 1 } }), ["1 leaf", "3 leaf", "3 submission"])
  })

  it("RW-6: a block is as old as the first checkpoint that continues it", () => {
    const old = 1_000_000n - BigInt(targetLag + bonusRamp / 4)
    const lines = credits({
      checkpoints: [
        { number: BlockNumber.make(2), registeredAt: old },
        { number: BlockNumber.make(3), registeredAt: 1_000_000n }
      ]
    })
    const bonus = ageBonus(parameters, BigInt(targetLag + bonusRamp / 4))
    const due = splitPot(fees, shares, false, Wei.make(bonus))
    assert.deepStrictEqual(
      lines.filter(({ kind }) => kind === "bonus").map(({ block, amount }) => [block as number, amount]),
      [[1, due.bonus], [2, due.bonus]]
    )
    const submission = 2n * due.submission + splitPot(fees, shares, false).submission
    assert.strictEqual(
      lines.find(({ kind }) => kind === "submission")!.amount as bigint,
      submission,
      "the submission is of the whole pots"
    )
  })

  it("RW-6: bonuses end with the reserve, as it was before the update", () => {
    const cap = parameters.bonusCap
    const checkpoints = [{ number: BlockNumber.make(3), registeredAt: 0n }]
    const lines = credits({ checkpoints, protocolReserve: cap + cap / 2n })
    const bonuses = lines.filter(({ kind }) => kind === "bonus")
    const whole = splitPot(fees, shares, false, cap).bonus
    const half = splitPot(fees, shares, false, Wei.make(cap / 2n)).bonus
    assert.deepStrictEqual(bonuses.map(({ block, amount }) => [block as number, amount]), [[1, whole], [2, half]])
  })

  it("RW-1: a vault that holds too little pays what is there", () => {
    const lines = credits({ unallocated: fees + fees / 2n })
    assert.deepStrictEqual(
      lines.filter(({ kind }) => kind === "leaf").map(({ block, amount }) => [block as number, amount]),
      [
        [1, splitPot(fees, shares, false).leaf],
        [2, splitPot(Wei.make(fees / 2n), shares, false).leaf]
      ]
    )
  })

  it("ST-6: in another's turn the submission feeds the reserve; in one's own the bounty comes on top, as far as the reserve goes", () => {
    assert.isFalse(credits({ terms: { paid: false, bounty: 0n } }).some(({ kind }) => kind === "submission"))
    const terms = { paid: true, bounty: parameters.fallbackBounty }
    const bounty = (protocolReserve: bigint) =>
      credits({ terms, protocolReserve }).find(({ kind }) => kind === "bounty")
    assert.deepStrictEqual(bounty(10n ** 18n), {
      block: BlockNumber.make(3),
      account: self,
      kind: "bounty",
      amount: parameters.fallbackBounty
    })
    // Nothing but what these pots leave over.
    assert.strictEqual(bounty(0n)!.amount as bigint, 3n * splitPot(fees, shares, false).reserve)
  })

  it("ST-6: terms by designation and holder", () => {
    const bounty = 7n
    const of = (designation: "open" | "preferred" | "exclusive", holder?: typeof self) =>
      turnTerms(new ProtocolParameters({ ...parameters, designation }), holder, self, bounty)
    assert.deepStrictEqual(of("open"), Result.succeed({ paid: true, bounty }))
    assert.deepStrictEqual(of("open", other), Result.succeed({ paid: true, bounty }))
    assert.deepStrictEqual(of("preferred"), Result.succeed({ paid: true, bounty: 0n }))
    assert.deepStrictEqual(of("exclusive"), Result.succeed({ paid: true, bounty: 0n }))
    assert.deepStrictEqual(of("preferred", self), Result.succeed({ paid: true, bounty }))
    assert.deepStrictEqual(of("preferred", other), Result.succeed({ paid: false, bounty: 0n }))
    assert.deepStrictEqual(of("exclusive", self), Result.succeed({ paid: true, bounty }))
    assert.deepStrictEqual(of("exclusive", other), Result.fail({ _tag: "AnotherProversTurn", holder: other }))
  })
})

describe("RW-11: what the settlement fund adds to an update", () => {
  const figures = { updateGas: 6_000, blockGas: 10, ancestryGas: 0, stepGas: 0, stepHeaders: 1 }
  const market = {
    ...noMarketRules,
    refundMaxBaseFee: 1n,
    updateBlocks: 6,
    updateInterval: 100,
    minPot: 1_000n,
    refunds: [figures, { ...figures, updateGas: 0, blockGas: 0, ancestryGas: 500, stepGas: 1 }]
  }
  const amountsOf = (wanted, change) =>
    updateCredits(
      { ...parameters, submissionGas: 0, market },
      facts({ baseFee: 1n, settlementFund: 10n ** 6n, ...change })
    )
      .flatMap(({ amount, kind }) => kind === wanted ? [amount] : [])

  it("is a small update's part of the fixed gas, and all of it once `updateInterval` has passed", () => {
    const refunds = [undefined, 999_901n, 999_900n].flatMap((updatedAt) => amountsOf("refund", { updatedAt }))
    assert.deepStrictEqual(refunds, [3_030n, 3_030n, 6_030n])
  })

  it("is the proof system's gas for the headers up to the first checkpoint at or after the last block", () => {
    const refundWith = (...numbers) =>
      amountsOf("refund", {
        system: 2,
        updatedAt: 0n,
        checkpoints: numbers.map((number) => ({ number, registeredAt: 1_000_000n }))
      })
    assert.deepStrictEqual([refundWith(2, 10, 20), refundWith(2, 3, 20), refundWith(2)], [[507n], [], []])
  })

  it("fills the pots from what the refund leaves, up to the limit", () => {
    const blocks = [1, 2, 3].map((number) => block(number, self, 0n))
    assert.deepStrictEqual(amountsOf("leaf", { blocks }), [750n, 750n, 750n])
    assert.deepStrictEqual(amountsOf("leaf", { blocks, topUpLimit: 1_400n }), [750n, 300n])
    assert.deepStrictEqual(amountsOf("leaf", { blocks, settlementFund: 3_030n + 1_200n }), [750n, 150n])
  })

  it("is nothing by default", () => {
    assert.deepStrictEqual(amountsOf("refund", { settlementFund: undefined }), [])
  })
})
