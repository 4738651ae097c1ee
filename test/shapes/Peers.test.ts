// @module-tag heavy
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { DatabaseSync } from "node:sqlite"
import { startRig } from "../../bench/rig/Rig.ts"

it.live("two provers that know only a stopped bootstrap peer find each other again after a restart of both", () =>
  Effect.gen(function*() {
    const rig = yield* startRig()
    const [hub] = yield* rig.startNodes(1)
    const nodes = yield* rig.startNodes(2, { config: { gossip: { bootstrap: [hub.multiaddress] } } })
    const havePeers = (all, count: number) =>
      Effect.map(Effect.forEach(all, ({ gossip }) => gossip), (each) => each.every(({ peers }) => peers.length === count))
    yield* rig.until("each knows the other two", havePeers(nodes, 2))
    yield* hub.stop("SIGTERM")
    yield* rig.until("the bootstrap peer is gone", havePeers(nodes, 1))
    for (const node of nodes) yield* node.stop("SIGKILL")

    const notes = nodes.map(({ data }) => {
      using database = new DatabaseSync(`${data}/node.db`)
      return database.prepare("SELECT body FROM notes WHERE name = 'peers'").get()?.body
    })
    assert.include(notes.join(), hub.account, "they have stored a registered prover's claim")
    const restarted = yield* Effect.forEach(nodes, rig.restart, { concurrency: 2 })
    yield* rig.until("they are connected", havePeers(restarted, 1))
  }))
