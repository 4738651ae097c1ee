/** A peer whose answers never end does not keep a node from asking others. */
import { assert, describe } from "@effect/vitest"
import { Clock, Effect } from "effect"
import { BlockNumber } from "../../../src/domain/Amount.ts"
import { boundedAnswer, fetchFrom } from "../../../src/prover/gossip/Fetching.ts"
import { fetchBeyond, type FetchRequest } from "../../../src/prover/gossip/Messages.ts"
import { PeerId } from "../../../src/prover/gossip/ProofGossip.ts"
import { defaultReception, Reception } from "../../../src/prover/gossip/Reception.ts"
import { range } from "../../domain/builders.ts"
import { virtual } from "../../laboratory/simulation/virtual.ts"

const endless = PeerId.make("endless")
const honest = PeerId.make("honest")

describe("OC-1: fetching what gossip lost", () => {
  virtual(
    "takes minutes at most, though a peer with merits sends useless proofs for ever, as slowly as it may",
    () =>
      Effect.gen(function*() {
        const reception = yield* Reception.make(defaultReception, {
          self: PeerId.make("self"),
          addresses: () => [],
          peers: () => [],
          cutOff: () => undefined
        })
        reception.scores.delivered(endless)
        const askedFirst: Array<PeerId> = []
        const ask = ({ id }: { readonly id: PeerId }, { after }: FetchRequest) => {
          askedFirst.push(id)
          return id === honest
            ? Effect.succeed([])
            : Effect.delay(Effect.sync(() => boundedAnswer([range(after, after + 1)])), "50 seconds")
        }
        const peers = [endless, honest].map((id) => ({ id, direction: "inbound" as const }))
        const round = fetchFrom(peers, reception, ask, fetchBeyond(BlockNumber.make(0)), () => Effect.succeed("ignore"))
        assert.strictEqual(yield* round, 0)
        assert.include(askedFirst, honest)
        assert.isAtMost(yield* Clock.currentTimeMillis, 3 * 60_000)
        askedFirst.length = 0
        yield* round
        assert.strictEqual(askedFirst[0], honest, "who wasted the time is asked last")
      })
  )
})
