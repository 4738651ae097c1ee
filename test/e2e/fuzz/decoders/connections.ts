/**
 * Services behind connections in memory, whose lines this program can write: both ends are what they are behind a
 * socket.
 */
import { Deferred, Effect, Queue, Schedule, type Scope } from "effect"
import { NetAddress } from "effect/net"
import { RpcClient, type RpcMessage, RpcSerialization, RpcServer } from "effect/rpc"
import { Socket, SocketServer } from "effect/socket"
import { limitedJson, limitMessages } from "../../../../src/prover/rpc/MessageLimits.ts"
import { RoleTransport, type ServiceName } from "../../../../src/prover/rpc/RoleTransport.ts"

type Frames = Queue.Queue<Uint8Array, Socket.SocketError>
type Handler = (socket: Socket.Socket) => Effect.Effect<unknown, unknown, Scope.Scope>

const frames = Queue.unbounded<Uint8Array, Socket.SocketError>()

const closed = new Socket.SocketError({ reason: new Socket.SocketCloseError({ code: 1000 }) })
const serialization = limitedJson(() => undefined)

const bytesOf = (chunk: Uint8Array | string): Uint8Array => typeof chunk === "string" ? Buffer.from(chunk) : chunk

const readerOf = (from: Frames): Socket.Socket["reader"] =>
  Effect.succeed({
    pull: Effect.map(Queue.take(from), (frame) => [frame] as const),
    upgrade: () => Effect.fail(closed)
  })

const writerTo = (end: Effect.Effect<Frames>): Socket.Socket["writer"] => {
  const write = (chunk: Uint8Array | string | Socket.CloseEvent) =>
    Effect.flatMap(
      end,
      (to) => chunk instanceof Socket.CloseEvent ? Queue.fail(to, closed) : Queue.offer(to, bytesOf(chunk))
    ).pipe(Effect.asVoid)
  return Effect.succeed({ write, writeAll: (chunks) => Effect.forEach(chunks, write, { discard: true }) })
}

const linesOf = (bytes: Uint8Array): ReadonlyArray<string> =>
  Buffer.from(bytes).toString().split("\n").filter((line) => line !== "")

export const makeConnections = () => {
  const handlers = new Map<ServiceName, Deferred.Deferred<Handler>>()
  const handlerOf = (service: ServiceName) => {
    const known = handlers.get(service) ?? Deferred.makeUnsafe()
    handlers.set(service, known)
    return known
  }

  const serve: RoleTransport["Service"]["serve"] = (service) =>
    RpcServer.makeProtocolSocketServer.pipe(
      Effect.provideService(RpcSerialization.RpcSerialization, serialization),
      Effect.provideService(
        SocketServer.SocketServer,
        SocketServer.SocketServer.of({
          address: NetAddress.inetAddressFromIpStringUnsafe("127.0.0.1", 1),
          run: (handler) =>
            Effect.contextWith((context) =>
              Effect.andThen(
                Deferred.succeed(handlerOf(service), (socket) => Effect.provideContext(handler(socket), context)),
                Effect.never
              )
            )
        })
      )
    )

  const connect: RoleTransport["Service"]["connect"] = (service) => {
    let toServer = Deferred.makeUnsafe<Frames>()
    const socket = Socket.make({
      reader: Effect.gen(function*() {
        const up = yield* frames
        const down = yield* frames
        const handler = yield* Deferred.await(handlerOf(service))
        const end = Socket.make({ reader: readerOf(up), writer: writerTo(Effect.succeed(down)) })
        yield* Effect.forkScoped(
          Effect.andThen(Effect.exit(Effect.scoped(handler(limitMessages(end, "a client")))), Queue.fail(down, closed))
        )
        yield* Effect.acquireRelease(Deferred.succeed(toServer, up), () =>
          Effect.sync(() => {
            toServer = Deferred.makeUnsafe()
          }))
        return yield* readerOf(down)
      }),
      writer: writerTo(Effect.suspend(() => Deferred.await(toServer)))
    })
    return RpcClient.makeProtocolSocket({ pingTimeout: "30 seconds", retryPolicy: Schedule.spaced("50 millis") }).pipe(
      Effect.provideService(Socket.Socket, limitMessages(socket, `the ${service}`)),
      Effect.provideService(RpcSerialization.RpcSerialization, serialization)
    )
  }

  return {
    transport: RoleTransport.of({ serve, connect }),
    /** Sends a service what a client would not, gives it a moment, and hangs up. Answers what it said. */
    say: Effect.fnUntraced(function*(service: ServiceName, bytes: Uint8Array) {
      const up = yield* frames
      const down = yield* frames
      const handler = yield* Deferred.await(handlerOf(service))
      yield* Queue.offer(up, bytes)
      const socket = Socket.make({ reader: readerOf(up), writer: writerTo(Effect.succeed(down)) })
      yield* Effect.scoped(handler(limitMessages(socket, "a client"))).pipe(
        Effect.exit,
        Effect.timeoutOption("100 millis")
      )
      return (yield* Queue.clear(down)).flatMap((chunk) =>
        linesOf(chunk).map((line) => JSON.parse(line) as RpcMessage.FromServerEncoded)
      )
    })
  }
}
