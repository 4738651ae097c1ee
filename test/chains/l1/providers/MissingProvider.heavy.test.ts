// @module-tag realtime
/** A node that starts while one of its two providers is down: on the real contracts, in virtual time. */
import { assert, it } from "@effect/vitest"
import { Duration, Effect, Logger, Option, References, Stream } from "effect"
import { pad, toFunctionSelector } from "viem"
import { withVirtualRollup } from "../../../../bench/requests/VirtualRollup.ts"
import { ProviderError } from "../../../../src/chains/l1/providers/Provider.ts"

const options = { seed: "missing", blockTime: Duration.seconds(30), checkpointInterval: 1, blocksPerUpdate: 1 }
const down = () => Effect.fail(new ProviderError({ reason: "connection refused" }))

const withCodes = (program) => {
  const codes = new Set()
  const logger = Logger.make(({ fiber }) => void codes.add(fiber.getRef(References.CurrentLogAnnotations)["code"]))
  return withVirtualRollup(options, (rollup) => program(rollup, codes), Logger.layer([logger]))
}

it(
  "proves at once, names the provider, and signs only after two minutes",
  { timeout: 120_000 },
  () =>
    withCodes(Effect.fnUntraced(function*(rollup, codes) {
      const block = yield* rollup.postCheckpoint
      const alarms = yield* rollup.startNode([down, rollup.anvil])
      yield* Effect.sleep("110 seconds")
      assert.include(codes, "ProofMade")
      assert.notInclude(codes, "TransactionSent")
      const raised = Option.getOrThrow(yield* Stream.runHead(alarms.changes)).map(({ cause }) => cause)
      assert.deepInclude(raised.find(({ _tag }) => _tag === "ProviderFailing"), { provider: "provider-1" })
      yield* Effect.sleep("70 seconds")
      assert.strictEqual(yield* rollup.tip, block)
    }))
)

it(
  "reads no events while the only provider names another state update",
  { timeout: 120_000 },
  () =>
    withCodes(Effect.fnUntraced(function*(rollup) {
      const methods = new Set()
      const lying = (request) => {
        methods.add(request.method)
        const isForOffice = request.params?.[0]?.data === toFunctionSelector("stateUpdate()")
        return isForOffice ? Effect.succeed(pad("0xbad0")) : rollup.anvil(request)
      }
      yield* rollup.startNode([down, lying])
      yield* Effect.sleep("110 seconds")
      assert.include(methods, "eth_call")
      assert.notInclude(methods, "eth_getLogs")
    }))
)
