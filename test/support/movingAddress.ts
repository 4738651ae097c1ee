/** An address that can be moved to another server, as a DNS name or a Service can. */
import { Effect } from "effect"
import { once } from "node:events"
import { connect, createServer } from "node:net"

/** Passes connections on to the port `to`. A change of it moves only the later ones. */
export const movingAddress = Effect.fnUntraced(function*(to: number) {
  const address = { port: 0, to }
  const sockets = new Set<any>()
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ port: address.to, host: "127.0.0.1", noDelay: true })
    for (const [one, other] of [[near, far], [far, near]]) {
      sockets.add(one)
      one.on("error", () => {}).on("close", () => (sockets.delete(one), other.destroy())).pipe(other)
    }
  })
  yield* Effect.addFinalizer(() => Effect.sync(() => (server.close(), sockets.forEach((socket) => socket.destroy()))))
  yield* Effect.promise(() => once(server.listen(0, "127.0.0.1"), "listening"))
  address.port = (server.address() as any).port
  return address
})
