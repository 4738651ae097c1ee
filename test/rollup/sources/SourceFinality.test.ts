import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { toHex } from "viem"
import { runVirtual } from "../../../src/laboratory/VirtualTime.ts"
import { evmSource } from "../../../src/rollup/sources/Evm.ts"
import { finalBlock, Finality } from "../../../src/rollup/sources/SourceFinality.ts"
import { down } from "../../../src/rollup/sources/Source.ts"
import { blockAt } from "../validator/model.ts"

const test = (name, body) => it(name, async () => Effect.runPromise(await runVirtual(Effect.gen(body), { seed: name })))

/** A proxy that asks one backend for tags, and another for numbers. */
const proxy = (tagged, numbered, finality = "finalized") => {
  const asked = { tags: 0, numbers: 0 }
  const call = (_schema, _method, [which]) =>
    Effect.suspend(() => {
      const block = which.startsWith("0x") ? numbered(Number(which), asked.numbers++) : tagged(asked.tags++)
      if (block === "down") return down("no connection")
      return Effect.succeed(block && { ...block, number: toHex(block.height), gasUsed: "0x0" })
    })
  return { ...evmSource(call, { finality }), asked }
}

const linked = (finality, block) =>
  Effect.repeat(finality.link(block), { while: (link) => link === "linking" }).pipe(
    Effect.catch(({ code }) => Effect.succeed(code))
  )

for (const finality of ["finalized", "safe", "latest", 3]) {
  test(`with the finality ${finality}, no block of a stale backend is final`, function*() {
    const final = finality === 3 ? 17 : 20
    for (const staleHead of [final, 20]) {
      let isStale = true
      const source = proxy(
        () => blockAt(20),
        (at) => !isStale ? blockAt(at) : at > staleHead ? null : blockAt(at, 15),
        finality
      )
      const links = new Finality(source)
      for (const height of [15, final])
        assert.oneOf(yield* linked(links, blockAt(height, 15)), ["other", "SourceBehind"])
      if (staleHead === 20) assert.include((yield* Effect.flip(finalBlock(source, final))).reason, "do not lead to")
      isStale = false
      const blocks = [blockAt(15, 15), blockAt(15), blockAt(final), blockAt(final + 1)]
      assert.deepStrictEqual(yield* Effect.forEach(blocks, (block) => linked(links, block)), [
        "other",
        "final",
        "final",
        "other"
      ])
    }
  })
}

test("a reorg between two requests is no fault, and a depth costs one header for each new block", function*() {
  let head = 200
  const source = proxy((count) => blockAt(head, count === 0 ? 198 : Infinity), (at) => blockAt(at), 100)
  const links = new Finality(source)
  assert.strictEqual(yield* links.link(blockAt(100)), "final")
  source.asked.numbers = 0
  while (head < 280) assert.strictEqual(yield* links.link(blockAt((head += 8) - 100)), "final")
  assert.strictEqual(source.asked.numbers, 80)
})

test("far behind a growing chain, one anchor serves all batches, with little memory and in spite of errors", function*() {
  const source = proxy(
    (count) => blockAt(5_000 + 1_000 * count),
    (at, count) => count % 500 > 480 ? "down" : blockAt(at)
  )
  const links = new Finality(source, 512)
  for (let height = 10; height <= 5_000; height += 10) {
    assert.strictEqual(
      yield* Effect.repeat(linked(links, blockAt(height)), { while: (link) => link === "SourceDown" }),
      "final"
    )
  }
  assert.strictEqual(source.asked.tags, 1)
  assert.isBelow(source.asked.numbers, 2.2 * 5_000)
})

test("a backend that is always a block late reaches the anchor", function*() {
  let head = 20
  yield* Effect.forkChild(Effect.forever(Effect.delay(Effect.sync(() => head++), "300 millis")))
  assert.strictEqual(
    yield* new Finality(proxy(() => blockAt(head), (at) => at < head ? blockAt(at) : null)).link(blockAt(10)),
    "final"
  )
})

test("heights that the chain leaves out are passed", function*() {
  const numbered = (at) =>
    at === 40 ? { ...blockAt(40), parentHash: blockAt(10).hash } : at > 10 && at < 40 ? null : blockAt(at)
  for (const [block, link] of [[blockAt(5), "final"], [blockAt(10), "final"], [blockAt(10, 10), "other"]]) {
    assert.strictEqual(yield* new Finality(proxy(() => blockAt(50), numbered)).link(block), link)
  }
})
