import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Logger } from "effect"
import { unpatchedWarning } from "../../../src/platform/process/NodeChoice.ts"
import { NodeWarning, warnOfNode } from "../../../src/platform/process/WarnOfNode.ts"
import { Prover, runHost, runNode } from "../../../src/prover/index.ts"
import { postRollup, startSequencer, startValidator } from "../../../src/rollup/index.ts"

const absent = "/no/such/file"

const warningsOf = Effect.fnUntraced(function*(program) {
  const warnings = []
  const logger = Logger.make(({ logLevel, message }) => logLevel === "Warn" && warnings.push(String(message)))
  yield* Effect.exit(Effect.provide(Effect.scoped(program), [Logger.layer([logger]), NodeServices.layer]))
  return warnings
})

it.live.each([
  ["Prover.layer", () => Layer.build(Prover.layer({ data: absent }))],
  ["runNode", () => runNode(absent)],
  ["runHost", () => runHost({})],
  ["postRollup", () => postRollup(absent, { host: "127.0.0.1", port: 0 })],
  ["startSequencer", () => startSequencer(absent, {})],
  ["startValidator", () => startValidator({ join: absent })]
])("%s warns of an unpatched Node before it starts", ([, start]) =>
  Effect.gen(function*() {
    const warning = unpatchedWarning("26.11.0")
    assert.deepStrictEqual(yield* warningsOf(Effect.provideService(start(), NodeWarning, warning)), [warning])
  }))

it.live("the warning is about the Node of this process", () =>
  Effect.gen(function*() {
    const expected = unpatchedWarning(process.versions.node)
    assert.deepStrictEqual(yield* warningsOf(warnOfNode), expected === undefined ? [] : [expected])
  }))
