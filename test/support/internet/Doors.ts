/**
 * Single TCP ports that lead from a namespace to this machine's loopback, or back.
 *
 * A cable to the machine's own namespace would change that namespace, and could be a way out. So connections pass
 * through a Unix socket, which is a file and belongs to no network.
 */
import { Effect, type Scope } from "effect"
import { mkdtempDisposableSync } from "node:fs"
import type { AddressInfo, Server } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { type Endpoint, forward } from "./forward.ts"
import { type Namespace, nextOutput } from "./Namespace.ts"

export interface Doors {
  /** Offers a server on this machine's loopback, such as anvil, at the same port of all of the host's addresses. */
  readonly serve: (port: number) => Effect.Effect<void, never, Scope.Scope>
  /** Returns a port on this machine's loopback whose connections the host passes on. Default: to its own loopback. */
  readonly reach: (port: number, address?: string) => Effect.Effect<number, never, Scope.Scope>
}

const loopback = "127.0.0.1"

const unixSocket: Effect.Effect<Endpoint, never, Scope.Scope> = Effect.acquireRelease(
  Effect.sync(() => mkdtempDisposableSync(join(tmpdir(), "lignum-door-"))),
  ({ remove }) => Effect.sync(remove)
).pipe(Effect.map(({ path }) => ({ path: join(path, "socket") })))

const forwardHere = (from: Endpoint, to: Endpoint): Effect.Effect<Server, never, Scope.Scope> =>
  Effect.acquireRelease(Effect.promise(() => forward(from, to)), (server) => Effect.sync(() => server.close()))

const forwardIn = ({ spawn }: Namespace, from: Endpoint, to: Endpoint): Effect.Effect<string, never, Scope.Scope> => {
  const program = join(import.meta.dirname, "forward.ts")
  return Effect.flatMap(spawn([process.execPath, program, JSON.stringify([from, to])]), nextOutput)
}

export const doorsOf = (namespace: Namespace): Doors => ({
  serve: Effect.fnUntraced(function*(port) {
    const between = yield* unixSocket
    yield* forwardHere(between, { host: loopback, port })
    yield* forwardIn(namespace, { host: "0.0.0.0", port }, between)
  }),
  reach: Effect.fnUntraced(function*(port, address = loopback) {
    const between = yield* unixSocket
    yield* forwardIn(namespace, between, { host: address, port })
    const server = yield* forwardHere({ host: loopback, port: 0 }, between)
    return (server.address() as AddressInfo).port
  })
})
