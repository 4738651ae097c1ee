/** The governor's early revert with the real delays of the contracts, of L1's finality and of the provers (CP-7). */
import { afterAll, assert, test } from "@effect/vitest"
import { Schema } from "effect"
import { Runner } from "../Runner.ts"
import { RollupPlan } from "./Plan.ts"

const runner = new Runner()
afterAll(() => runner.stop())

const usual = {
  side: "rollup",
  seed: "early",
  providers: 1,
  checkpointInterval: 2,
  sharedAccount: false,
  market: false,
  flags: false
}

/** Such a plan fails unless all its blocks have settled two hours after its fault. */
test.each([
  { _tag: "HeavyBlocks", at: 190, lasts: 120 },
  { _tag: "Rollback", at: 130, lasts: 300, invalid: true }
])("$_tag stops settlement for less than two hours", async (fault) => {
  const plan = Schema.decodeSync(RollupPlan)({ ...usual, governor: true, realDelays: true, faults: [fault] })
  const { log, violation } = await runner.run(plan)
  assert.isUndefined(violation, violation?.detail)
  assert.match(log.join("\n"), /EARLY REVERT: 30 min[^]*: revert by …0001[^]*all is well/)
}, 900_000)
