// @module-tag realtime
/** How an embedded node fails. `runNode.slow.test.ts` has two that settle. */
import { assert, it } from "@effect/vitest"
import { Context, Effect, Layer, Logger, Stream } from "effect"
import { once } from "node:events"
import { createServer } from "node:http"
import { vi } from "vitest"
import { l1Accounts } from "../../../src/devnet/Chain.ts"
import * as ModelProofs from "../../../src/laboratory/ModelProofs.ts"
import { writePrivateFile } from "../../../src/platform/config/PrivateFile.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { ConfigurationUnusable, Prover, ProverFailed } from "../../../src/prover/index.ts"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { useFolder } from "../../support/files.ts"
import { least, leastJoin } from "./configurations.ts"

const { at, write } = useFolder()

const failureOf = (layer) => Effect.flip(Effect.scoped(Layer.build(layer)))

it.live("a wrong field fails the layer, whatever the variables of `lignum node` say", () =>
  Effect.gen(function*() {
    yield* Effect.acquireRelease(
      Effect.sync(() => vi.stubEnv("LIGNUM_PROVING_WORKERS", "2")),
      () => Effect.sync(vi.unstubAllEnvs)
    )
    const error = yield* failureOf(Prover.layer({ ...least, proving: { workers: 0 } }))
    assert.instanceOf(error, ConfigurationUnusable)
    assert.match(error.message, /^cannot use the configuration of `Prover\.layer`: proving\.workers/)
    assert.match(
      (yield* failureOf(Prover.layer({ data: at("data") }))).message,
      /name the rollup's join\.json as `join`/
    )
    assert.match((yield* failureOf(Prover.layer(least, { strategy: "greedy" }))).message, /belongs in `work\.strategy`/)
  }))

it.live("the error of the program's proof system stays its own", () =>
  Effect.gen(function*() {
    const proofSystem = Layer.effectDiscard(Effect.fail("no GPU"))
    assert.strictEqual(yield* failureOf(Prover.layer(least, { proofSystem })), "no GPU")
  }))

it.live("a node whose provider turns out to serve another chain stops by itself, and tells the program's logger", () =>
  Effect.gen(function*() {
    const [port, api] = yield* freePorts(2)
    const url = `http://127.0.0.1:${port}`
    const verifier = { id: 1, verifier: leastJoin.vault, verifyingKeys: ModelProofs.modelVerifyingKeys("groth16", "") }
    const addressesFile = write("addresses.json", {
      ...leastJoin,
      chainId: 31_337,
      proofSystems: { groth16: verifier }
    })
    yield* writePrivateFile(at("l1.key"), l1Accounts.proverKey)
    const l1 = { url, addressesFile, keyFile: at("l1.key") }
    const config = { ...least, data: at("data"), l1, ledger: { url }, proving: {}, api: { port: api } }
    const log = []
    const layer = Prover.layer(config, { proofSystem: ModelProofs.layer() })
    const built = yield* Layer.build(
      Layer.provide(layer, Logger.layer([Logger.make(({ message }) => log.push(String(message)))]))
    )
    const prover = Context.get(built, Prover)
    assert.isNull((yield* prover.status).chain)
    const answer = Effect.tryPromise(() => fetch(`http://127.0.0.1:${api}/api/v1/openapi.json`))
    assert.strictEqual((yield* answer).status, 200)

    const provider = createServer(async (request, response) => {
      const { id, method } = JSON.parse(Buffer.concat(await Array.fromAsync(request)).toString() || "{}")
      const result = method === "eth_chainId" ? "0x5" : { number: "0x1", hash: leastJoin.genesis, timestamp: "0x1" }
      response.setHeader("content-type", "application/json").end(JSON.stringify({ jsonrpc: "2.0", id, result }))
    })
    yield* Effect.addFinalizer(() => Effect.sync(() => provider.close().closeAllConnections()))
    yield* Effect.promise(() => once(provider.listen(port, "127.0.0.1"), "listening"))
    // A program that waits for anything else learns of the failure, too.
    const waits = [prover.failure, Stream.runDrain(prover.events), prover.earnings]
    const [error, ...others] = yield* Effect.forEach(waits, Effect.flip, { concurrency: "unbounded" })
    assert.deepStrictEqual(others, [error, error])
    assert.instanceOf(error, ProverFailed)
    assert.match(`${error.code} ${error.message}`, /^\w+ .*chain 5/)
    assert.include(log, `the node stops: ${error.message}`)
    yield* Effect.flip(answer)
  }).pipe(Effect.provide(NodeServices.layer)))
