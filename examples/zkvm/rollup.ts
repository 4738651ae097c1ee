/**
 * The sequencer. `POST /` takes a transfer, and `GET /` shows the balances and how far the rollup is.
 */
import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import { Effect, Layer, Schema } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { readValidatorKey, runMain, startSequencer } from "lignum/rollup"
import { createServer } from "node:http"
import { Balances, Data, execute, genesisBalances, rootsOf, Transfer } from "./payments.ts"

/** `blockGas` of rollup.json. */
const transfersInBlock = 8

const makeBlock = (balances: Balances, waiting: ReadonlyArray<Transfer>, price: bigint) => {
  const after = execute({ balances, transfers: waiting.slice(0, transfersInBlock) }, price)
  return {
    state: after.balances,
    proverGas: BigInt(after.transfers.length),
    transactionsRoot: rootsOf(after).transactionsRoot,
    data: Schema.encodeSync(Data)({ balances, transfers: after.transfers }),
    used: transfersInBlock
  }
}

const program = Effect.gen(function*() {
  const rollup = yield* startSequencer("rollup.json", {
    state: Balances,
    input: Transfer,
    genesisState: genesisBalances,
    stateRoot: (balances) => rootsOf({ balances, transfers: [] }).stateRoot,
    execute: (balances, waiting, { proverPrice }) => Effect.sync(() => makeBlock(balances, waiting, proverPrice)),
    validators: [yield* readValidatorKey("validator.key")]
  })

  const show = Effect.gen(function*() {
    const { header, state } = yield* rollup.present
    const { tip } = yield* rollup.view.present
    return HttpServerResponse.jsonUnsafe({ balances: state.map(String), block: header.number, settled: tip.number })
  })
  const add = Effect.gen(function*() {
    const { text } = yield* HttpServerRequest.HttpServerRequest
    yield* rollup.submit(yield* Schema.decodeEffect(Schema.fromJsonString(Transfer))(yield* text))
    return HttpServerResponse.empty({ status: 202 })
  }).pipe(
    Effect.catchTag("SchemaError", ({ message }) => Effect.succeed(HttpServerResponse.text(`${message}\n`, { status: 400 })))
  )

  const routes = Layer.mergeAll(HttpRouter.add("GET", "/", show), HttpRouter.add("POST", "/", add))
  const server = NodeHttpServer.layer(createServer, { host: "127.0.0.1", port: 8080 })
  yield* Layer.launch(Layer.provide(HttpRouter.serve(routes), server))
})

runMain(program)
