/**
 * Limits what the settlement fund adds to pots by the certified fees (RW-11). `SettlementFund.sol` explains why.
 *
 * Known limit: an empty block earns less than `minPot` if another block under the same checkpoint has more, because the
 * fund only brings their average to `minPot`. Nodes still expect the full amount.
 */
import { max, min } from "effect/BigInt"
import type { Checkpoint } from "../Checkpoint.ts"
import type { MarketRules } from "./MarketRules.ts"

export interface TopUpAllowance {
  /** The block and the total prover fees of the newest checkpoint that was counted. */
  readonly number: number
  readonly fees: bigint
  /** What the fund may still add to pots, in wei. */
  readonly left: bigint
}

/**
 * Raises the top-up allowance by what the blocks of each new checkpoint lack of `minPot`. Undefined if the vault sets
 * no limit.
 */
export const allowTopUps = (
  before: TopUpAllowance | undefined,
  { minPot, vaultRevision }: MarketRules,
  tip: number,
  checkpoints: ReadonlyArray<Pick<Checkpoint, "number" | "totalProverFees">>
): TopUpAllowance | undefined => {
  if (minPot === 0n || vaultRevision === 2) return undefined
  let { fees, left, number } = before ?? { number: 0, fees: 0n, left: 0n }
  number = Math.max(number, tip)
  for (const checkpoint of checkpoints) {
    if (checkpoint.number <= number) continue
    const collected = max(0n, checkpoint.totalProverFees - fees)
    left += max(0n, BigInt(checkpoint.number - number) * minPot - collected)
    number = checkpoint.number
    fees = checkpoint.totalProverFees
  }
  // L1 keeps all three in one word.
  return { number, fees: min(fees, 2n ** 112n - 1n), left: min(left, 2n ** 80n - 1n) }
}
