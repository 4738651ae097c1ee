import { assert, describe, it } from "@effect/vitest"
import { BlockNumber, Wei } from "../../../src/domain/Amount.ts"
import type { Address } from "../../../src/domain/Hash.ts"
import { evenShares, type ProofCosts } from "../../../src/domain/contracts/MergingPay.ts"
import { defaultParameters, ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { raceTerms, updateCredits } from "../../../src/domain/contracts/UpdateRewards.ts"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import { prover } from "../builders.ts"

const ether = 10n ** 18n
/** CPU seconds with 64 and with 2 transfers a block, as `bench -- transfer-cost` measured them. */
const large: ProofCosts = { block: 26, merge: 51, blocksPerMerge: 1, settlement: 29 }
const small: ProofCosts = { block: 1, merge: 36, blocksPerMerge: 8, settlement: 28 }
const blocks = 16

/**
 * Three provers with the same time: one proves blocks, one merges, and one does whatever is next, as lignum's planner
 * does.
 */
const provesBlocks = prover(1)
const merges = prover(2)
const doesBoth = prover(3)

/**
 * Shares the work of many updates out, and returns what each prover earned in a second of work, in thousandths of an
 * ether.
 */
const earningsBy = (shares: ProtocolParameters["shares"], costs: ProofCosts): ReadonlyMap<Address, number> => {
  const parameters = new ProtocolParameters({ ...defaultParameters, shares })
  const random = seededRandom("merging pay")
  const worked = new Map<Address, number>()
  const earned = new Map<Address, bigint>()
  const work = (account: Address, seconds: number) => {
    worked.set(account, (worked.get(account) ?? 0) + seconds)
    return account
  }
  for (let update = 0; update < 200; update++) {
    const leaves = Array.from({ length: blocks }, (_, i) => ({
      number: BlockNumber.make(update * blocks + i + 1),
      prover: work(random.chance(1, 2) ? provesBlocks : doesBoth, costs.block),
      proverFees: Wei.make(ether / 100n)
    }))
    const mergers: Array<Address> = []
    while (mergers.length < blocks - 1) {
      const merger = work(random.chance(1, 2) ? merges : doesBoth, costs.merge)
      for (let merged = 0; merged < costs.blocksPerMerge && mergers.length < blocks - 1; merged++) mergers.push(merger)
    }
    const submitter = work([provesBlocks, merges, doesBoth][random.integer(3)]!, costs.settlement)
    for (const { account, amount } of updateCredits(parameters, {
      submitter,
      terms: raceTerms,
      blocks: leaves,
      mergers,
      settledAt: 0n,
      baseFee: 0n,
      checkpoints: [],
      unallocated: 1_000n * ether,
      protocolReserve: 0n
    })) earned.set(account, (earned.get(account) ?? 0n) + amount)
  }
  return new Map(
    [...worked].map(([account, seconds]) => [account, Number(earned.get(account)! / 10n ** 9n) / seconds / 1_000])
  )
}

const spread = (earnings: ReadonlyMap<Address, number>) =>
  Math.max(...earnings.values()) / Math.min(...earnings.values())

describe("RW-2: shares for merged proofs", () => {
  it("pay equal provers alike, whether they prove blocks, merge or do both", () => {
    for (const costs of [large, small]) {
      assert.isAtMost(spread(earningsBy(evenShares(defaultParameters.shares, costs, blocks), costs)), 1.05)
      assert.isAtLeast(
        spread(earningsBy(defaultParameters.shares, costs)),
        3,
        "the default shares are for proofs that need no merges"
      )
    }
  })

  it("leave redundancy and reserve as they are, and sum to the whole pot", () => {
    const { leaf, merge, redundancy, reserve, submission } = evenShares(defaultParameters.shares, large, blocks)
    assert.deepStrictEqual(
      [redundancy, reserve],
      [defaultParameters.shares.redundancy, defaultParameters.shares.reserve]
    )
    assert.strictEqual(leaf + merge + submission, 8_500)
    assert.isAbove(merge, leaf)
  })
})
