/**
 * A rollup that counts. `POST /` adds a number to the counter, and `GET /` shows how far the rollup is.
 */
import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import { Effect, Layer, Schema } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { poseidon2Node } from "lignum/domain"
import { readValidatorKey, runMain, startSequencer } from "lignum/rollup"
import { createServer } from "node:http"

const Increment = Schema.NumberFromString.check(Schema.isInt(), Schema.isBetween({ minimum: 1, maximum: 1_000 }))

const program = Effect.gen(function*() {
  const rollup = yield* startSequencer("rollup.json", {
    state: Schema.BigInt,
    input: Schema.BigInt,
    genesisState: 0n,
    stateRoot: (counter) => poseidon2Node([counter, 0n, 0n, 0n]),
    // Must follow the same rules as counter.circom. A block that breaks them is never proven.
    execute: (counter, [increment = 0n]) =>
      Effect.succeed({
        state: counter + increment,
        proverGas: increment,
        data: { counter: String(counter), increments: String(increment) },
        // Each block takes one number, and leaves the others to the next blocks.
        used: 1
      }),
    validators: [yield* readValidatorKey("validator.key")]
  })

  const show = Effect.gen(function*() {
    const { header, state } = yield* rollup.present
    const { tip } = yield* rollup.view.present
    return HttpServerResponse.jsonUnsafe({ counter: String(state), block: header.number, settled: tip.number })
  })
  const add = Effect.gen(function*() {
    const { text } = yield* HttpServerRequest.HttpServerRequest
    yield* rollup.submit(BigInt(yield* Schema.decodeUnknownEffect(Increment)(yield* text)))
    return HttpServerResponse.empty({ status: 202 })
  }).pipe(
    Effect.catchTag(
      "SchemaError",
      ({ message }) => Effect.succeed(HttpServerResponse.text(`${message}\n`, { status: 400 }))
    )
  )

  const routes = Layer.mergeAll(HttpRouter.add("GET", "/", show), HttpRouter.add("POST", "/", add))
  yield* Layer.launch(
    Layer.provide(HttpRouter.serve(routes), NodeHttpServer.layer(createServer, { host: "127.0.0.1", port: 8080 }))
  )
})

runMain(program)
