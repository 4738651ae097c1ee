/**
 * Compares the credits from this node's transactions with the rules (RW-1 to RW-4, RW-6, RW-11, RW-13, ST-6).
 */
import { Result } from "effect"
import type { Difference } from "../../../domain/contracts/Audit.ts"
import type { Address } from "../../../domain/Hash.ts"
import { rulesOf } from "../../../domain/contracts/MarketRules.ts"
import type { ProtocolParameters } from "../../../domain/contracts/ProtocolParameters.ts"
import { mergersAfterOverlap } from "../../../domain/contracts/MergeCredits.ts"
import { can, presentRevision } from "../../../domain/contracts/Revision.ts"
import { type CreditLine, raceTerms, turnTerms, updateCredits } from "../../../domain/contracts/UpdateRewards.ts"
import type { RewardedTransaction } from "../../../chains/l1/RollupState.ts"
import type { ExpectedCredit } from "../../store/Store.ts"

/** The vault's balances that were available for an update's pots, bonuses and refund, in wei. */
export interface VaultFound {
  readonly unallocated: bigint
  readonly protocolReserve: bigint
  readonly settlementFund: bigint
}

export interface DeedRules {
  readonly parameters: ProtocolParameters
  /** The revision of the `StateUpdate` contract. Default: the current one. */
  readonly revision?: number
  readonly account: Address
  /** Default: what the transaction's record states, or else enough for every payment. */
  readonly vault?: VaultFound | undefined
}

/** A balance that covers every payment: a quarter of the vault's maximum. */
const enough = 2n ** 78n

/** Returns the vault's balances that an update recorded, or balances that cover every payment if it recorded none. */
const vaultOf = (
  { protocolReserve, settlementFund = 0n, unallocated }: NonNullable<RewardedTransaction["update"]>
): VaultFound =>
  unallocated === undefined || protocolReserve === undefined
    ? { unallocated: enough, protocolReserve: enough, settlementFund: enough }
    : { unallocated, protocolReserve, settlementFund }

/**
 * Returns the blocks for which the transaction should be paid. Blocks that an earlier update had proven are excluded
 * (ST-1).
 */
export const paidBlocks = (
  { update }: RewardedTransaction,
  expected: ReadonlyArray<ExpectedCredit>
): ReadonlySet<number> =>
  new Set(expected.flatMap(({ block }) => update === null || block >= update.first ? [block] : []))

/** Returns the mergers whom the update pays (RW-3). */
const paidMergers = (
  deed: RewardedTransaction,
  expected: ReadonlyArray<ExpectedCredit>,
  revision: number
): ReadonlyArray<Address> => {
  const mergers = expected.flatMap(({ account, kind }) => kind === "merge" ? [account] : [])
  const leaves = expected.filter(({ kind }) => kind === "leaf")
  const newBlocks = paidBlocks(deed, leaves).size
  const paysAll = newBlocks === leaves.length || !can(revision, "paysMergesOnce")
  return paysAll ? mergers : mergersAfterOverlap(mergers, newBlocks)
}

/** Returns the credits that the rules require for a transaction, given L1's state when it was executed. */
const dueOf = (
  rules: DeedRules,
  deed: RewardedTransaction,
  expected: ReadonlyArray<ExpectedCredit>
): ReadonlyArray<CreditLine> => {
  const { account, parameters, revision = presentRevision, vault } = rules
  const { at, update } = deed
  if (update === null) return expected
  const terms = update.holder === null
    ? raceTerms
    // The zero address means that no prover holds the turn.
    : Result.getOrElse(
      turnTerms(parameters, /^0x0+$/.test(update.holder) ? undefined : update.holder, account, update.bounty),
      () => raceTerms
    )
  return updateCredits(parameters, {
    submitter: account,
    terms,
    blocks: expected.flatMap(({ account: prover, block, kind, proverFees }) =>
      kind === "leaf" && proverFees !== undefined && block >= update.first
        ? [{ number: block, prover, proverFees }]
        : []
    ),
    mergers: paidMergers(deed, expected, revision),
    revision,
    settledAt: at.timestamp,
    baseFee: update.baseFee,
    checkpoints: update.checkpoints,
    ...vault ?? vaultOf(update),
    updatedAt: update.updatedAt,
    system: update.system,
    topUpLimit: update.topUpLimit,
    opensRedundancy: update.opensRedundancy === true,
    assignment: rulesOf(parameters).assignedBlocks ? update.assignment : undefined
  })
}

/** Returns the key by which credits are summed: block, kind and account. */
const lineOf = ({ account, block, kind }: Omit<CreditLine, "amount">): string => `${block} ${kind} ${account}`

/** Sums the amounts of credits by block, kind and account. */
const sums = (lines: ReadonlyArray<CreditLine>): ReadonlyMap<string, CreditLine & { readonly sum: bigint }> =>
  lines.reduce(
    (all, line) => all.set(lineOf(line), { ...line, sum: (all.get(lineOf(line))?.sum ?? 0n) + line.amount }),
    new Map()
  )

/**
 * Returns a difference for each block, kind and account whose credit from the transaction is not what the rules
 * require.
 */
const differencesOf = (
  rules: DeedRules,
  deed: RewardedTransaction,
  expected: ReadonlyArray<ExpectedCredit>
): ReadonlyArray<Difference> => {
  const due = sums(dueOf(rules, deed, expected))
  const credited = sums(deed.credits)
  return [...new Map([...due, ...credited])].flatMap(([line, { account, block, kind }]) => {
    const is = credited.get(line)?.sum ?? 0n
    const must = due.get(line)?.sum ?? 0n
    return is === must
      ? []
      : [{ _tag: "Reward" as const, transaction: deed.at.transaction, block, account, kind, credited: is, due: must }]
  })
}

/**
 * Returns the credits of a transaction that differ from the rules. The rollup's first update has none if its credits
 * match the rules for an interval that was still running.
 */
export const auditDeed = (
  rules: DeedRules,
  deed: RewardedTransaction,
  expected: ReadonlyArray<ExpectedCredit>
): ReadonlyArray<Difference> => {
  const differences = differencesOf(rules, deed, expected)
  if (differences.length === 0 || deed.update?.first !== 1) return differences
  // The first interval begins when the `StateUpdate` contract is deployed. No event records that, and the node knows
  // only an earlier time. So the interval may still have been running (RW-11).
  const earlier = { ...deed, update: { ...deed.update, updatedAt: deed.at.timestamp } }
  return differencesOf(rules, earlier, expected).length === 0 ? [] : differences
}
