// @module-tag realtime
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { copyFileSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { DatabaseSync } from "node:sqlite"
import { startRig } from "../../../bench/rig/Rig.ts"

/** The peers that a node has stored. It locks its database, so this reads a copy, which a write can tear. */
const storedPeers = ({ data }) =>
  Effect.acquireUseRelease(
    Effect.sync(() => mkdtempSync(join(tmpdir(), "lignum-peers-"))),
    (copy) =>
      Effect.try(() => {
        for (const file of ["node.db", "node.db-wal"]) copyFileSync(join(data, file), join(copy, file))
        using database = new DatabaseSync(join(copy, "node.db"))
        return String(database.prepare("SELECT body FROM notes WHERE name = 'peers'").get()?.body)
      }).pipe(Effect.orElseSucceed(() => "")),
    (copy) => Effect.sync(() => rmSync(copy, { recursive: true }))
  )

const hasStored = (node, text: string) => Effect.map(storedPeers(node), (peers) => peers.includes(text))

const havePeers = (nodes, count: number) =>
  Effect.map(Effect.forEach(nodes, ({ gossip }) => gossip), (all) => all.every(({ peers }) => peers.length === count))

it.live("two provers that know only a stopped bootstrap peer find each other again after a restart of both", () =>
  Effect.gen(function*() {
    const rig = yield* startRig()
    const [hub] = yield* rig.startNodes(1)
    const nodes = yield* rig.startNodes(2, { config: { gossip: { bootstrap: [hub.multiaddress] } } })
    yield* rig.until("each knows the other two", havePeers(nodes, 2))
    for (const [node, other] of [nodes, nodes.toReversed()]) {
      yield* rig.until(`${node.name} has stored a registered prover's claim`, hasStored(node, hub.account))
      yield* rig.until(`${node.name} has stored the address of ${other.name}`, hasStored(node, other.multiaddress))
    }
    yield* hub.stop("SIGTERM")
    yield* rig.until("the bootstrap peer is gone", havePeers(nodes, 1))
    for (const node of nodes) yield* node.stop("SIGKILL")

    const restarted = yield* Effect.forEach(nodes, rig.restart, { concurrency: 2 })
    yield* rig.until("they are connected", havePeers(restarted, 1))
    assert.isTrue(hub.hasEnded())
  }))
