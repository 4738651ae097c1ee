import { LedgerPlanner } from "../../../src/domain/planning/LedgerPlanner.ts"
import { settingsOf } from "../../../src/prover/roles/planner/PlannerOptions.ts"
import { prover, ref } from "../builders.ts"
import { atAnyPrice } from "../../support/roleOptions.ts"

/** The planner of `prover(1)` at block 0, which proves at any price. */
export const plannerWith = (options = {}, mergersOf = () => []) => {
  const proofs = { maxLeaves: 64, mergeWork: true, mergersOf }
  const planner = new LedgerPlanner(settingsOf({ ...atAnyPrice, ...options }, prover(1), proofs), 0)
  planner.startOver(ref(0), [])
  return planner
}
