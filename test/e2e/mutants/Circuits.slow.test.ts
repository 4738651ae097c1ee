import { assert, describe, it } from "@effect/vitest"
import { circuits } from "./circuits.ts"
import { shareOf, survivorsOf } from "./Run.ts"

describe("a constraint that is lost or weakened is noticed", () => {
  it("in a share of all places in the circuits; `npm run -s mutants -- circuits` tries them all", async () => {
    // Ranges one bit wider take a run of all tests of behaviour each.
    const quick = shareOf(circuits.mutants().filter(({ name }) => !name.endsWith("one bit wider")), 4, "gate")
    assert.deepStrictEqual(await survivorsOf(circuits, quick, () => {}), [])
  })

  it("and every kind of weakening is among them", () => {
    const names = circuits.mutants().map(({ name }) => name)
    for (const ending of ["as <--", "left out", "one bit wider"])
      assert.isAbove(names.filter((name) => name.endsWith(ending)).length, 7, ending)
    assert.strictEqual(new Set(names).size, names.length)
  })
})
