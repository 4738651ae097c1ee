// @module-tag realtime
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"
import { onTestFinished, vi } from "vitest"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import { casesOf } from "./Cases.ts"
import { decoders } from "./decoders.ts"
import { fuzz } from "./Fuzz.ts"

const cases = 100

describe("changed messages", () => {
  for (const decoder of decoders) {
    it(`${decoder.name}: each is accepted or refused, and nothing breaks`, async () => {
      const { defects } = await fuzz(decoder, { cases, seed: 1, measures: false })
      assert.deepStrictEqual(defects, [])
    })
  }
})

describe("fuzzing", () => {
  /** Reads a list of numbers, with three mistakes. */
  const careless = (text: string): void => {
    const { numbers } = JSON.parse(text) as { readonly numbers: ReadonlyArray<number> }
    if (!Array.isArray(numbers)) throw new SyntaxError("no numbers")
    if (numbers.includes(Number.MAX_SAFE_INTEGER)) throw new RangeError(`too large: ${numbers.length}`)
    let equal = 0
    for (const one of numbers) for (const other of numbers) if (`${one}` === `${other}`) equal++
    if (equal < numbers.length) throw new Error("unreachable")
  }
  const decoder = {
    name: "careless",
    source: "this test",
    open: Effect.succeed({
      longest: 1_000,
      samples: [{ numbers: [1, 2, 3] }, { numbers: Array.from({ length: 20 }, (_, i) => i) }],
      use: (bytes: Uint8Array) =>
        Effect.suspend(() => {
          try {
            return Effect.succeed(careless(Buffer.from(bytes).toString()))
          } catch (error) {
            return error instanceof SyntaxError ? Effect.fail(error) : Effect.die(error)
          }
        })
    })
  }

  it("finds defects, counts each once, and shortens its input; finds what takes more work the longer it is", async () => {
    const { accepted, dearest, defects, refused } = await fuzz(decoder, { cases: 3_000, seed: 1 })
    const overflow = defects.find(({ what }) => what.includes("too large"))!
    assert.isAbove(overflow.cases, 1)
    assert.isTrue(overflow.alone)
    assert.include(overflow.input, "9007199254740991")
    assert.isAbove(accepted, 300)
    assert.isAbove(refused, 300)
    assert.isAbove(dearest.ratio, 10)
  })

  it("counts what a decoder keeps as growth, but not what it only refers to weakly", async () => {
    setFlagsFromString("--expose-gc")
    vi.stubGlobal("gc", runInNewContext("gc"))
    onTestFinished(() => vi.unstubAllGlobals())
    const zeros = Array.from({ length: 1 << 18 }).fill(0)
    const growthWith = async (hold) => {
      const kept = []
      const use = () => Effect.sync(() => kept.push(hold(zeros.slice())))
      const holder = { name: "holder", source: "this test", open: Effect.succeed({ samples: [0], use }) }
      const { growth } = await fuzz(holder, { cases: 100, seed: 1, measures: false })
      return growth
    }
    assert.isBelow(await growthWith((bulk) => new WeakRef(bulk)), 1.05)
    assert.isAbove(await growthWith((bulk) => bulk), 1.05)
  })

  it("a case depends only on its number and the seed", async () => {
    const target = await Effect.runPromise(decoder.open)
    const one = casesOf("careless", 1, target)
    const other = casesOf("careless", 1, target)
    const numbers = seededRandom("order").choose(50, 1_000)
    const backwards = numbers.toReversed().map((number) => one.bytesOf(number)).toReversed()
    assert.deepStrictEqual(numbers.map((number) => other.bytesOf(number)), backwards)
    assert.notDeepEqual(casesOf("careless", 2, target).bytesOf(7), one.bytesOf(7))
  })
})
