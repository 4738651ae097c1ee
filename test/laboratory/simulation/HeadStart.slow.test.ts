/**
 * Races of whole nodes that are ready at the same moment, over an L1 with slots of 12 seconds: what those pay who come
 * too late.
 */
import { assert, describe } from "@effect/vitest"
import { Context, Duration, Effect, Stream } from "effect"
import type { Address } from "../../../src/domain/Hash.ts"
import { startsBehind } from "../../../src/domain/settling/RaceOrder.ts"
import { makeOperator } from "./EagerOperator.ts"
import { simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { Settler } from "../../../src/prover/roles/settler/Settler.ts"
import { virtual } from "./virtual.ts"
import { assertSound, deedsOf, minute, said, until, worldOf } from "./world.ts"

const provers = [simulatedAccount(1), simulatedAccount(2), simulatedAccount(3)]
const world = (seed: string) =>
  worldOf(seed, {
    provers,
    chain: { slot: Duration.seconds(12) },
    ledger: { blockTime: Duration.minutes(1), length: 8 }
  })

/**
 * Operators settle everything, each proving for itself; the updates, and how many transactions were sent for them in
 * vain.
 */
const race = Effect.fnUntraced(function*(running: ReadonlyArray<Address>) {
  const nodes = yield* Effect.forEach(
    running,
    (account, i) =>
      makeOperator({ name: `prover-${i + 1}`, account, settling: { blocksPerUpdate: 2, headStart: "3 seconds" } })
  )
  for (const node of nodes) yield* node.start
  yield* until("all is settled", Effect.map(said("StateUpdated"), (all) => all.at(-1)?.to.number === 8))
  for (const node of nodes) yield* assertSound(node)
  const updates = yield* said("StateUpdated")
  const sent = (yield* Effect.forEach(running, deedsOf)).flat().filter((deed) => /^(update|nothing)/.test(deed))
  return { updates, useless: sent.length - updates.length }
})

describe("ST-1, ST-5: the head start", () => {
  virtual(
    "ST-1, ST-5: whoever is drawn first for a tip brings the update, and nobody else pays for anything",
    () =>
      Effect.gen(function*() {
        const { updates, useless } = yield* race(provers)
        assert.strictEqual(useless, 0)
        for (const { from, submitter } of updates)
          assert.strictEqual(startsBehind(submitter, from.hash, new Set(provers)), 0)
        assert.isAbove(new Set(updates.map(({ submitter }) => submitter)).size, 1, "not always the same")
      }).pipe(Effect.provide(world("in order")))
  )

  virtual("ST-5: whoever is not there is waited for no longer than its head start", () =>
    Effect.gen(function*() {
      const absent = provers[2]!
      const { updates, useless } = yield* race(provers.slice(0, 2))
      assert.strictEqual(useless, 0)
      const without = updates.filter(({ from }) => startsBehind(absent, from.hash, new Set(provers)) === 0)
      assert.isAbove(without.length, 0, "it was first for some")
      assert.isTrue(updates.every(({ time }, i) => i === 0 || time - updates[i - 1]!.time < 3 * minute))
    }).pipe(Effect.provide(world("one is away"))))
})

describe("ST-5: the head start where the final proof takes 20 s", () => {
  const slow = (seed) =>
    worldOf(seed, {
      provers,
      chain: { slot: Duration.seconds(12) },
      ledger: { blockTime: Duration.minutes(2), checkpointInterval: 1, length: 10 }
    })

  /** Settles ten updates of one block each. Returns how many final proofs were begun, and the updates. */
  const settle = Effect.fnUntraced(function*(running, scalesHeadStart) {
    const begun = new Set()
    for (const [i, account] of running.entries()) {
      const node = yield* makeOperator({
        name: `prover-${i + 1}`,
        account,
        proofs: { blockTime: () => Duration.seconds(5), mergeTime: Duration.seconds(20), jitter: 0 },
        settling: {
          blocksPerUpdate: 1,
          maxBlocks: 1,
          headStart: "3 seconds",
          patience: "2 minutes",
          scalesHeadStart,
          redundancy: false
        }
      })
      yield* node.start
      yield* Effect.forkScoped(Stream.runForEach(Context.get(node.roles, Settler).changes(), ({ activity }) => {
        if (activity._tag === "Assembling") begun.add(`${account} ${activity.last}`)
        return Effect.void
      }))
    }
    yield* until("all is settled", Effect.map(said("StateUpdated"), (all) => all.length === 10), {
      every: "60 seconds"
    })
    return { begun: begun.size, updates: yield* said("StateUpdated") }
  })

  virtual(
    "ST-5: three nodes begin it 12 times for 10 updates",
    () =>
      Effect.map(settle(provers, true), ({ begun }) => assert.strictEqual(begun, 12)).pipe(Effect.provide(slow("slow")))
  )

  virtual(
    "ST-5: with a configured head start of 3 s, they begin it 30 times",
    () =>
      Effect.map(settle(provers, false), ({ begun }) => assert.strictEqual(begun, 30)).pipe(
        Effect.provide(slow("slow"))
      )
  )

  virtual("ST-5: a dead leader delays an update by one head start", () =>
    Effect.gen(function*() {
      const { begun, updates } = yield* settle(provers.slice(0, 2), true)
      // The third follows the second by 25 s, which the proof and a slot of L1 may exceed.
      assert.isBelow(begun, 20)
      assert.isTrue(
        updates.slice(1).some(({ from }) => startsBehind(provers[2], from.hash, new Set(provers)) === 0),
        "it was first for some"
      )
      // Blocks are 120 s apart. The first measure includes a slot of L1, so a head start is some 80 s at most.
      for (let i = 1; i < updates.length; i++)
        assert.isBelow(Number(updates[i].time - updates[0].time) - 2 * minute * i, 1.5 * minute)
    }).pipe(Effect.provide(slow("slow, one is away"))))
})
