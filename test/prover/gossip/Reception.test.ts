/** What a peer may send depends on the time that passes, not on what the machine's clock says. */
import { assert, describe } from "@effect/vitest"
import { Clock, Effect } from "effect"
import { PeerId } from "../../../src/prover/gossip/ProofGossip.ts"
import { defaultReception, Reception } from "../../../src/prover/gossip/Reception.ts"
import { virtual } from "../../laboratory/simulation/virtual.ts"

const peer = PeerId.make("peer")

describe("OC-1: a peer", () => {
  virtual("is not blamed when the operator sets this machine's clock back", () =>
    Effect.gen(function*() {
      const steady = yield* Clock.Clock
      let ahead = 3_600_000
      const clock = { ...steady, currentTimeMillisUnsafe: () => steady.currentTimeMillisUnsafe() + ahead }
      const { scores } = yield* Reception.make(defaultReception, {
        self: PeerId.make("self"),
        addresses: () => [],
        peers: () => [],
        cutOff: () => undefined
      })
        .pipe(
          Effect.provideService(Clock.Clock, clock)
        )
      assert.isTrue(scores.admits(peer))
      ahead = 0
      for (let n = 0; n < 100; n++) assert.isTrue(scores.admits(peer), `message ${n}`)
      assert.strictEqual(scores.scoreOf(peer), 0)
    }))
})
