import { assert, describe, it } from "@effect/vitest"
import { type CurvePoint, curves } from "snarkjs"
import { numberToBytes } from "viem/utils"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import { makeMultiExponentiation } from "../../../src/proofs/groth16/MultiExponentiation.ts"

const curve = await curves.getCurveFromName("bn128", { singleThread: true })

/** A point, as a multiple of the generator, and its scalar. */
type Term = readonly [multiple: bigint, scalar: bigint]

describe.each(["G1", "G2"] as const)("a multi-exponentiation in %s", (name) => {
  const group = curve[name]
  const random = seededRandom("multi-exponentiation", name)
  const atOnce = makeMultiExponentiation(curve, name)
  const pointOf = (multiple: bigint): CurvePoint =>
    multiple < 0n ? group.neg(pointOf(-multiple)) : group.timesScalar(group.one, multiple)
  const randomTerms = (length: number, multiples: bigint) =>
    Array.from({ length }, (): Term => [random.below(2n * multiples + 1n) - multiples, random.below(curve.r)])

  const assertSum = (terms: ReadonlyArray<Term>, sumOf = atOnce) => {
    const sum = sumOf(
      Buffer.concat(terms.map(([multiple]) => group.toAffine(pointOf(multiple)))),
      Buffer.concat(terms.map(([, scalar]) => numberToBytes(scalar, { size: 32 }).reverse()))
    )
    const expected = terms.reduce((all, [multiple, scalar]) => all + multiple * scalar, 0n) % curve.r
    assert.isTrue(group.eq(sum, pointOf(expected)), `${terms.length} terms, the first is ${String(terms[0])}`)
  }

  it("sums any number of points", () => {
    for (const length of [0, 1, 2, 3, 20, 100, 700]) assertSum(randomTerms(length, 1_000_000n))
  })

  it("sums equal points, opposite points and the point at infinity", () => {
    assertSum([[5n, 7n], [5n, 7n]])
    assertSum([[5n, 7n], [-5n, 7n]])
    assertSum([[0n, 7n], [5n, 7n], [0n, 7n]])
    assertSum(randomTerms(200, 2n))
  })

  it("takes the smallest and the largest scalars", () => {
    for (const scalar of [0n, 1n, curve.r - 1n, curve.r, 1n << 255n, (1n << 256n) - 1n]) {
      assertSum(randomTerms(33, 1_000n).map(([multiple]) => [multiple, scalar]))
    }
  })

  it("sums more points than fit into one batch", () => {
    const inBatches = makeMultiExponentiation(curve, name, 8)
    for (const length of [8, 9, 24]) assertSum(randomTerms(length, 1_000n), inBatches)
  })

  it("refuses a list of scalars of another length", () => {
    assert.throws(() => atOnce(group.toAffine(group.one), new Uint8Array(64)), /1 points need as many scalars, not 2/)
  })
})
