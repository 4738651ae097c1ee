// @module-tag realtime
/** The example's own script at real sizes, as a validator runs it. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { constants } from "node:buffer"
import { toHex } from "viem"
import { encodeFields, frames } from "../../../examples/op-stack/encoding.ts"
import { sourceAt, witnessOf } from "./judge.ts"
import { startStandInNodes } from "./standInNodes.ts"

const test = (name, body) =>
  it.live(name, () => Effect.gen(body).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))

test("asks L1 once for each header, when the batcher posts every 1,500 blocks", function*() {
  const { askedHeaders, l1, urls } = yield* startStandInNodes({ posted: 1_500 })
  const source = yield* sourceAt(urls)
  for (const from of [31, 61, 4_501, 8_971]) {
    const toInbox = l1.slice((from + 29) / 6 + 1).map(encodeFields)
    assert.isTrue((yield* witnessOf(source, from, from + 29)).includes(frames([toInbox, "0x"])))
  }
  assert.deepStrictEqual(askedHeaders.toSorted(), l1.slice(5).map(({ hash }) => hash).toSorted())
})

test("states the chain's head beside its final block", function*() {
  const source = yield* sourceAt((yield* startStandInNodes({ posted: 1 })).urls)
  const final = yield* source.finalHeight
  assert.deepStrictEqual(yield* source.head, { height: final + 7 })
  assert.deepStrictEqual((yield* source.final).anchor, { height: final, hash: (yield* source.block(final)).hash })
})

test("has the witness of a block that reads 11,000 full contracts, which differ only at their ends", function*() {
  const count = 11_000
  const size = 24_576
  assert.isAbove(2 * count * size, constants.MAX_STRING_LENGTH)
  const start = `0x${"00".repeat(size - 2)}`
  const code = (number) => start + toHex(number, { size: 2 }).slice(2)
  function* codes() {
    for (let number = 0; number < count; number++) yield code(number)
  }
  const { urls } = yield* startStandInNodes({ codes, posted: 1 })
  const parts = (yield* witnessOf(yield* sourceAt(urls), 2, 2)).subarray(-count * (4 + size))
  for (const number of [0, 1, count - 1]) {
    assert.isTrue(parts.subarray(number * (4 + size), (number + 1) * (4 + size)).equals(frames([code(number)])))
  }
})
