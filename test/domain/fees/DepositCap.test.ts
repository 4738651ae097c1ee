import { describe, expect, it } from "vitest"
import { creditsRefund, noMarketRules, refundGas } from "../../../src/domain/contracts/MarketRules.ts"
import { stretchesGas } from "../../../src/domain/contracts/Stretches.ts"
import { allowedFor, startAllowance, withProgress, withSigned } from "../../../src/domain/Allowance.ts"
import { depositDue, depositGrant, limitDeposit } from "../../../src/domain/fees/FundDeposit.ts"

/** At the highest base fee, a block costs 1,000,000 wei, and a batch 20,000,000. */
const rules = { ...noMarketRules, refundMaxBaseFee: 10n, refundBlockGas: 100_000, updateBlocks: 20 }
const advance = 40_000_000n
const grant = depositGrant(rules, advance)
const first = startAllowance(0n, grant.once)

/** Posts a checkpoint of every fourth block. Returns the deposits. */
const post = (checkpoints, factsAt) => {
  let allowance = first
  let paid = 0n
  return Array.from({ length: checkpoints }, (_, nonce) => {
    const block = 4 * (nonce + 1)
    allowance = withProgress(allowance, BigInt(block), grant)
    const due = depositDue(rules, { advance, baseFee: 10n, ...factsAt(block, paid) })
    const deposit = limitDeposit(due, allowedFor(allowance, nonce), 10n ** 30n, 0n)
    allowance = withSigned(allowance, nonce, deposit.amount)
    paid += deposit.amount
    return { ...deposit, paid }
  })
}

describe("RW-11: the cap on deposits", () => {
  it("never limits an honest chain at the highest base fee, even with an empty fund and no update", () => {
    const deposits = post(3_000, (block, paid) => ({ fund: paid, waitingBlocks: block }))
    expect(deposits.filter(({ limitedBy }) => limitedBy !== undefined)).toEqual([])
  })

  it("lets a liar take twice the highest cost of the blocks, beside the advance and two batches", () => {
    const deposits = post(100, () => ({ fund: 0n, waitingBlocks: 1e9, baseFee: 10n ** 15n }))
    expect(deposits.at(-1)).toMatchObject({ limitedBy: "cap", paid: 80_000_000n + 400n * 2_000_000n })
  })

  it("does not save up the allowance of months", () => {
    expect(allowedFor(withProgress(first, 1_000_000n, grant), 0)).toBe(80_000_000n + 2_048n * 2_000_000n)
  })

  it("allows nothing for the blocks that replace reverted ones", () => {
    const before = withProgress(first, 40n, grant)
    expect(withProgress(withProgress(before, 4n, grant), 40n, grant)).toEqual(before)
  })

  it("counts the highest deposit of a nonce once", () => {
    const twice = withSigned(withSigned(startAllowance(0n, 100n), 7, 60n), 7, 80n)
    expect([twice.signed, withSigned(twice, 7, 10n).signed]).toEqual([80n, 80n])
    expect([7, 8].map((nonce) => allowedFor(twice, nonce))).toEqual([100n, 20n])
  })

  it.each([
    [50n, 250n, { amount: 50n }],
    [50n, 230n, { amount: 30n, limitedBy: "balance" }],
    [50n, 5n, { amount: 0n, limitedBy: "balance" }],
    [0n, 5n, { amount: 0n }]
  ])("keeps the ether for 20 checkpoints: %i due, and a balance of %i", (due, balance, deposit) => {
    expect(limitDeposit(due, 100n, balance, 10n)).toEqual(deposit)
  })
})

it("RW-14: the cap grants what a run takes whose provers alternate with each block and merge", () => {
  const figures = { refundUpdateGas: 636_000, refundBlockGas: 3_966, updateBlocks: 128 }
  const led = { ...rules, ...figures, leadTime: 480 }
  const gas = refundGas(led, 128) + stretchesGas({ market: led }, 128) + creditsRefund(led, 126).gas
  expect(128n * depositGrant(led, advance).perUnit).toBeGreaterThan(gas * led.refundMaxBaseFee)
})
