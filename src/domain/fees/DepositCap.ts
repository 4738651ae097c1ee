/**
 * Limits what a process pays into the settlement fund (RW-11), even if its L1 providers lie. Amounts are in wei.
 *
 * A provider that shows an empty fund, an old tip or a high base fee makes the poster deposit more. But a deposit may
 * also really be lost in a reorganisation. So each block that the process checkpoints allows twice what a block can
 * cost the fund, and no more. The advance and two batches are allowed once.
 */
import type { MarketRules } from "../contracts/MarketRules.ts"
import { blockCost, depositBatch } from "./FundDeposit.ts"

/** What a process may still deposit. */
export interface Allowance {
  readonly left: bigint
  /** The highest block that has added to it. Blocks that replace reverted ones add nothing. */
  readonly block: number
  /** The newest deposit that may have been signed. L1 executes one transaction for each nonce. */
  readonly last?: { readonly nonce: number; readonly amount: bigint }
}

export interface FundTerms {
  readonly rules: MarketRules
  readonly advance: bigint
}

/** The allowance of older blocks expires, so that a liar cannot take that of months at once. */
const rememberedBlocks = 2_048n

const least = (one: bigint, other: bigint): bigint => one < other ? one : other

const allowedOnce = ({ advance, rules }: FundTerms): bigint => advance + 2n * depositBatch(rules, rules.refundMaxBaseFee)

/** @param block the registry's head when the process starts */
export const firstAllowance = (terms: FundTerms, block: number): Allowance => ({ left: allowedOnce(terms), block })

/** Adds the blocks up to a checkpoint. */
export const withBlocksUpTo = (allowance: Allowance, terms: FundTerms, block: number): Allowance => {
  if (block <= allowance.block) return allowance
  const each = 2n * blockCost(terms.rules, terms.rules.refundMaxBaseFee)
  const grown = allowance.left + each * BigInt(block - allowance.block)
  return { ...allowance, block, left: least(grown, allowedOnce(terms) + each * rememberedBlocks) }
}

const countedFor = ({ last }: Allowance, nonce: number): bigint => last?.nonce === nonce ? last.amount : 0n

/** Counts a signed deposit, before it is sent. */
export const withDeposit = (allowance: Allowance, nonce: number, amount: bigint): Allowance => {
  const counted = countedFor(allowance, nonce)
  if (amount <= counted) return allowance
  return { ...allowance, left: allowance.left - (amount - counted), last: { nonce, amount } }
}

/** The account that pays for deposits and checkpoints. */
export interface Depositor {
  readonly nonce: number
  readonly balance: bigint
  /** About what one checkpoint costs it, with its prover fees. */
  readonly checkpointCost: bigint
}

/** An account that runs low stops its deposits while it can still pay for so many checkpoints. */
export const keptCheckpoints = 20n

export interface Deposit {
  readonly amount: bigint
  /** Why it is less than what is due. */
  readonly limitedBy?: "balance" | "cap"
}

/** The part of a due deposit that may be paid. */
export const limitDeposit = (due: bigint, allowance: Allowance, account: Depositor): Deposit => {
  const allowed = allowance.left + countedFor(allowance, account.nonce)
  const spare = account.balance - keptCheckpoints * account.checkpointCost
  if (due === 0n || due <= least(allowed, spare)) return { amount: due }
  return spare < allowed ? { amount: spare > 0n ? spare : 0n, limitedBy: "balance" } : { amount: allowed, limitedBy: "cap" }
}
