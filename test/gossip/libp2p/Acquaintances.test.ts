import { assert, describe, it } from "@effect/vitest"
import { generateKeyPair } from "@libp2p/crypto/keys"
import { peerIdFromPrivateKey } from "@libp2p/peer-id"
import { type Multiaddr, multiaddr } from "@multiformats/multiaddr"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import type { Libp2p } from "libp2p"
import { keepAcquaintances } from "../../../src/prover/gossip/libp2p/Acquaintances.ts"

interface Connected {
  readonly remotePeer: string
  readonly direction: "outbound"
  readonly timeline: { readonly open: number }
  readonly abort: () => void
}

describe("peers on the local network", () => {
  it.effect("OC-1: those that never join the gossip do not keep others from being dialled", () =>
    Effect.gen(function*() {
      const [self, ...ids] = yield* Effect.promise(() =>
        Promise.all(Array.from({ length: 16 }, async () => peerIdFromPrivateKey(await generateKeyPair("Ed25519"))))
      )
      const strangers = new Set(ids.slice(0, 12).map(String))
      let now = 1_000_000
      let open: ReadonlyArray<Connected> = []
      let discover: (event: object) => void = () => {}
      const dialled: Array<string> = []
      const node = {
        peerId: self,
        getConnections: () => open,
        addEventListener: (_: string, listener: typeof discover) => void (discover = listener),
        removeEventListener: () => {},
        dial: (address: Multiaddr) => {
          const remotePeer = address.getComponents().findLast(({ name }) => name === "p2p")!.value!
          const connection: Connected = {
            remotePeer,
            direction: "outbound",
            timeline: { open: now },
            abort: () => void (open = open.filter((each) => each !== connection))
          }
          dialled.push(remotePeer)
          open = [...open, connection]
          return Promise.resolve(connection)
        }
      }
      yield* TestClock.setTime(now)
      const options = { bootstrap: [], outbound: 12, redial: "2 seconds", joinTime: 30_000 } as const
      yield* Effect.forkChild(keepAcquaintances(node as never as Libp2p, options, { refuses: () => false, hasJoined: (peer) => !strangers.has(peer) }))
      yield* TestClock.adjust("1 millis")
      for (const [i, id] of ids.entries()) discover({ detail: { id, multiaddrs: [multiaddr(`/ip4/10.0.0.${i + 1}/tcp/9000`)] } })
      for (let second = 0; second < 300; second++) {
        now += 1_000
        yield* TestClock.adjust("1 second")
        yield* Effect.promise(() => new Promise((resolve) => setImmediate(resolve)))
      }
      const honest = ids.slice(12).map(String)
      assert.deepStrictEqual(honest.filter((id) => open.some(({ remotePeer }) => remotePeer === id)), honest)
      assert.isBelow(dialled.length, 100)
    }))
})
