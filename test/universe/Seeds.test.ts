/** The first ten seeds of `npm run universe`. */
import { assert, test } from "@effect/vitest"
import { Schema } from "effect"
import { Plan } from "../../src/laboratory/universe/Plan.ts"
import { planOf } from "../../src/laboratory/universe/RandomPlan.ts"
import { runPlan } from "../../src/laboratory/universe/Universe.ts"

test.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10])("ND-1, ND-3, ND-5: seed %i violates no invariant", async (seed) => {
  const { log, violation } = await runPlan(planOf(seed))
  assert.isUndefined(violation, `${violation?.detail}; see \`npm run -s universe -- --seed ${seed}\``)
  assert.isTrue(log.some((line) => line.includes("code=BlocksSettled")))
})

test("a plan from a file replays byte for byte", async () => {
  const plan = planOf(5)
  const stored = Schema.decodeUnknownSync(Plan)(JSON.parse(JSON.stringify(plan)))
  const [first, second] = [await runPlan(plan), await runPlan(stored)]
  assert.deepStrictEqual(second.log, first.log)
  assert.strictEqual(second.hash, first.hash)
})
