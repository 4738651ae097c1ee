import { describe, expect, it } from "vitest"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { raceTerms, updateCredits } from "../../../src/domain/contracts/UpdateRewards.ts"
import { prover } from "../builders.ts"

const one = prover(1)
const other = prover(2)
const market = { ...noMarketRules, refundMaxBaseFee: 1n, refundUpdateGas: 100_000, updateBlocks: 4, leadTime: 600 }

const blocksWith = (proverFees) => [1, 2, 3, 4].map((number) => ({ number, prover: one, proverFees }))

/** Four blocks whose merge shares do not divide by three. Gas costs one wei. */
const creditsOf = (mergers, facts = {}, rules = {}, shares = {}) => {
  const parameters = {
    ...defaultParameters,
    market: { ...market, ...rules },
    shares: { ...defaultParameters.shares, ...shares }
  }
  const credits = updateCredits(
    { ...parameters, submissionGas: 0 },
    {
      submitter: one,
      terms: raceTerms,
      blocks: blocksWith(10n ** 10n + 7n),
      mergers,
      settledAt: 1n,
      baseFee: 1n,
      checkpoints: [],
      unallocated: 10n ** 18n,
      protocolReserve: 0n,
      settlementFund: 10n ** 18n,
      ...facts
    }
  )
  const amountsOf = (wanted) => credits.flatMap(({ amount, kind }) => kind === wanted ? [amount] : [])
  return { merges: amountsOf("merge"), refund: amountsOf("refund").reduce((sum, each) => sum + each) }
}

describe("RW-3: a sole merger", () => {
  it("gets one credit, with the remainder", () => {
    expect(creditsOf([one, one, one])).toEqual({ merges: [6_000_000_004n], refund: 100_000n })
  })

  it("gets a credit for each merge in an open race", () => {
    expect(creditsOf([one, one, one], {}, { leadTime: 0 }).merges).toHaveLength(3)
  })

  it("gets a credit for each merge before the seventh revision", () => {
    expect(creditsOf([one, one, one], { revision: 6 })).toEqual({
      merges: Array(3).fill(2_000_000_001n),
      refund: 100_000n
    })
  })
})

describe("RW-11: the fund refunds", () => {
  const shared = [one, other, one]

  it("each further merge credit, up to one for each block", () => {
    expect(creditsOf(shared).refund).toBe(100_000n + 2n * 2_900n)
    expect(creditsOf([...shared, ...shared]).refund).toBe(100_000n + 3n * 2_900n)
  })

  it("the credits of blocks whose pots it has filled", () => {
    expect(creditsOf(shared, { blocks: blocksWith(0n) }, { minPot: 10n ** 9n }).refund).toBe(100_000n + 2n * 2_900n)
  })

  it("whole blocks that are worth no more than the credits, with a vault of the second revision", () => {
    expect(creditsOf(shared, {}, { refundUpdateGas: 8_000, vaultRevision: 2 }).refund).toBe(8_000n + 2n * 2_000n)
  })

  it.each([
    ["before the seventh revision", { revision: 6 }, {}, {}],
    ["in an open race", {}, { leadTime: 0 }, {}],
    ["if the blocks have no fees", { blocks: blocksWith(0n) }, {}, {}],
    ["if no top-up is allowed", { blocks: blocksWith(0n), topUpLimit: 0n }, { minPot: 10n ** 9n }, {}],
    ["if the vault lacks the fees", { unallocated: 0n }, {}, {}],
    ["without a merge share", {}, {}, { leaf: 7_500, merge: 0 }]
  ])("no credit %s", (_, facts, rules, shares) => {
    expect(creditsOf(shared, facts, rules, shares).refund).toBe(100_000n)
  })
})
