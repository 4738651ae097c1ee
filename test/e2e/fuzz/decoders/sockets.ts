/**
 * What strangers send to the ports of this machine, over real sockets.
 */
import { Effect, Layer, Redacted, Stream } from "effect"
import { createConnection, createServer, type AddressInfo, type Socket } from "node:net"
import { connect } from "node:tls"
import { BlockNumber, ProverGas } from "../../../../src/domain/Amount.ts"
import { quote } from "../../../../src/domain/fees/Quote.ts"
import { devnetPriceRule as rule } from "../../../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { FeeController, FeeControllerRpcs } from "../../../../src/prover/roles/fees/FeeController.ts"
import { PriceView } from "../../../../src/prover/roles/fees/PriceFollower.ts"
import { callOverHttp, serveOverHttp } from "../../../../src/prover/rpc/HttpRpc.ts"
import { dial, listen, protocolOf, type Secret } from "../../../../src/platform/net/SecureSocket.ts"
import type { Decoder } from "../Decoder.ts"
import { type Json, print } from "../Json.ts"

/** Sends bytes and nothing more. Answers what came until the other side closed. */
const send = (port: number, bytes: Uint8Array): Effect.Effect<Buffer> =>
  Effect.callback((resume) => {
    const answer: Array<Buffer> = []
    const socket: Socket = createConnection(port, "127.0.0.1", () => socket.end(bytes))
    socket.on("data", (chunk) => answer.push(chunk)).on("error", () => undefined).once(
      "close",
      () => resume(Effect.succeed(Buffer.concat(answer)))
    )
    return Effect.sync(() => socket.destroy())
  })

/** Now and then a client of ours must be served as ever. */
const everySoOften = (check: Effect.Effect<unknown, unknown>) => {
  let calls = 0
  return Effect.suspend(() => calls++ % 200 === 0 ? Effect.orDie(check) : Effect.void)
}

const textOf = (json: Json | undefined): string =>
  json === undefined ? "" : json.kind === "string" ? json.value : print(json)
const memberOf = (json: Json, name: string): Json | undefined =>
  json.kind === "object" ? json.members.findLast(([each]) => each === name)?.[1] : undefined

export const httpRequest: Decoder = {
  name: "http-request",
  source: "any program on this machine: requests for quotes, up to the answer",
  real: true,
  open: Effect.gen(function*() {
    const header = { number: BlockNumber.make(7), proverPrice: rule.floor, signalMultiplier: 1_000_000n }
    const view = new PriceView({
      block: header.number,
      price: header.proverPrice,
      signalMultiplier: 1_000_000n,
      unproven: ProverGas.make(0n),
      flagging: null
    })
    const fees = Layer.succeed(FeeController, {
      quote: ({ proverGas, ...asked }) =>
        Effect.sync(() => quote(header, proverGas, { rule, blockGas: ProverGas.make(32_000n), ...asked })),
      changes: () => Stream.succeed(view)
    })
    const url = yield* Effect.orDie(Effect.provide(serveOverHttp(FeeControllerRpcs, FeeController, 0), fees))
    const port = Number(new URL(url).port)
    const alive = everySoOften(
      callOverHttp(FeeControllerRpcs, url, (client) => client.quote({ proverGas: ProverGas.make(16_000n), blocks: 3 }))
    )
    const request = (tag: string, payload: unknown) => ({
      start: "POST /rpc HTTP/1.1",
      headers: { Host: `127.0.0.1:${port}`, "Content-Type": "application/ndjson", Connection: "close" },
      body: [{ _tag: "Request", id: "1", tag, payload, headers: [] }]
    })
    return {
      samples: [
        request("quote", {
          proverGas: "16000",
          blocks: 10,
          overdue: "32000",
          highestSignal: "2000000"
        }),
        request("quote", { proverGas: "16000", blocks: 1 }),
        request("changes", null)
      ],
      words: [
        "Transfer-Encoding",
        "chunked",
        "Content-Length",
        "Expect",
        "100-continue",
        "Upgrade",
        "GET / HTTP/1.1",
        "gzip",
        "Content-Encoding"
      ],
      longest: 80 * 1_024,
      write: (message) => {
        const body = memberOf(message, "body")
        const text = Buffer.from(
          body?.kind === "array" ? body.items.map((line) => `${print(line)}\n`).join("") : textOf(body)
        )
        const headers = memberOf(message, "headers")
        const lines = headers?.kind === "object"
          ? headers.members.map(([name, value]) => `${name}: ${textOf(value)}`)
          : [textOf(headers)]
        return Buffer.concat([
          Buffer.from(
            [textOf(memberOf(message, "start")), ...lines, `Content-Length: ${text.length}`, "", ""].join("\r\n")
          ),
          text
        ])
      },
      use: Effect.fnUntraced(function*(bytes) {
        const answer = (yield* send(port, bytes)).toString()
        yield* alive
        // 503: it stopped, as the client had hung up.
        if (/^HTTP\/1\.1 5(?!03)/.test(answer) || /"_tag":"Die","defect":\{/.test(answer))
          return yield* Effect.die(new Error(`the door broke: ${answer.slice(0, 2_000)}`))
        if (!answer.startsWith("HTTP/1.1 200") || /"_tag":"(Failure|Defect)"/.test(answer))
          return yield* Effect.fail("refused")
      })
    }
  })
}

const secret: Secret = Redacted.make(new Uint8Array(32).fill(7))

/** What a client of ours says first. */
const firstWords = Effect.callback<Buffer>((resume) => {
  const server = createServer((socket) =>
    socket.once("data", (hello) => {
      socket.destroy()
      server.close()
      resume(Effect.succeed(hello))
    }).on("error", () => undefined)
  )
  server.listen(0, "127.0.0.1", () => {
    const pskCallback = () => ({ psk: Buffer.from(Redacted.value(secret)), identity: "lignum" })
    connect({
      host: "127.0.0.1",
      port: (server.address() as AddressInfo).port,
      ciphers: "ECDHE-PSK-CHACHA20-POLY1305",
      maxVersion: "TLSv1.2",
      ALPNProtocols: [protocolOf("settler"), "lignum/version"],
      pskCallback
    }).on("error", () => undefined)
  })
})

export const handshake: Decoder = {
  name: "handshake",
  source: "anybody who reaches the port of the node's roles: the first words of a connection",
  real: true,
  open: Effect.gen(function*() {
    const { address, server } = yield* Effect.orDie(
      listen({ secret, at: { host: "127.0.0.1", port: 0 }, speaks: (protocol) => protocol === protocolOf("settler") })
    )
    yield* Effect.forkScoped(server.run(() => Effect.void))
    const ours = Effect.flatMap(
      dial({ secret, locate: Effect.succeed(address), protocol: protocolOf("settler") }),
      ({ reader }) => Effect.scoped(reader)
    )
    const alive = everySoOften(ours)
    const hello = yield* firstWords
    return {
      samples: [`0x${hello.toString("hex")}`],
      longest: 70_000,
      write: (message) => Buffer.from(textOf(message).replace(/^0x/, ""), "hex"),
      use: Effect.fnUntraced(function*(bytes) {
        const answer = yield* send(address.port, bytes)
        yield* alive
        // 22 begins a handshake's record, 21 an alert.
        if (answer[0] !== 22) return yield* Effect.fail("refused")
      })
    }
  })
}

export const socketDecoders = [httpRequest, handshake]
