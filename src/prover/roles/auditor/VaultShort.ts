/**
 * Finds prover fees that wait on L1 without money in the vault. An update records a debt for each such block (RW-9),
 * and its sender pays for that storage. No choice of proofs avoids that, so only people can help.
 */
import type { Rollup } from "../../../chains/l1/RollupView.ts"
import type { Condition } from "../../../domain/Condition.ts"
import { available } from "../../../domain/contracts/Audit.ts"

export const vaultShort = (rollup: Pick<Rollup, "behind" | "beyond" | "books" | "tip">): Condition | undefined => {
  const { behind, beyond, books, tip } = rollup
  const newest = beyond.at(-1)?.checkpoint
  if (newest === undefined) return undefined
  // Only checkpoints state the fees so far. Between two of them, the result is a lower bound.
  const first = behind.number === tip.number ? behind : beyond[0]!.checkpoint
  const lacks = newest.totalProverFees - first.totalProverFees - available(books)
  return lacks > 0n ? { _tag: "VaultShort", lacks } : undefined
}
