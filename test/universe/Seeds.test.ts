/** The first ten seeds of `npm run universe`, and plans that once failed. */
import { afterAll, assert, test } from "@effect/vitest"
import { Schema } from "effect"
import { remembered } from "../../src/domain/Remembered.ts"
import { Plan } from "./Plan.ts"
import { planOf } from "./RandomPlan.ts"
import { scenarioPlanOf } from "./scenarios/ScenarioPlans.ts"
import { Runner } from "./Runner.ts"

// Plans run faster in a process of their own than among vitest's modules.
const runner = new Runner()
afterAll(() => runner.stop())

const runSeed = remembered((seed: number) => runner.run(planOf(seed)), String)

test.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10])("ND-1, ND-3, ND-5: seed %i violates no invariant", async (seed) => {
  const { log, violation } = await runSeed(seed)
  assert.isUndefined(violation, `${violation?.detail}; see \`npm run -s universe -- --seed ${seed}\``)
  assert.isTrue(log.some((line) => line.includes("code=BlocksSettled")))
})

test.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10])("ND-3, ND-5: the node of seed %i follows its scenario", async (seed) => {
  const { log, violation } = await runner.run(scenarioPlanOf(seed))
  assert.isUndefined(violation, `${violation?.detail}; see \`npm run -s universe -- --seed ${seed}\``)
  assert.isTrue(log.some((line) => line.includes("code=ProofMade")))
})

test("a plan from a file replays byte for byte", async () => {
  const stored = Schema.decodeUnknownSync(Plan)(JSON.parse(JSON.stringify(planOf(5))))
  const [first, second] = [await runSeed(5), await runner.run(stored)]
  assert.deepStrictEqual(second.log, first.log)
  assert.strictEqual(second.hash, first.hash)
})

test("ND-5: a node's status forgets a pending transaction whose row became unreadable", async () => {
  const { violation } = await runner.run({
    ...planOf(7),
    provers: [{ providers: 1, workers: 1, flags: false }],
    proofs: "joined",
    blocksPerUpdate: 4,
    drill: "damagedTransaction"
  })
  assert.isUndefined(violation, violation?.detail)
})

test("a role that restarts while the node catches up with L1 does not blame the clock", async () => {
  const { violation } = await runner.run({ ...planOf(166), drill: undefined })
  assert.isUndefined(violation, violation?.detail)
})
