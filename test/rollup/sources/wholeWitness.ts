/** How version 0.7.0 made a block's entry in a witness file, with all of it in memory. The bytes must stay the same. */
import { Duration, Effect, Schema } from "effect"
import { toHex } from "viem/utils"
import { WitnessPiece } from "../../../src/rollup/sources/ExecutionWitness.ts"
import type { Call } from "../../../src/rollup/sources/JsonRpc.ts"

const partsAtOnce = 2_048

function* sortedList(name: string, unordered: WitnessPiece["keys"]): Generator<string> {
  const parts = Object.values(unordered ?? []).toSorted()
  yield `,"${name}":[`
  for (let at = 0; at < parts.length; at += partsAtOnce) {
    if (at > 0) yield ","
    yield JSON.stringify(parts.slice(at, at + partsAtOnce)).slice(1, -1)
  }
  yield "]"
}

export const wholeEntry = Effect.fnUntraced(function*(call: Call, height: number) {
  const witness = yield* call(WitnessPiece, "debug_executionWitness", [toHex(height)], { within: Duration.minutes(5) })
  const block = yield* call(Schema.String, "debug_getRawBlock", [toHex(height)])
  const start = `{"block":${JSON.stringify(block)},"witness":{"headers":${JSON.stringify(witness.headers ?? [])}`
  const lists = (["codes", "state", "keys"] as const).flatMap((name) => [...sortedList(name, witness[name])])
  return Buffer.concat([start, ...lists, "}}"].map((text) => Buffer.from(text)))
})
