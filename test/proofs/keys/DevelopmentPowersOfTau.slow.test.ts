import { afterAll, assert, beforeAll, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import fs from "node:fs/promises"
import os from "node:os"
import path from "node:path"
import { type Curve, curves, powersOfTau } from "snarkjs"
import { releasingCurve } from "../../../src/proofs/keys/CircuitPowersOfTau.ts"
import { makePowersOfTau } from "../../../src/proofs/keys/DevelopmentPowersOfTau.ts"
import { withSections } from "../../../src/proofs/circom/SectionedFile.ts"

const power = 3
const size = 2 ** power

let folder: string
let file: string
beforeAll(async () => {
  folder = await fs.mkdtemp(path.join(os.tmpdir(), "lignum-ptau-"))
  file = path.join(folder, "made.ptau")
  await Effect.runPromise(makePowersOfTau({ power, file }))
})
afterAll(() => fs.rm(folder, { recursive: true }))

/** The first points of a section. */
const points = (from: string, section: number, count: number, length: number): Promise<ReadonlyArray<Uint8Array>> =>
  withSections(
    from,
    "ptau",
    (sections) =>
      Promise.all(Array.from({ length: count }, (_, i) => sections.read(sections.at(section)! + i * length, length)))
  )

describe("powers of tau for development", () => {
  let curve: Curve
  beforeAll(async () => {
    curve = await curves.getCurveFromName("bn128", { singleThread: true })
  })

  it("are the powers of one secret, times 1, alpha and beta", async () => {
    const { G1, G2 } = curve
    const inG1 = (section: number, count: number) => points(file, section, count, 64)
    const tauG1 = await inG1(2, 2 * size - 1)
    const alphaTauG1 = await inG1(4, size)
    const betaTauG1 = await inG1(5, size)
    const tauG2 = await points(file, 3, size, 128)
    const [betaG2] = await points(file, 6, 1, 128)
    assert.isTrue(G1.eq(tauG1[0]!, G1.one))
    assert.isTrue(G2.eq(tauG2[0]!, G2.one))

    const sameProduct = (a: Uint8Array, b: Uint8Array, c: Uint8Array, d: Uint8Array) =>
      curve.pairingEq(a, b, G1.neg(c), d)
    for (const series of [tauG1, alphaTauG1, betaTauG1]) {
      for (const [i, point] of series.slice(1).entries())
        assert.isTrue(await sameProduct(point, G2.one, series[i]!, tauG2[1]!), `G1, ${i + 1}`)
    }
    for (const [i, point] of tauG2.entries())
      assert.isTrue(await sameProduct(G1.one, point, tauG1[i]!, G2.one), `G2, ${i}`)
    assert.isTrue(await sameProduct(betaTauG1[0]!, G2.one, G1.one, betaG2!))

    const secrets = [G1.one, tauG1[1]!, alphaTauG1[0]!, betaTauG1[0]!].map((point) =>
      Buffer.from(G1.toAffine(point)).toString("hex")
    )
    assert.strictEqual(new Set(secrets).size, 4)
  })

  it("are prepared for phase 2 as snarkjs prepares them, to the byte", async () => {
    const prepared = path.join(folder, "prepared.ptau")
    await Effect.runPromise(releasingCurve(Effect.promise(() => powersOfTau.preparePhase2(file, prepared))))
    const contents = (from: string) =>
      withSections(
        from,
        "ptau",
        async ({ at, readUpTo }) =>
          Promise.all([12, 13, 14, 15].map(async (section) => (await readUpTo(at(section)! - 12, 1e6)).toString("hex")))
      )
    assert.deepStrictEqual(await contents(file), await contents(prepared))
  })

  it("have new secrets each time, also with the same entropy", async () => {
    const made = await Promise.all(["a.ptau", "b.ptau"].map(async (name) => {
      const other = path.join(folder, name)
      await Effect.runPromise(makePowersOfTau({ power: 1, file: other, entropy: "the same" }))
      return (await points(other, 2, 2, 64))[1]!
    }))
    assert.notDeepEqual(made[0], made[1])
  })
})
