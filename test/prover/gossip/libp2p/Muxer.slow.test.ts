// @module-tag realtime
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { once } from "node:events"
import { type AddressInfo, connect, createServer } from "node:net"
import { endpointOf } from "../../../../src/prover/gossip/discovery/AddressRule.ts"
import { proofMessage } from "../../../../src/prover/gossip/Messages.ts"
import { range } from "../../../domain/builders.ts"
import { isConnected, listen, statusOf } from "../conformance.ts"
import { addressOf, live, startGossip } from "../peers.ts"
import { until } from "../../../support/until.ts"

const pingInterval = 100

/** A line that passes so many bytes from the dialler in each interval of pings. A busy machine delays both alike. */
const lineTo = Effect.fnUntraced(function*(port: number) {
  const line = { bytes: 65_536, connections: 0 }
  const server = createServer((near) => {
    const far = connect(port, "127.0.0.1")
    const pass = () => far.write(near.read(Math.min(line.bytes, near.readableLength)) ?? "")
    const timer = setInterval(pass, pingInterval)
    line.connections++
    far.pipe(near)
    for (const socket of [near, far]) socket.on("error", () => undefined).on("close", () => clearInterval(timer))
  }).listen(0, "127.0.0.1")
  yield* Effect.addFinalizer(() => Effect.sync(() => server.close()))
  yield* Effect.promise(() => once(server, "listening"))
  return { line, address: `/ip4/127.0.0.1/tcp/${(server.address() as AddressInfo).port}` }
})

live(
  "a connection lasts while pings wait behind other bytes, and ends when no byte arrives",
  () =>
    Effect.gen(function*() {
      const server = yield* startGossip({ pingInterval })
      const { seen } = yield* listen(server)
      const { address, line } = yield* lineTo(endpointOf(yield* addressOf(server)).port)
      const home = yield* startGossip({ listen: [], bootstrap: [address] })
      for (const node of [server, home]) yield* until("it is connected", isConnected(node, 1))
      const { connections } = line

      line.bytes = 1_000
      for (let i = 0; i < 30; i++) yield* home.publish(proofMessage(range(i, i + 1)))
      yield* until("all have arrived", Effect.map(seen, ({ length }) => length === 30))
      assert.strictEqual(line.connections, connections)

      line.bytes = 0
      yield* Effect.replicateEffect(Effect.sleep(pingInterval), 12)
      assert.isEmpty((yield* statusOf(server)).peers)
    })
)
