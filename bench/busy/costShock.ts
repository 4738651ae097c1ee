/**
 * Proving becomes ten times as expensive, and the team follows `docs/rollup/terms.md`. The rollup's universe plays that
 * in virtual time, with real validators, a real poster and whole nodes.
 */
import type { Act } from "./Act.ts"

/** Amounts are in wei. */
interface Outcome {
  readonly oldBatches: number
  /** Of the batches that no prover had begun when the cost rose. */
  readonly settledUnaided: number
  readonly minutesForOld: number
  /** New batches that other provers have proven and settled after the team's prover had stopped. */
  readonly newByOthers: number
  readonly oldByOthers: number
  readonly oldFees: bigint
  readonly teamProving: bigint
  /** The credits of the team's prover, less its gas. */
  readonly teamEarned: bigint
  readonly bonuses: bigint
  readonly priceFactor: number
}

// The universe is test code, which has no types.
const story = new URL("../../test/laboratory/universe/rollup/CostShock.ts", import.meta.url).href

export const costShock: Act = async ({ seed }) => {
  const seen: Outcome = await (await import(story)).playCostShock(String(seed))
  const paid = (id: string, wei: bigint) => ({ id, value: Number(wei) / 1e18, unit: "ETH" })
  return [
    { id: "underpriced-batches", value: seen.oldBatches, unit: "batches", atLeast: 60 },
    { id: "underpriced-settled-without-the-procedure", value: seen.settledUnaided, unit: "batches", atMost: 0 },
    { id: "underpriced-all-settled-after", value: seen.minutesForOld, unit: "minutes", atMost: 60 },
    { id: "repriced-settled-by-other-provers", value: seen.newByOthers, unit: "batches", atLeast: 10 },
    { id: "proven-at-a-loss-by-other-provers", value: seen.oldByOthers, unit: "batches", atMost: 0 },
    paid("team-pays-fees-of-underpriced-batches", seen.oldFees),
    paid("team-pays-for-its-own-proving", seen.teamProving),
    paid("team-prover-earns-beyond-its-gas", seen.teamEarned),
    paid("reserve-pays-age-bonuses", seen.bonuses),
    { id: "team-pays-for-new-batches", value: seen.priceFactor, unit: "times the old price" }
  ]
}
