/** The first ten seeds of `npm run universe`. */
import { assert, beforeAll, test } from "@effect/vitest"
import { Schema } from "effect"
import { remembered } from "../../src/domain/Remembered.ts"
import { Plan } from "../../src/laboratory/universe/Plan.ts"
import { planOf } from "../../src/laboratory/universe/RandomPlan.ts"
import { runPlan } from "../../src/laboratory/universe/Universe.ts"

// Effect records where each traced function is called, unless stack traces are off.
beforeAll(() => {
  const limit = Error.stackTraceLimit
  Error.stackTraceLimit = 0
  return () => void (Error.stackTraceLimit = limit)
})

const runSeed = remembered((seed: number) => runPlan(planOf(seed)), String)

test.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10])("ND-1, ND-3, ND-5: seed %i violates no invariant", async (seed) => {
  const { log, violation } = await runSeed(seed)
  assert.isUndefined(violation, `${violation?.detail}; see \`npm run -s universe -- --seed ${seed}\``)
  assert.isTrue(log.some((line) => line.includes("code=BlocksSettled")))
})

test("a plan from a file replays byte for byte", async () => {
  const stored = Schema.decodeUnknownSync(Plan)(JSON.parse(JSON.stringify(planOf(5))))
  const [first, second] = [await runSeed(5), await runPlan(stored)]
  assert.deepStrictEqual(second.log, first.log)
  assert.strictEqual(second.hash, first.hash)
})

test("ND-5: a node's status forgets a pending transaction whose row became unreadable", async () => {
  const { violation } = await runPlan({
    ...planOf(7),
    provers: [{ providers: 1, workers: 1, flags: false }],
    proofs: "joined",
    blocksPerUpdate: 4,
    drill: "damagedTransaction"
  })
  assert.isUndefined(violation, violation?.detail)
})
