import { describe, expect, it } from "vitest"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { reward } from "../../../src/domain/contracts/Payout.ts"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { joinsLeaves, stretchesGas, stretchesOf } from "../../../src/domain/contracts/Stretches.ts"
import { raceTerms, updateCredits } from "../../../src/domain/contracts/UpdateRewards.ts"
import { emptyVault } from "../../../src/domain/contracts/Vault.ts"
import { prover } from "../builders.ts"

const leader = prover(1)
const second = prover(2)
const helper = prover(3)
const minPot = 1_000_000n
const market = {
  ...noMarketRules,
  refundMaxBaseFee: 1n,
  refundUpdateGas: 100_000,
  updateBlocks: 4,
  minPot,
  leadTime: 600
}
const parametersWith = (rules = {}) => ({ ...defaultParameters, submissionGas: 0, market: { ...market, ...rules } })
const joined = parametersWith()
const leaf = (prover, proverFees = minPot) => ({ prover, proverFees, proverGas: 7n })

describe("RW-14: stretches", () => {
  it("sum consecutive blocks of one prover, and what each lacks of `minPot`", () => {
    expect(stretchesOf(joined, [leaf(leader, 3n * minPot), leaf(leader, 1n), leaf(helper), leaf(leader)])).toEqual([
      { start: 0, blocks: 2, prover: leader, proverFees: 3n * minPot + 1n, proverGas: 14n, shortfall: minPot - 1n },
      { start: 2, blocks: 1, prover: helper, proverFees: minPot, proverGas: 7n, shortfall: 0n },
      { start: 3, blocks: 1, prover: leader, proverFees: minPot, proverGas: 7n, shortfall: 0n }
    ])
  })

  it.each([
    ["in an open race", { leadTime: 0 }],
    ["without a fund", { refundMaxBaseFee: 0n, minPot: 0n }],
    ["over the second vault", { vaultRevision: 2 }],
    ["over the third vault", { vaultRevision: 3 }]
  ])("are single blocks without a refund %s", (_, rules) => {
    expect(joinsLeaves(parametersWith(rules))).toBe(false)
    expect(stretchesOf(parametersWith(rules), [leaf(leader), leaf(leader)])).toHaveLength(2)
    expect(stretchesGas(parametersWith(rules), 2)).toBe(0n)
  })

  it("cost the fund nothing up to the first, and are listed for a redundancy turn by default", () => {
    expect([0, 1, 2].map((stretches) => stretchesGas(joined, stretches))).toEqual([0n, 0n, 1_500n + 10_577n])
  })

  it.each([[true, 1_500n + 2n * 10_577n], [false, 1_500n + 2n * 8_432n]])(
    "are refunded with the update (a redundancy turn opens: %s)",
    (opensRedundancy, gas) => {
      const credits = updateCredits(joined, {
        submitter: leader,
        terms: raceTerms,
        blocks: [leader, leader, helper, leader].map((account, i) => ({ number: i + 1, ...leaf(account) })),
        mergers: [],
        settledAt: 1n,
        baseFee: 1n,
        checkpoints: [],
        unallocated: 10n ** 18n,
        protocolReserve: 0n,
        settlementFund: 10n ** 18n,
        opensRedundancy
      })
      expect(credits.map(({ amount, block, kind }) => [block, kind, amount])).toEqual([
        [4, "refund", 100_000n + gas],
        [2, "leaf", 1_500_000n],
        [3, "leaf", 750_000n],
        [4, "leaf", 750_000n],
        [4, "submission", 400_000n]
      ])
    }
  )
})

// `StretchGasTest` shows on the compiled contracts that the refund for further stretches is below their gas.
describe("RW-14: a leader with two accounts", () => {
  /** What both accounts are credited and owed, and the redundancy shares that a third account of theirs could earn. */
  const earningsOf = (parameters, { vault, ...payment }, provers) => {
    const leaves = payment.fees.map((fees, i) => leaf(provers[i], fees))
    const { shares, state } = reward(vault, parameters, { ...payment, leaves }, 0n)
    const own = [leader, second]
    const sum = (amounts) => amounts.reduce((all, each) => all + each, 0n)
    return sum(own.map((account) => state.accounts.get(account)?.credit ?? 0n)) + sum(shares) +
      sum([...state.debts.of.values()].filter(({ prover }) => own.includes(prover)).map(({ amount }) => amount))
  }

  it("gains only rounding by alternating, padding or reordering them, whatever the vault lacks", () => {
    const random = seededRandom("stretches", "selfish")
    const amount = (most) => random.chance(1, 4) ? 0n : BigInt(random.integer(most))
    for (let round = 0; round < 100; round++) {
      const blocks = 2 + random.integer(5)
      const each = (draw) => Array.from({ length: blocks }, draw)
      const isHelped = each(() => random.chance(1, 5))
      const update = {
        vault: {
          ...emptyVault,
          unallocated: amount(2e7),
          protocolReserve: amount(4e6),
          settlementFund: amount(8e6),
          rolled: amount(1e6),
          allowance: { number: 0, fees: 0n, left: amount(8e6) }
        },
        fees: each(() => amount(3e6)),
        bonuses: each(() => amount(1e6)),
        firstNumber: 1,
        mergers: random.chance(1, 2) ? [leader] : [],
        submitter: random.chance(3, 4) ? leader : undefined,
        bounty: 0n,
        baseFee: 0n
      }
      // Every way to put the two accounts on the leader's blocks, against the pay of single blocks.
      const proversOf = (pattern) => isHelped.map((helped, i) => helped ? helper : pattern >> i & 1 ? second : leader)
      const single = earningsOf(parametersWith({ leadTime: 0 }), update, proversOf(0))
      for (let pattern = 0; pattern < 2 ** blocks; pattern++) {
        const gain = earningsOf(joined, update, proversOf(pattern)) - single
        expect(Math.abs(Number(gain)), `round ${round}, pattern ${pattern}`).toBeLessThanOrEqual(4 * blocks)
      }
    }
  })
})
