// @module-tag realtime
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { createServer } from "node:net"
import { peersCheck } from "../../../src/prover/checks/NetworkChecks.ts"
import { runChecks } from "../../../src/cli/check/Findings.ts"
import { startPeer } from "./peer.ts"

const id = "12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA"

const listening = Effect.acquireRelease(
  Effect.callback((resume) => {
    const server = createServer((socket) => socket.destroy()).listen(
      0,
      "127.0.0.1",
      () => resume(Effect.succeed(server))
    )
  }),
  (server) => Effect.sync(() => server.close())
)

const closedPort = Effect.scoped(Effect.map(listening, (server) => server.address().port))

it.live("a node that is not running yet is no unreachable peer of itself", () =>
  Effect.gen(function*() {
    const port = yield* closedPort
    const own = `/ip4/127.0.0.1/tcp/${port}`
    const anyPort = ["/ip4/0.0.0.0/tcp/0"]
    for (const gossip of [
      { listen: [own], bootstrap: [own] },
      { listen: [`/ip4/0.0.0.0/tcp/${port}`], bootstrap: [own] },
      { listen: anyPort, announce: [own], bootstrap: [own] },
      { listen: anyPort, bootstrap: [`${own}/p2p/${id}`] }
    ]) assert.isUndefined(yield* peersCheck(gossip, id).look)
  }))

it.live("a peer counts only after a handshake, and the finding says what is at each other address", () =>
  Effect.gen(function*() {
    const own = `/ip4/127.0.0.1/tcp/${(yield* listening).address().port}`
    const closed = `/ip4/127.0.0.1/tcp/${yield* closedPort}`
    const open = `/ip4/127.0.0.1/tcp/${(yield* listening).address().port}`
    const peer = yield* startPeer
    assert.isUndefined(yield* peersCheck({ listen: [own], bootstrap: [closed, open, peer] }, undefined).look)

    const peers = [closed, open, `${peer}/p2p/${id}`]
    const { reason, ...found } = yield* peersCheck({ listen: [own], bootstrap: [own, ...peers] }, undefined).look
    assert.deepStrictEqual(found, { _tag: "PeersUnreachable", peers })
    assert.sameMembers(reason.split(", and "), [
      `${open} takes connections, but makes no libp2p handshake`,
      `${peers[2]} has another peer id`
    ])
  }).pipe(Effect.scoped))

it.live("a node that names no other peer gets no tick", () =>
  Effect.gen(function*() {
    const own = yield* startPeer
    const checks = [undefined, { listen: [own], bootstrap: [own] }, { listen: [], bootstrap: [own] }].map((gossip) =>
      peersCheck(gossip, id)
    )
    assert.deepStrictEqual((yield* runChecks(checks)).map(({ result }) => result), ["unchecked", "unchecked", "ok"])
  }))
