/** The refusals are those of geth's other ports. */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { cureOf } from "../../../src/domain/Condition.ts"
import { faultOfNode } from "../../../src/rollup/sources/Source.ts"
import { examineSource } from "../../../src/rollup/sources/SourceCheck.ts"

it.effect.each([
  [401, "missing token", /Engine API/],
  [404, "404 page not found", /Check the port/],
  [401, "bad key", /password or API key/]
])("L1 and the source get the same advice for %s", ([status, text, advice]) =>
  Effect.gen(function*() {
    const reason = `eth_chainId failed: status ${status}, and no JSON-RPC: ${text}`
    const [finding] = yield* examineSource({ finalHeight: Effect.fail(faultOfNode(reason)) }, {})
    expect(finding.cure).toMatch(advice)
    expect(cureOf({ _tag: "SourceDown", reason })).toMatch(advice)
    expect(cureOf({ _tag: "L1Unavailable", reason: `HTTP status ${status}: ${text}` })).toMatch(advice)
  }))
