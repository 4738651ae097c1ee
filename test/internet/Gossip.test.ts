// @module-tag internet
// @module-tag heavy
/** Provers that only gossip, each in its own process, on lines like the internet's. The proofs are stand-ins. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { cpSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { homeLine, serverLine } from "../../bench/home/Crowd.ts"
import { type Gossiper, multiaddressOf, startGossiper } from "../../bench/home/Gossiper.ts"
import { packageRoot } from "../../src/platform/process/Folders.ts"
import { until } from "../gossip/peers.ts"
import { checkoutOf, hasRevision } from "../promises/checkout.ts"
import { type HostOptions, openInternet } from "./Internet.ts"

const sp1Bytes = 1_272_621
const revision = "8ac1db2a"
const long = { tags: ["long"] }

const untilAll = (what: string, provers: ReadonlyArray<Gossiper>, holds: (prover: Gossiper) => boolean) => {
  return until(what, Effect.sync(() => provers.every(holds)))
}

interface Layout {
  /** The program of each public prover. Undefined is this revision's. */
  readonly servers: ReadonlyArray<string | undefined>
  readonly line?: HostOptions
}

/** Starts a prover at home and some public ones, and waits until each is connected to all. */
const startAll = Effect.fnUntraced(function*({ line, servers: programs }: Layout) {
  const { addHost } = yield* openInternet
  const servers: Array<Gossiper> = []
  for (const program of programs) {
    // The old revision tells no one its address, but it dials the addresses that it is told.
    const known = program === undefined ? servers.slice(0, 1) : servers
    const bootstrap = known.map(({ host }) => multiaddressOf(host))
    servers.push(yield* startGossiper(yield* addHost(serverLine), { bootstrap }, undefined, program))
  }
  const bootstrap = servers.map(({ host }) => multiaddressOf(host))
  const home = yield* startGossiper(yield* addHost({ ...homeLine, ...line }), { bootstrap })
  const all = [home, ...servers]
  yield* untilAll("each knows all", all, ({ standing }) => standing.peers.length === servers.length)
  return { all, home, servers }
})

/** Publishes proofs at once, and returns how many copies of each the maker has uploaded until all have them. */
const share = Effect.fnUntraced(function*(maker: Gossiper, all: Array<Gossiper>, proofs = 1, bytes = sp1Bytes) {
  const [uploaded, known] = [yield* maker.host.uploaded, maker.has.size]
  for (let i = 1; i <= proofs; i++) maker.publish({ kind: "proof", block: known + i, bytes })
  yield* untilAll("all have the proofs", all, ({ has }) => has.size === known + proofs)
  const copies = ((yield* maker.host.uploaded) - uploaded) / (proofs * bytes)
  // A prover reports its status after a short pause.
  yield* Effect.sleep("400 millis")
  for (const { lostPeers, standing } of all) assert.deepStrictEqual([lostPeers, standing.pointsLost], [[], 0])
  return copies
})

/** The same program on the old revision's gossip. One of its imports has moved since. */
const oldProgram = Effect.map(checkoutOf(revision), (checkout) => {
  cpSync(join(packageRoot, "bench/home"), join(checkout, "bench/home"), { recursive: true })
  const program = join(checkout, "bench/home/prover.ts")
  writeFileSync(program, readFileSync(program, "utf8").replace("roles/exchange/HintJudge", "roles/HintJudge"))
  return program
})

const current = (count: number) => Array<undefined>(count).fill(undefined)

describe("OC-1: on the internet", () => {
  it.live("public provers find each other without `announce`, and pass on the proof of one at home", () =>
    Effect.gen(function*() {
      const { all, home, servers } = yield* startAll({ servers: current(3) })
      for (const { host, standing } of servers) assert.include(standing.addresses[0], multiaddressOf(host))
      assert.isAtMost(yield* share(home, all), 3)
      servers[0].kill()
      yield* untilAll("they stay connected", servers.slice(1), ({ standing }) => standing.peers.length === 2)
    }))

  it.live.each([
    { name: "twelve peers", servers: current(12) },
    { name: "six proofs at once", proofs: 6 },
    { name: "a proof of 8 MiB", bytes: 8 * 2 ** 20 },
    { name: "a proof of 8 MiB and 2 Mbit/s", bytes: 8 * 2 ** 20, line: { uplink: 2 } },
    { name: "1 Mbit/s", line: { uplink: 1 } },
    { name: "a line that loses packets", line: { loss: 0.02 } }
  ])("a prover at home uploads few copies with $name", ({ bytes, line, proofs, servers = current(4) }) =>
    Effect.gen(function*() {
      const { all, home } = yield* startAll({ servers, line })
      assert.isAtMost(yield* share(home, all, proofs, bytes), 3)
    }), long)

  it.live("a full line ends no connection, and a dead one is noticed and dialled again", () =>
    Effect.gen(function*() {
      const { all, home } = yield* startAll({ servers: current(1), line: { uplink: 0.5 } })
      yield* share(home, all, 2)
      yield* home.host.silence
      yield* untilAll("both notice", all, ({ standing }) => standing.peers.length === 0)
      yield* home.host.heal
      yield* untilAll("they are connected again", all, ({ standing }) => standing.peers.length === 1)
    }), long)
})

describe.skipIf(!hasRevision(revision))(`OC-1: provers of ${revision}`, () => {
  it.live("share large proofs with a new one in both directions, and neither side lowers the other's score", () =>
    Effect.gen(function*() {
      const { all, home, servers } = yield* startAll({ servers: [yield* oldProgram] })
      yield* share(home, all)
      yield* share(servers[0], all)
    }))

  it.live("do not blame a new one that keeps them waiting for their turn", () =>
    Effect.gen(function*() {
      const { all, home } = yield* startAll({ servers: Array(6).fill(yield* oldProgram) })
      yield* share(home, all, 2)
      yield* share(home, all, 1, 8 * 2 ** 20)
    }), long)
})
