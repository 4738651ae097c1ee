import { assert, describe, it } from "@effect/vitest"
import { blockAtom } from "../../../src/domain/planning/Atom.ts"
import { explainIdle, idleBeside } from "../../../src/domain/planning/Idle.ts"
import { prover } from "../builders.ts"

describe("ND-5: an idle worker", () => {
  const left = (number: number) => ({
    atom: blockAtom(number),
    take: false,
    reason: { _tag: "LeftTo", holder: prover(2) } as const
  })

  it("has nothing to do where nothing is passed over", () => {
    assert.deepStrictEqual(idleBeside([]), { _tag: "NothingWaits" })
  })

  it("tells the most urgent block that is passed over, and how many more are", () => {
    assert.match(explainIdle(idleBeside([]), 1), /^jobs wait, but each host pauses/)
    assert.match(explainIdle(idleBeside([left(7)])), new RegExp(`^block 7: it is left to ${prover(2)} for now$`))
    assert.match(
      explainIdle(idleBeside([left(7), left(8), left(9)])),
      new RegExp(`^block 7: it is left to ${prover(2)} for now; 2 more`)
    )
  })
})
