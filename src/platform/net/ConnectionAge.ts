/**
 * Limits the age of kept-alive HTTP connections.
 *
 * A program that asks a server every few seconds never leaves its connection idle. So it would stay with the old server
 * after the address has moved, for as long as that server answers, if only with errors or old data. A connection of
 * some age is therefore closed after an answer, and the next request looks the address up again.
 */
import { Effect, type Scope } from "effect"
import { subscribe, unsubscribe } from "node:diagnostics_channel"
import type { Agent } from "node:http"
import type { Duplex } from "node:stream"
import type { TLSSocket } from "node:tls"

/** In milliseconds. */
const longestUse = 20_000

const firstAnswerAt = new WeakMap<Duplex, number>()

/** Call it after each answer. */
const isOld = (socket: Duplex): boolean => {
  const now = performance.now()
  if (!firstAnswerAt.has(socket)) firstAnswerAt.set(socket, now)
  return now - firstAnswerAt.get(socket)! >= longestUse
}

/** Makes an agent of `node:http` close its old connections. */
export const limitAgeIn = (agent: Agent): void => {
  const keep = agent.keepSocketAlive.bind(agent)
  agent.keepSocketAlive = (socket) => !isOld(socket) && keep(socket)
}

/** What `fetch` tells of a request. Only the event of its start has the socket. */
interface FetchEvent {
  readonly request: object
  readonly socket: Duplex & Partial<Pick<TLSSocket, "alpnProtocol">>
}

const listen = (channel: string, hear: (event: FetchEvent) => void): Effect.Effect<void, never, Scope.Scope> => {
  const listener = (event: unknown): void => hear(event as FetchEvent)
  return Effect.acquireRelease(
    Effect.sync(() => subscribe(channel, listener)),
    () => Effect.sync(() => unsubscribe(channel, listener))
  )
}

/** Makes this process's `fetch` close its old connections, until the scope closes. It has no option for that. */
export const limitAgeInFetch: Effect.Effect<void, never, Scope.Scope> = Effect.gen(function*() {
  const sockets = new WeakMap<object, FetchEvent["socket"]>()
  yield* listen("undici:client:sendHeaders", ({ request, socket }) => sockets.set(request, socket))
  yield* listen("undici:request:trailers", ({ request }) => {
    const socket = sockets.get(request)
    // With HTTP/2, other requests may be using the connection.
    if (socket !== undefined && socket.alpnProtocol !== "h2" && isOld(socket)) socket.destroy()
  })
})
