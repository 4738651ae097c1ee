/**
 * Connects roles in different processes, on one or several hosts. It uses one secure connection per role and one line
 * of JSON per message (ND-2).
 *
 * To a caller it behaves as within one process. Requests wait while a role has no server. If a server stops, the
 * connection is lost and `connectRole` retries.
 */
import * as NodeSocket from "@effect/platform-node/NodeSocket"
import { Deferred, Effect, Option, Schedule, type Scope, Stream, SubscriptionRef } from "effect"
import { RpcClient, RpcSerialization, RpcServer } from "effect/rpc"
import { Socket, SocketServer } from "effect/socket"
import type { TLSSocket } from "node:tls"
import { limitedJson, limitMessages } from "./MessageLimits.ts"
import { type RoleTransport, type ServiceName, serviceNames } from "./RoleTransport.ts"
import {
  type Address,
  dial,
  listen as listenAt,
  type ListenFailed,
  type ListenLimits,
  type Located,
  protocolOf,
  publicProtocol,
  type Secret
} from "../../platform/net/SecureSocket.ts"

/** Returns the ALPN protocol name by which a TLS connection selects a service. */
const protocolFor = (service: ServiceName): string => {
  return service.startsWith("public-v") ? publicProtocol(Number(service.slice("public-v".length))) : protocolOf(service)
}

/** Returns the service that an ALPN protocol name selects, or undefined for an unknown name. */
const serviceOf = (protocol: string): ServiceName | undefined =>
  serviceNames.find((service) => protocolFor(service) === protocol)

/**
 * How long a connection waits for its service to get a server. Then it is closed, and the client reconnects if
 * necessary.
 */
const serverTimeout = "10 seconds"

/** How long a stopping server waits for a client that does not read, in milliseconds. */
const closeGrace = 1_000

/** The current server of a name. */
interface Attendant {
  readonly attend: (socket: Socket.Socket) => Effect.Effect<unknown, unknown, Scope.Scope>
  readonly gone: Deferred.Deferred<void>
}

/** Wraps a client's connection. It reads no further requests while the client does not read its answers. */
const fromClient = (socket: Socket.Socket, tls: TLSSocket, service: ServiceName): Socket.Socket => {
  const drained: Effect.Effect<void> = Effect.suspend(() =>
    !tls.writableNeedDrain ? Effect.void : Effect.callback<void>((resume) => {
      const done = () => resume(Effect.void)
      tls.once("drain", done).once("close", done)
      return Effect.sync(() => tls.off("drain", done).off("close", done))
    })
  )
  const { reader } = limitMessages(socket, `a client of the ${service}`)
  return Socket.make({
    reader: Effect.map(reader, (whole) => ({ ...whole, pull: Effect.andThen(drained, whole.pull) })),
    writer: socket.writer
  })
}

type Desk = SubscriptionRef.SubscriptionRef<Attendant | undefined>

/** Accepts connections for all services of this transport, and returns the address. */
const makeServe = Effect.fnUntraced(function*(secret: Secret, at: Address, limits: Partial<ListenLimits>) {
  const desks = new Map<ServiceName, Desk>()
  const attended = new Map<TLSSocket, ServiceName>()
  for (const service of serviceNames) desks.set(service, yield* SubscriptionRef.make<Attendant | undefined>(undefined))
  const { address, server } = yield* listenAt({
    secret,
    at,
    limits,
    speaks: (protocol) => serviceOf(protocol) !== undefined
  })
  const context = yield* Effect.context<never>()
  const serialization = limitedJson((text) => Effect.runForkWith(context)(Effect.logWarning(text)))

  yield* server.run((socket) =>
    Effect.gen(function*() {
      const tls = Option.getOrThrow(yield* Effect.serviceOption(NodeSocket.NetSocket)) as TLSSocket
      const service = serviceOf(String(tls.alpnProtocol))!
      const desk = desks.get(service)!
      const attendant = yield* SubscriptionRef.changes(desk).pipe(
        Stream.filter((one) => one !== undefined),
        Stream.runHead,
        Effect.timeoutOption(serverTimeout),
        Effect.map(Option.flatten)
      )
      if (Option.isNone(attendant)) return
      yield* Effect.acquireRelease(
        Effect.sync(() => attended.set(tls, service)),
        () => Effect.sync(() => attended.delete(tls))
      )
      yield* Effect.raceFirst(
        attendant.value.attend(fromClient(socket, tls, service)),
        Deferred.await(attendant.value.gone)
      )
    }).pipe(Effect.scoped, Effect.ignoreCause)
  ).pipe(Effect.forkScoped)

  /** Makes a new server of a name take over its connections. The previous server loses its own. */
  const takeOver = (desk: Desk) =>
    SocketServer.SocketServer.of({
      address: server.address,
      run: (handler) =>
        Effect.contextWith((context) =>
          Effect.acquireUseRelease(
            Effect.gen(function*() {
              const attendant: Attendant = {
                attend: (socket) => Effect.provideContext(handler(socket), context),
                gone: yield* Deferred.make<void>()
              }
              const before = yield* SubscriptionRef.getAndSet(desk, attendant)
              if (before !== undefined) yield* Deferred.succeed(before.gone, undefined)
              return attendant
            }),
            () => Effect.never,
            (attendant) =>
              Effect.andThen(
                SubscriptionRef.update(desk, (present) => (present === attendant ? undefined : present)),
                Deferred.succeed(attendant.gone, undefined)
              )
          )
        )
    })

  /** Limits how long a stopping server waits for each of its clients. */
  const hurry = (service: ServiceName) =>
    Effect.sync(() => {
      for (const [socket, of] of attended) if (of === service) socket.setTimeout(closeGrace)
    })

  const serve: RoleTransport["Service"]["serve"] = (service) =>
    RpcServer.makeProtocolSocketServer.pipe(
      Effect.map((protocol) => ({
        ...protocol,
        run: (receive: Parameters<typeof protocol.run>[0]) => Effect.ensuring(protocol.run(receive), hurry(service))
      })),
      Effect.provideService(SocketServer.SocketServer, takeOver(desks.get(service)!)),
      Effect.provideService(RpcSerialization.RpcSerialization, serialization)
    )
  return { serve, address }
})

/** A transport that only connects to services. It cannot serve any. */
export const connecting = (options: {
  readonly secret: Secret
  /** Returns the address of the services before each connection. */
  readonly locate: Effect.Effect<Located, { readonly message: string }>
}): RoleTransport["Service"] => ({
  serve: (service) => Effect.die(new Error(`the ${service} cannot be served here: this transport does not listen`)),
  connect: (service) =>
    Effect.flatMap(dial({ ...options, protocol: protocolFor(service) }), (socket) =>
      // A long timeout, because a busy process may be slow to answer a ping.
      RpcClient.makeProtocolSocket({
        pingTimeout: "30 seconds",
        retryPolicy: Schedule.min([Schedule.exponential("50 millis"), Schedule.spaced("1 second")])
      })
        .pipe(
          Effect.provideService(Socket.Socket, limitMessages(socket, `the ${service}`)),
          Effect.provideService(RpcSerialization.RpcSerialization, limitedJson(() => undefined))
        ))
})

/**
 * A transport that serves roles at one address and connects to them there, until the scope closes.
 *
 * @param options.at port 0 picks a free one
 */
export const listening = (options: {
  readonly secret: Secret
  readonly at: Address
  readonly limits?: Partial<ListenLimits>
}): Effect.Effect<
  { readonly transport: RoleTransport["Service"]; readonly address: Address },
  ListenFailed,
  Scope.Scope
> =>
  Effect.map(makeServe(options.secret, options.at, options.limits ?? {}), ({ address, serve }) => ({
    address,
    transport: { serve, connect: connecting({ secret: options.secret, locate: Effect.succeed(address) }).connect }
  }))
