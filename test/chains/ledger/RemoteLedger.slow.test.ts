// @module-tag realtime
/** A ledger over HTTP, whose server may be slow, broken or something else. */
import { assert, describe, it } from "@effect/vitest"
import { Context, type Duration, Effect, Exit, Fiber, Layer, Schema, Scope, Stream } from "effect"
import { HttpClient, HttpClientResponse, HttpRouter, type HttpServerRequest, HttpServerResponse } from "effect/http"
import { TestClock } from "effect/testing"
import { execFile } from "node:child_process"
import { once } from "node:events"
import { createServer } from "node:net"
import { promisify } from "node:util"
import { gzipSync } from "node:zlib"
import { Header } from "../../../src/domain/Block.ts"
import { followBlocks } from "../../../src/chains/ledger/LedgerFollower.ts"
import { LedgerSource } from "../../../src/chains/ledger/LedgerSource.ts"
import * as RemoteLedger from "../../../src/chains/ledger/RemoteLedger.ts"
import { serveLedger } from "../../../src/rollup/ledger/LedgerServer.ts"
import { listenHttp } from "../../../src/platform/net/HttpListener.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { blocks, hasty, n, withLedger } from "../../devnet/ledger/devnet.ts"

const bytes = (text: string) => new TextEncoder().encode(text)

/** Why a ledger that always gives the same answer is unavailable, for a single answer and for a stream. */
const reasonsOf = (answer: () => HttpServerResponse.HttpServerResponse, patience: Duration.Input = 0) =>
  Effect.gen(function*() {
    const client = HttpClient.make((request) =>
      Effect.sync(() => HttpServerResponse.toClientResponse(answer(), { request }))
    )
    const ledger = yield* Effect.provideService(
      RemoteLedger.make("http://ledger.example/secret-key"),
      HttpClient.HttpClient,
      client
    )
    const asking = yield* Effect.forkChild(
      Effect.all([Effect.flip(ledger.witness(n(7))), Effect.flip(Stream.runDrain(ledger.blocks(n(7))))], {
        concurrency: 2
      })
    )
    yield* TestClock.adjust(patience)
    return (yield* Fiber.join(asking)).map(({ reason }) => reason)
  })

/** The witness file of a server that writes its answer itself. */
const fileFrom = Effect.fnUntraced(function*(answer) {
  const server = createServer((socket) => socket.once("data", () => answer(socket))).listen(0, "127.0.0.1")
  yield* Effect.addFinalizer(() => Effect.sync(() => server.close()))
  yield* Effect.promise(() => once(server, "listening"))
  const services = yield* Layer.build(RemoteLedger.layer(`http://127.0.0.1:${server.address().port}`))
  return Context.get(services, LedgerSource).witnessFile(n(1))
})

/** The first line that a server gets from a process which asks it for the genesis. The server is its proxy, too. */
const requestWith = async (variables: object) => {
  let line = ""
  const server = createServer((socket) => socket.once("data", (bytes) => socket.end(void (line = String(bytes)))))
  await once(server.listen(0, "127.0.0.1").unref(), "listening")
  const url = `http://127.0.0.1:${server.address().port}`
  const code = `
    import { Effect } from "effect"
    import { layerHttp, make } from "./src/chains/ledger/RemoteLedger.ts"
    await Effect.runPromiseExit(Effect.provide(Effect.flatMap(make("${url}"), ({ genesis }) => genesis), layerHttp))`
  const options = { cwd: packageRoot, env: { HTTP_PROXY: url, ...variables } }
  await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", code], options)
  server.close()
  return line.split("\r")[0]
}

describe("RemoteLedger", () => {
  it("uses the proxy of HTTP_PROXY, but only if Node is told to", async () => {
    assert.match(await requestWith({ NODE_USE_ENV_PROXY: "1" }), /^GET http:\/\/127\.0\.0\.1:\d+\/\S*genesis /)
    assert.match(await requestWith({}), /^GET \/\S*genesis /)
  })

  for (const size of [65_536, 100_000, 131_072, 300_000]) {
    it.live(`slowly reads ${size} bytes from a server that closes each connection, as Python's does`, () =>
      Effect.gen(function*() {
        const file = yield* fileFrom((socket) => {
          socket.write(`HTTP/1.0 200 OK\r\nContent-Length: ${size}\r\n\r\n`)
          setTimeout(() => socket.write("x"), 20)
          setTimeout(() => socket.end("x".repeat(size - 1)), 40)
        })
        const chunks = yield* Stream.runCollect(Stream.tap(file, () => Effect.sleep(100)))
        assert.lengthOf(Buffer.concat(chunks), size)
      }).pipe(Effect.scoped))
  }

  it.live("unpacks what a proxy has compressed, and reports it if that is cut short", () =>
    Effect.gen(function*() {
      const head = Buffer.from("HTTP/1.0 200 OK\r\nContent-Encoding: gzip\r\n\r\n")
      const packed = gzipSync("x".repeat(500_000))
      const read = (body) =>
        Effect.flatMap(fileFrom((socket) => socket.end(Buffer.concat([head, body]))), Stream.runCollect)
      assert.strictEqual(Buffer.concat(yield* read(packed)).toString(), "x".repeat(500_000))
      assert.include((yield* Effect.flip(read(packed.subarray(0, -20)))).reason, "unexpected end of file")
    }).pipe(Effect.scoped))

  for (const end of ["end", "resetAndDestroy"]) {
    it.live(`reports a file that breaks off by ${end}, also while the reader is busy`, () =>
      Effect.gen(function*() {
        const file = yield* fileFrom((socket) => {
          socket.write("HTTP/1.0 200 OK\r\nContent-Length: 100\r\n\r\nthe start")
          setTimeout(() => socket[end](), 40)
        })
        const failure = yield* Effect.flip(Stream.runForEach(file, () => Effect.sleep(100)))
        assert.strictEqual(failure._tag, "LedgerUnavailable")
        assert.notInclude(failure.reason, "sent nothing")
      }).pipe(Effect.scoped))
  }

  it.live("tells an invalid answer from none", () =>
    Effect.scoped(Effect.gen(function*() {
      const isInvalid = Effect.fnUntraced(function*(body: object) {
        const client = HttpClient.make((request) =>
          Effect.succeed(HttpClientResponse.fromWeb(request, Response.json(body)))
        )
        const ledger = yield* Effect.provideService(
          RemoteLedger.make("http://ledger.example"),
          HttpClient.HttpClient,
          client
        )
        return (yield* Effect.flip(ledger.genesis)).invalid === true
      })
      assert.deepStrictEqual([yield* isInvalid({ number: 0 }), yield* isInvalid({ reason: "not yet" })], [true, false])
    })))

  for (
    const [what, answer, why] of [
      [
        "the ledger's own reason",
        () => HttpServerResponse.jsonUnsafe({ reason: "the newest block\nis 6" }, { status: 503 }),
        "the newest block is 6"
      ],
      [
        "a proxy's error",
        () => HttpServerResponse.text("<h1>Bad Gateway</h1>", { status: 502 }),
        "it answered with status 502: Bad Gateway"
      ],
      ["a web page", () => HttpServerResponse.text("<!doctype html>"), "its answer does not follow the protocol"],
      ["other JSON", () => HttpServerResponse.jsonUnsafe({ number: 7 }), "its answer does not follow the protocol"],
      [
        "an endless answer",
        () => HttpServerResponse.stream(Stream.forever(Stream.succeed(new Uint8Array(1_048_576).fill(32)))),
        /more than \d+ (bytes|characters)/
      ]
    ] as const
  ) {
    it.effect(`reports ${what}`, () => Effect.map(reasonsOf(answer), (reasons) => {
      for (const reason of reasons) {
        assert.match(reason, /^ledger\.example: /)
        if (typeof why === "string") assert.include(reason, why)
        else assert.match(reason, why)
      }
    }))
  }

  it.effect("gives up a server that sends nothing, or too slowly", () =>
    Effect.gen(function*() {
      assert.deepStrictEqual(yield* reasonsOf(() => HttpServerResponse.stream(Stream.never), "1 minute"), [
        "ledger.example: it did not answer within 1m",
        "ledger.example: it sent nothing for 30s"
      ])
      const slowly = Stream.map(Stream.tick("20 seconds"), () => bytes(" "))
      const [answer] = yield* reasonsOf(() => HttpServerResponse.stream(Stream.take(slowly, 10)), "4 minutes")
      assert.strictEqual(answer, "ledger.example: it did not answer within 1m")
    }))

  it.effect("waits for a long answer on a slow line", () =>
    Effect.gen(function*() {
      const padding = Stream.map(Stream.tick("20 seconds"), () => bytes(" ".repeat(500_000)))
      const slowly = Stream.concat(Stream.take(padding, 10), Stream.succeed(bytes(`{ "reason": "the end" }`)))
      const [answer] = yield* reasonsOf(() => HttpServerResponse.stream(slowly), "4 minutes")
      assert.strictEqual(answer, "ledger.example: the end")
    }))

  it.live("sends the password in its address as a header, and shows it to nobody", () =>
    Effect.gen(function*() {
      const refuse = ({ headers }: HttpServerRequest.HttpServerRequest) =>
        Effect.succeed(
          HttpServerResponse.jsonUnsafe({ reason: `no entry with ${headers["authorization"]}` }, { status: 401 })
        )
      const { host } = new URL(
        yield* listenHttp(
          HttpRouter.add("GET", "/key/genesis", refuse),
          { host: "127.0.0.1", port: 0 },
          { connections: 10 }
        )
      )
      const ledger = Context.get(
        yield* Layer.build(RemoteLedger.layer(`http://me:my%20secret@${host}/key`)),
        LedgerSource
      )
      assert.strictEqual(
        (yield* Effect.flip(ledger.genesis)).reason,
        `${host}: no entry with Basic ${Buffer.from("me:my secret").toString("base64")}`
      )
    }).pipe(Effect.scoped))

  it.live("follows no redirect, which could lead into the operator's own network", () =>
    Effect.gen(function*() {
      let reached = false
      const own = HttpRouter.add(
        "GET",
        "/own",
        Effect.sync(() => {
          reached = true
          return HttpServerResponse.empty()
        })
      )
      const routes = Layer.merge(own, HttpRouter.add("GET", "/genesis", HttpServerResponse.redirect("/own")))
      const url = yield* listenHttp(routes, { host: "127.0.0.1", port: 0 }, { connections: 10 })
      const ledger = Context.get(yield* Layer.build(RemoteLedger.layer(url)), LedgerSource)
      assert.include((yield* Effect.flip(ledger.genesis)).reason, "it answered with status 302")
      assert.isFalse(reached)
    }).pipe(Effect.scoped))

  it.live("reads the devnet's ledger over the network, also after the server was restarted", () =>
    withLedger(
      Effect.gen(function*() {
        const first = yield* Scope.make()
        const url = yield* Scope.provide(serveLedger({ at: { host: "127.0.0.1", port: 0 } }), first)
        const remote = Context.get(yield* Layer.build(RemoteLedger.layer(url)), LedgerSource)
        const reading = yield* Effect.forkChild(
          followBlocks(remote, { from: () => n(0) }).pipe(Stream.take(40), Stream.runCollect)
        )
        yield* remote.blocks(n(10)).pipe(Stream.take(1), Stream.runDrain)
        yield* Scope.close(first, Exit.void)
        assert.include((yield* Effect.flip(remote.genesis)).message, "ECONNREFUSED")
        yield* serveLedger({ at: { host: "127.0.0.1", port: Number(new URL(url).port) } })
        const encode = Schema.encodeSync(Schema.Array(Header))
        assert.deepStrictEqual(
          encode(yield* Fiber.join(reading)),
          encode((yield* blocks(0, 40)).map(({ header }) => header))
        )
      }).pipe(Effect.scoped),
      { config: hasty }
    ))
})
