/** anvil has reth's tracers, the crate revm-inspectors. `test/e2e/evm/Surcharges.long.test.ts` tries geth. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect, Logger, Record, Schema, Stream } from "effect"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { addressOf, precompiles } from "../../../src/rollup/sources/CallCounter.ts"
import { metered } from "../../../src/rollup/sources/Metered.ts"
import { openSource } from "../../../src/rollup/sources/openSource.ts"
import { sampleTracers } from "../../../src/rollup/sources/TracerSamples.ts"
import { keepCheckingSource } from "../../../src/rollup/validator/SourceFitness.ts"

const schedule = { SHA256: 2, BLS12_PAIRING_CHECK: 3, BULK_CALLS: 3 }

const test = (name, body) =>
  it.live(name, () =>
    Effect.gen(function*() {
      const { url } = yield* Anvil.start({ port: 0, chainId: 7 })
      yield* body(yield* openSource({ kind: "evm", finality: "latest" }, url))
    }).pipe(Effect.provide([NodeServices.layer, Alarms.layer, Logger.layer([])])))

test("a validator warns of a client that miscounts SELFDESTRUCT, and goes on counting", function*(source) {
  yield* source.evm(Schema.Unknown, "evm_mine", [])
  yield* Effect.forkScoped(keepCheckingSource(source, {}, () => ({ schedule })))
  const alarms = Stream.filter(
    Stream.flattenIterable((yield* Alarms).changes),
    ({ cause }) => cause.subject === "tracers"
  )
  const [{ cause }] = yield* Stream.runCollect(Stream.take(alarms, 1))
  expect(cause).toMatchObject({
    _tag: "SourceUnfit",
    reason: expect.stringMatching(/geth: it miscounts calls that end in SELFDESTRUCT$/)
  })
  expect(yield* metered(source, schedule).block(1)).toMatchObject({ surcharge: 0n })
})

test("it finds each precompile that a tracer omits for its empty account", function*({ evm }) {
  // A STAND-IN for revm-inspectors 0.44.2, which is newer than anvil's.
  const withoutEmpty = Record.filter(({ balance = 0, nonce = 0 }) => BigInt(balance) > 0n || nonce > 0)
  const newer = (schema, method, params) =>
    Effect.map(
      evm(schema, method, params),
      (answer) => params[2]?.tracer === "prestateTracer" ? withoutEmpty(answer) : answer
    )
  const omittedAfterFunding = Effect.fnUntraced(function*(name) {
    yield* evm(Schema.Unknown, "anvil_setBalance", [addressOf(precompiles[name]), "0x1"])
    return (yield* sampleTracers(newer, Object.keys(schedule))).mismatches.filter((text) => text.includes("omits"))
  })
  expect(yield* omittedAfterFunding("SHA256")).toEqual(["its prestateTracer omits BLS12_PAIRING_CHECK"])
  expect(yield* omittedAfterFunding("BLS12_PAIRING_CHECK")).toEqual([])
})
