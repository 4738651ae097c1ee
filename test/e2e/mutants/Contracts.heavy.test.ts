import { assert, describe, it } from "@effect/vitest"
import { contracts } from "./contracts.ts"
import { shareOf, survivorsOf } from "./Run.ts"

describe("a check that is lost or one off in a contract is noticed", () => {
  it("in a share of all places; `npm run -s mutants -- contracts` tries them all", async () => {
    // Small contracts, which compile quickly.
    const quick = contracts.mutants().filter(({ name }) => /^(FeeSignal|ProverRegistry)\.sol/.test(name))
    assert.deepStrictEqual(await survivorsOf(contracts, shareOf(quick, 1, "gate"), () => {}), [])
  })

  it("and every kind of change is among them", () => {
    const names = contracts.mutants().map(({ name }) => name)
    for (const [change, least] of [["left out", 60], ["limit ", 20], [" without ", 5]] as const) {
      assert.isAtLeast(names.filter((name) => name.includes(change)).length, least, change)
    }
    assert.strictEqual(new Set(names).size, names.length)
  })
})
