import { assert, it } from "@effect/vitest"
import { memoize } from "../../src/domain/Memoize.ts"

it("a remembered function runs once for each name, until its cache is full", () => {
  const runs: Array<number> = []
  const isOdd = memoize((value: number) => runs.push(value) > 0 && value % 2 === 1, String, 2)
  assert.deepStrictEqual([1, 2, 1, 2, 3, 1].map((value) => isOdd(value)), [true, false, true, false, true, true])
  assert.deepStrictEqual(runs, [1, 2, 3, 1])
})
