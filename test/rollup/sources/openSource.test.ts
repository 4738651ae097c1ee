import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { openSource } from "../../../src/rollup/sources/openSource.ts"

for (
  const [kind, node, words] of [
    ["evm", "command: http://127.0.0.1:1/SECRET", /give a program/],
    ["command", "command: ", /give a program/],
    ["cometbft", "python3 source.py", /write "command:" before/],
    ["evm", "http://127.0.0.1:1/one,http://127.0.0.1:2/SECRET", /only one L2 node/]
  ]
) {
  it.effect(`refuses "${node}" for the kind ${kind}`, () =>
    Effect.gen(function*() {
      const { message } = yield* Effect.flip(openSource({ kind }, node))
      assert.match(message, words)
      assert.notInclude(message, "SECRET")
    }).pipe(Effect.scoped, Effect.provide(NodeFileSystem.layer)))
}
