/**
 * The network between hosts and their database, to be broken at will. Where the machine allows it, each host has a
 * network namespace of its own, with a cable that can be pulled out; everywhere, a proxy in this process stands between
 * it and the database.
 */
import { Effect, type Scope } from "effect"
import { type AddressInfo, connect, createServer, type Socket } from "node:net"
import { openInternet } from "../../support/internet/Internet.ts"
import { whyNoInternet } from "../../support/internet/needs.ts"

/** A host's way to the database. */
export interface Line {
  /** Where the host finds the database. */
  readonly host: string
  readonly port: number
  /** Where the host listens for others. */
  readonly at: string
  /** What is put before the command that starts it. */
  readonly prefix: ReadonlyArray<string>
  /** Breaks all connections. */
  readonly cut: Effect.Effect<void>
  /** Nothing passes any more, and no end is told of it. */
  readonly silence: Effect.Effect<void>
  readonly heal: Effect.Effect<void>
}

export interface Network {
  /** How hosts are kept apart, for people. */
  readonly kind: "network namespaces" | "loopback"
  readonly line: Effect.Effect<Line, never, Scope.Scope>
}

const openProxy = Effect.fnUntraced(function*(databasePort: number) {
  const pairs = new Set<readonly [Socket, Socket]>()
  let silent = false
  const server = createServer({ allowHalfOpen: true }, (near) => {
    const far = connect({ host: "127.0.0.1", port: databasePort, allowHalfOpen: true })
    const pair = [near, far] as const
    pairs.add(pair)
    for (const [one, other] of [pair, [far, near] as const]) {
      one.on("error", () => other.destroy()).on("close", () => {
        pairs.delete(pair)
        other.destroy()
      })
      one.pipe(other)
      if (silent) one.pause().unpipe()
    }
  })
  yield* Effect.acquireRelease(
    Effect.callback<void>((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.void))),
    () =>
      Effect.sync(() => {
        server.close()
        for (const pair of pairs) for (const socket of pair) socket.destroy()
      })
  )
  const each = (act: (one: Socket, other: Socket) => void) =>
    Effect.sync(() => {
      for (const [near, far] of pairs) {
        act(near, far)
        act(far, near)
      }
    })
  return {
    port: (server.address() as AddressInfo).port,
    cut: each((one) => one.resetAndDestroy()),
    silence: Effect.andThen(Effect.sync(() => (silent = true)), each((one) => one.pause().unpipe())),
    heal: Effect.andThen(Effect.sync(() => (silent = false)), each((one, other) => one.pipe(other)))
  }
})

/** Opened until the scope closes. */
export const openNetwork = Effect.fnUntraced(
  function*(databasePort: number): Effect.fn.Return<Network, never, Scope.Scope> {
    if (whyNoInternet() !== undefined) {
      return {
        kind: "loopback",
        line: Effect.gen(function*() {
          return { ...(yield* openProxy(databasePort)), host: "127.0.0.1", at: "127.0.0.1", prefix: [] }
        })
      }
    }
    const { addHost } = yield* openInternet
    const database = yield* addHost({ kind: "private" })
    return {
      kind: "network namespaces",
      line: Effect.gen(function*() {
        const { cut, port } = yield* openProxy(databasePort)
        yield* database.serve(port)
        const { address, heal, prefix, silence } = yield* addHost({ kind: "private" })
        return { cut, port, host: database.address, at: address, prefix, silence, heal }
      })
    }
  }
)
