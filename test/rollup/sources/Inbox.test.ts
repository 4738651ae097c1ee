// @module-tag realtime
import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { assert, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { noInbox } from "../../../src/domain/Block.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { genesisBatch } from "../../../src/domain/source/Batch.ts"
import { openSource } from "../../../src/rollup/sources/openSource.ts"
import { findStart, SourceSection } from "../../../src/rollup/sources/SourceSection.ts"

const hash = toHex32(2n ** 256n - 1n)
const block = { height: 1, hash, parentHash: hash, stateRoot: hash, gas: "1", timestamp: "1" }

const live = (name, test) =>
  it.live(name, () => Effect.gen(test).pipe(Effect.scoped, Effect.provide(NodeFileSystem.layer)))

const inboxOf = Effect.fnUntraced(function*(rules, inbox) {
  const command = `while read line; do echo '${JSON.stringify({ ...block, inbox })}'; done`
  const source = yield* openSource({ kind: "command", ...rules }, command)
  return genesisBatch(yield* source.block(1), 1n).header.inbox
})

live("a rollup that has not asked for an inbox keeps its headers, whatever the command states", function*() {
  for (const stated of [hash, "no hash"]) assert.strictEqual(yield* inboxOf({}, stated), noInbox)
})

live("a rollup that has asked for an inbox takes no block without one", function*() {
  assert.strictEqual(yield* inboxOf({ inbox: true }, hash), hash)
  assert.include((yield* Effect.flip(inboxOf({ inbox: true }, undefined))).message, "inbox")
  assert.throws(() => Schema.decodeSync(SourceSection)({ kind: "evm", inbox: true }), "only for the kind command")
})

live("the start makes the choice final", function*() {
  const refusal = (section) => Effect.flip(findStart({ name: "rollup.json" }, section, undefined))
  assert.include((yield* refusal({ inbox: true, start: block })).message, "set `source.inbox` to false")
  assert.include((yield* refusal({ start: { ...block, inbox: hash } })).message, "set `source.inbox` to true")
})
