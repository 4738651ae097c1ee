/**
 * What becomes of this node's own credit (RW-5, ND-5).
 *
 * Beside `claimAtLeast`, a node also claims once its credit exceeds the account's balance, or while it has the alarm
 * `AccountLow`. If the account can pay for at most `lastUpdates` more updates, a claim may cost up to half of the
 * credit.
 */
import { Schema } from "effect"
import { min } from "effect/BigInt"
import { ether } from "../Ether.ts"
import { explainObstacle, Obstacle } from "../outbox/Obstacle.ts"

const amount = Schema.BigIntFromString

/** The default of `claimAtLeast`: the credit from which a node claims, in wei. */
export const defaultClaimAtLeast = 5n * 10n ** 16n

/** The default factor by which a credit must exceed the cost of its claim. */
export const defaultClaimGasShare = 20n

/** The account that pays for gas, while it needs ether and a claim would pay it. */
export interface GasAccount {
  readonly balance: bigint
  /** For how many updates it has the gas. Infinite unless those are few. */
  readonly updatesLeft: number
}

/**
 * The number of affordable updates from which a claim is urgent. L1 wants a balance of about 2.4 times an update's
 * cost.
 */
const lastUpdates = 3

/**
 * The most that a claim may cost, or undefined if none is due. A prover pays its gas at once, and gets its refund only
 * with a claim. So an account that waited for `claimAtLeast` could run dry beside its own profit.
 */
export const claimWorth = (
  claimable: bigint,
  policy: { readonly claimAtLeast: bigint; readonly claimGasShare: bigint },
  account: GasAccount | undefined
): bigint | undefined => {
  const { claimAtLeast, claimGasShare } = policy
  if (account === undefined) return claimable < claimAtLeast ? undefined : claimable / claimGasShare
  // The balance must cover the gas limit, which is a fifth above the estimate.
  return min(claimable / (account.updatesLeft <= lastUpdates ? 2n : claimGasShare), account.balance * 5n / 6n)
}

/** The state of the node's claiming. Amounts are in wei. */
export const Claiming = Schema.Union([
  Obstacle,
  Schema.TaggedUnion({
    ReadingL1: {},
    /** The operator draws larger credits only. */
    TooLittle: { claimable: amount, claimAtLeast: amount },
    Drawing: { claimable: amount }
  })
])
export type Claiming = typeof Claiming.Type

/** Describes the state of the node's reward claim in one line for the operator. */
export const explainClaiming = (state: Claiming): string => {
  switch (state._tag) {
    case "ReadingL1":
      return "reading L1"
    case "TooLittle":
      return `${ether(state.claimable, state.claimAtLeast)} to claim; the node claims from ${
        ether(state.claimAtLeast, state.claimable)
      } on`
    case "Drawing":
      return `claiming ${ether(state.claimable)}`
    default:
      return explainObstacle(state)
  }
}

/** The line that a statement of a prover's money has while the vault has debts to it (RW-9). */
export const owedLines = (owed: bigint = 0n): ReadonlyArray<string> =>
  owed === 0n ? [] : [`the vault owes ${ether(owed)} more, for settled blocks whose fees it has not credited yet`]
