/** Runs with random faults: some seeds of `npm run universe`, and the plans in `plans/`, which once failed. */
import { afterAll, assert, test } from "@effect/vitest"
import { Schema } from "effect"
import { readdirSync } from "node:fs"
import { memoize } from "../../../src/domain/Memoize.ts"
import { Plan } from "./Plan.ts"
import { readPlan } from "./PlanFile.ts"
import { planOf } from "./RandomPlan.ts"
import { Runner } from "./Runner.ts"

// Plans run faster in a process of their own than among vitest's modules.
const runner = new Runner()
afterAll(() => runner.stop())

const runSeed = memoize((seed: number) => runner.run(planOf(seed)), String)

// Seed 7 is calm. Seeds 11 and 22 have a settlement fund, and 25 has led runs.
// Seeds 700001 and 700007 play the default rollup, and the second is calm.
const seeds = [1, 2, 3, 4, 5, 6, 7, 11, 22, 25, 700_001, 700_007]

test.each(seeds)("ND-1, ND-3, ND-5: seed %i violates no invariant", async (seed) => {
  const { log, violation } = await runSeed(seed)
  assert.isUndefined(violation, `${violation?.detail}; see \`npm run -s universe -- --seed ${seed}\``)
  assert.isTrue(log.some((line) => line.includes("code=BlocksSettled")))
})

test("a plan from a file replays byte for byte", async () => {
  const stored = Schema.decodeUnknownSync(Plan)(JSON.parse(JSON.stringify(planOf(5))))
  const first = await runSeed(5)
  const second = await runner.run(stored)
  assert.deepStrictEqual(second.log, first.log)
  assert.strictEqual(second.hash, first.hash)
})

const folder = new URL("plans/", import.meta.url)

test.each(readdirSync(folder))("the plan %s violates no invariant", async (file) => {
  const { violation } = await runner.run(readPlan(new URL(file, folder)))
  assert.isUndefined(
    violation,
    `${violation?.detail}; see \`npm run -s universe -- --plan test/laboratory/universe/plans/${file}\``
  )
})
