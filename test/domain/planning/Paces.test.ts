import { assert, describe, it } from "@effect/vitest"
import { Paces } from "../../../src/domain/planning/peers/Paces.ts"
import { prover } from "../builders.ts"

const alice = prover(1)
const bob = prover(2)

describe("OC-3: a prover's pace", () => {
  it.each([["a circuit", () => 10_000], ["a zkVM", (gas) => 2_000 + 80 * gas]])(
    "does not depend on which blocks it had, in %s",
    (_, timeOf) => {
      const paces = new Paces()
      for (const gas of [0, 20, 0, 40, 10]) {
        paces.proved(alice, gas, timeOf(gas))
        paces.proved(bob, 200 - gas, timeOf(200 - gas))
      }
      assert.closeTo(paces.of(alice).likely / paces.of(bob).likely, 1, 0.1)
      assert.closeTo(paces.of(alice).likely * paces.sizeOf(150), timeOf(150), 1_000)
    }
  )

  it("outlasts a few unusual proofs, and follows a prover that has become faster", () => {
    const paces = new Paces()
    for (let i = 0; i < 20; i++) paces.proved(alice, 0, i % 5 === 4 ? 900_000 : 10_000)
    assert.strictEqual(paces.of(alice).likely, 10_000)
    for (let i = 0; i < 4; i++) paces.proved(alice, 0, 2_000)
    assert.strictEqual(paces.of(alice).likely, 2_000)
    paces.proved(alice, 0, 500)
    assert.strictEqual(paces.of(alice).likely, 2_000, "a single quick proof erases nothing")
  })

  it("is twice the time after which it was overtaken, until it delivers a proof", () => {
    const paces = new Paces()
    paces.overtaken(alice, 0, 40_000)
    assert.deepStrictEqual([paces.of(alice), paces.typical], [{ likely: 80_000, shown: undefined }, undefined])
    paces.proved(alice, 0, 100_000)
    assert.deepStrictEqual([paces.of(alice).likely, paces.typical], [100_000, 100_000])
  })

  it("is not changed by a merge, whose size is learnt apart", () => {
    const paces = new Paces()
    paces.proved(alice, 5, 10_000)
    paces.proved(alice, "merge", 30_000)
    assert.deepStrictEqual([paces.of(alice).likely, paces.sizeOf("merge")], [10_000, 3])
  })
})

it("OC-3: a feigned transit makes no peer faster than this node", () => {
  const paces = new Paces()
  paces.travelled(alice, 29_000, 0)
  assert.deepStrictEqual([paces.withoutTransit(30_000, 16_000), paces.withoutTransit(8_000, 16_000)], [16_000, 8_000])
})
