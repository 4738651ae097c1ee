// @module-tag realtime
/** A whole node behind a private relay: on the real contracts, in virtual time. */
import { assert, it } from "@effect/vitest"
import { Clock, Duration, Effect, Option, Stream } from "effect"
import { keccak256, parseTransaction } from "viem"
import { slot, withVirtualRollup } from "../../../bench/requests/VirtualRollup.ts"
import { ProviderError } from "../../../src/chains/l1/providers/Provider.ts"
import { until } from "../../support/until.ts"

const options = { seed: "relay", blockTime: Duration.seconds(30), checkpointInterval: 1, blocksPerUpdate: 1 }

/**
 * A stand-in for Flashbots Protect, and the public provider beside it. The relay's builders win a block only in the
 * mode "includes". An empty transaction withdraws the one with its nonce, and is never passed on.
 */
class Network {
  mode = "includes"
  readonly relayed = []
  readonly published = []
  readonly withdrawn = new Set()
  readonly #anvil

  constructor(anvil) {
    this.#anvil = anvil
  }

  readonly provider = (request) =>
    request.method === "eth_sendRawTransaction"
      ? Effect.andThen(this.#note(this.published, request), this.#anvil(request))
      : this.#anvil(request)

  readonly relay = (request) =>
    Effect.flatMap(this.#note(this.relayed, request), ({ cancels, hash, nonce }) => {
      if (this.mode === "down") return new ProviderError({ reason: "HTTP status 503", status: 503 })
      if (!cancels) return this.mode === "includes" ? this.#anvil(request) : Effect.succeed(hash)
      if (this.withdrawn.has(nonce)) return new ProviderError({ reason: "tx was already cancelled", code: -32_603 })
      this.withdrawn.add(nonce)
      return Effect.succeed(hash)
    })

  #note(list, { params: [raw] }) {
    const { data, nonce } = parseTransaction(raw)
    return Effect.map(Clock.currentTimeMillis, (at) => {
      list.push({ at, nonce, hash: keccak256(raw), cancels: data === undefined })
      return list.at(-1)
    })
  }
}

const withinSlots = (slots) => ({ every: Effect.sleep(slot), within: slots * slot })

it(
  "a node sends through the relay, cancels in public, and outlasts a relay that fails",
  { timeout: 300_000 },
  () =>
    withVirtualRollup(
      options,
      Effect.fnUntraced(function*(rollup) {
        const network = new Network(rollup.anvil)
        const { published, relayed, withdrawn } = network
        const alarms = yield* rollup.startNode([network.provider], false, network.relay)
        const blamed = Effect.map(Stream.runHead(alarms.changes), (all) => {
          return Option.getOrThrow(all).filter(({ cause }) => cause._tag !== "NotRegistered").map(({ message }) =>
            message
          )
        })
        const settles = (what, slots, block) =>
          until(what, Effect.map(rollup.tip, (tip) => tip >= block), withinSlots(slots))
        const begin = Effect.fnUntraced(function*(mode) {
          yield* Effect.sleep(4 * slot)
          network.mode = mode
          relayed.length = published.length = 0
          return yield* rollup.postCheckpoint
        })

        yield* settles("through a sound relay", 10, yield* begin("includes"))
        assert.deepStrictEqual([relayed.length, published], [1, []])

        const lost = yield* begin("holds")
        yield* Effect.scoped(Effect.gen(function*() {
          yield* until("the update reaches the relay", Effect.sync(() => relayed.length > 0), withinSlots(10))
          yield* rollup.startNode([rollup.anvil], true)
          yield* settles("a rival settles", 10, lost)
        }))
        yield* until("the cancellation is public", Effect.sync(() => published.length > 0), withinSlots(2))
        assert.deepStrictEqual(published.map(({ cancels, nonce }) => [cancels, nonce]), [[true, relayed[0].nonce]])
        assert.deepStrictEqual([...withdrawn], [relayed[0].nonce])
        yield* settles("after the cancellation", 10, yield* begin("includes"))
        assert.deepStrictEqual([published, yield* blamed], [[], []])

        yield* settles("beside a relay that is down", 10, yield* begin("down"))
        assert.isAtLeast(published[0].at - relayed[0].at, 3 * slot)
        assert.deepStrictEqual(yield* blamed, ["the relay relay fails: HTTP status 503"])

        yield* settles("beside a relay whose builders win no block", 40, yield* begin("holds"))
        assert.isAtLeast(published[0].at - relayed[0].at, 25 * slot)
        assert.isAtMost(relayed.length, 6, "one request a minute")
        assert.match((yield* blamed).join(), /no block has included/)

        const held = yield* begin("holds")
        yield* until("the next update reaches the relay", Effect.sync(() => relayed.length > 0), withinSlots(10))
        assert.match((yield* blamed).join(), /no block has included/, "an acceptance does not end the alarm")
        yield* settles("sooner, beside the same relay", 12, held)

        yield* settles("through the relay again", 10, yield* begin("includes"))
        assert.isEmpty(published)
        yield* settles("once more", 10, yield* begin("includes"))
        assert.deepStrictEqual([published, yield* blamed], [[], []])
      })
    )
)
