// @module-tag realtime
import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { assert, it } from "@effect/vitest"
import { Effect, Option, Stream } from "effect"
import { existsSync, mkdtempSync } from "node:fs"
import { join } from "node:path"
import { keccak256 } from "viem/utils"
import { temporaryDisk } from "../../../src/platform/files/ScratchFolder.ts"
import { openSource } from "../../../src/rollup/sources/openSource.ts"

const live = (name, test) =>
  it.live(name, () => Effect.gen(test).pipe(Effect.scoped, Effect.provide(NodeFileSystem.layer)))

const part = "0xc0ffee"
const hash = keccak256(part)

/** A program with this answer to `final`, which runs `otherwise` for any other request. */
const sourceWith = (final, otherwise) => {
  const cases = `*final*) echo '${JSON.stringify(final)}';; *) ${otherwise};;`
  return openSource({ kind: "command" }, `while read line; do case $line in ${cases} esac; done`)
}

live("a program that offers parts serves those that have the wanted hash", function*() {
  const answering = (found) => sourceWith({ height: 1, parts: true }, `echo '${JSON.stringify({ part: found })}'`)
  const source = yield* answering(part)
  assert.deepStrictEqual(yield* source.part(hash), Option.some(part))
  assert.deepStrictEqual(yield* source.part(keccak256("0x")), Option.none())
  assert.deepStrictEqual(yield* (yield* answering(null)).part(hash), Option.none())
})

live("a program that offers no parts never gets the request", function*() {
  for (const parts of [undefined, false]) {
    const source = yield* sourceWith({ height: 1, parts }, "exit 1")
    assert.include((yield* Effect.flip(source.part(hash))).reason, `lacks "parts": true`)
    assert.strictEqual(yield* source.finalHeight, 1)
  }
})

live("a request is repeated after the program's error, and after its end", function*() {
  const block = { height: 1, hash, parentHash: hash, stateRoot: hash, gas: "7", timestamp: "0" }
  const flaky = `[ "$failed" ] && { echo '${
    JSON.stringify(block)
  }'; continue; }; failed=1; echo '{"error": "bad gateway"}'`
  assert.strictEqual((yield* (yield* sourceWith({ height: 1 }, flaky)).block(1)).gas, 7n)
  const ending = yield* openSource({ kind: "command" }, `read line; echo '{"height": 1}'; read line; exit 1`)
  assert.deepStrictEqual(yield* Effect.replicateEffect(ending.finalHeight, 2), [1, 1])
})

live("the first witness deletes the one that a killed validator has left behind", function*() {
  const abandoned = mkdtempSync(join(temporaryDisk(), "lignum-scratch-"))
  const source = yield* sourceWith({ height: 1 }, `echo '{"file": false}'`)
  yield* Stream.runDrain(source.witness([{ height: 1 }]))
  assert.isFalse(existsSync(abandoned))
})

live("a lookup that hangs holds up no other request", function*() {
  const source = yield* sourceWith({ height: 1, parts: true }, "read never")
  yield* source.finalHeight
  yield* Effect.forkScoped(source.part(hash), { startImmediately: true })
  assert.strictEqual(yield* source.finalHeight, 1)
})

live("a program may state its head with its final block, and gets no further request for it", function*() {
  for (const [head, height] of [[9, 9], [undefined, 5], [2, 5]]) {
    assert.deepStrictEqual(yield* (yield* sourceWith({ height: 5, head }, "exit 1")).head, { height })
  }
})

live("an answer with a malformed field fails, and names the field", function*() {
  const fields = { hash: "sha256", head: -1, gasLimit: "many", parts: 3, usage: {}, tracers: [] }
  yield* Effect.forEach(
    Object.entries(fields),
    Effect.fnUntraced(function*([name, value]) {
      const source = yield* sourceWith({ height: 5, [name]: value }, "exit 1")
      assert.include((yield* Effect.flip(source.finalHeight)).reason, `${name}:`)
    }),
    { concurrency: "unbounded" }
  )
})

live("a program may name its final block by hash", function*() {
  const anchor = { height: 1, hash }
  for (const [stated, wanted] of [[hash, anchor], [`0x${hash.slice(2).toUpperCase()}`, anchor], [undefined]]) {
    assert.deepStrictEqual((yield* (yield* sourceWith({ height: 1, hash: stated }, "exit")).final)?.anchor, wanted)
  }
})
