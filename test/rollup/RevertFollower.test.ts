import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { TestClock } from "effect/testing"
import { L1, L1Unavailable } from "../../src/chains/l1/L1.ts"
import { followReverts } from "../../src/rollup/sequencer/RevertFollower.ts"
import type { BlockRef } from "../../src/domain/Block.ts"
import type { CheckpointId } from "../../src/domain/Hash.ts"
import { DevnetLedger } from "../../src/devnet/ledger/DevnetLedger.ts"
import { LedgerSource } from "../../src/chains/ledger/LedgerSource.ts"
import { ref } from "../domain/builders.ts"
import { makeBlockList, viewOf } from "../devnet/blockList.ts"
import { blocks, checkpoints, n, produce, registered, withLedger } from "../devnet/ledger/devnet.ts"

const revert = (generation: number, head: { readonly id: CheckpointId; readonly number: number }, tip: BlockRef) => ({
  _tag: "CheckpointsReverted",
  generation,
  head: head.id,
  headNumber: head.number,
  tip: tip.number
})

/** A ledger with eight blocks and four checkpoints, and an L1 where block 5 is proven. */
const scene = Effect.gen(function*() {
  yield* produce(8)
  const made = yield* blocks(0, 9)
  const [, second, third] = yield* checkpoints(0, 4)
  const chain = makeBlockList(0, "latest")
  chain.add({ _tag: "CheckpointRegistered", checkpoint: { number: 0, block: made[0]!.ref } })
  chain.add({ _tag: "StateUpdated", to: made[5]!.ref })
  const height = DevnetLedger.use((ledger) => Effect.map(ledger.status, ({ tip }) => Number(tip.number)))
  return { chain, made, height, head: second!.checkpoint, dead: third!.checkpoint }
})

const following = (chain: ReturnType<typeof makeBlockList>, confirmations: number) =>
  Effect.flatMap(DevnetLedger, ({ rebuild }) => followReverts({ confirmations, rebuild })).pipe(
    Effect.provide(viewOf(chain.l1)),
    Effect.forkScoped
  )

describe("CP-4: consensus and reverts on L1", () => {
  it.effect("rebuilds from the proven tip once a revert is as deep as wanted, and once only", () =>
    withLedger(
      Effect.gen(function*() {
        const { chain, head, height, made } = yield* scene
        yield* following(chain, 3)
        chain.add(revert(1, head, made[5]!.ref))
        chain.add()
        yield* TestClock.adjust("2500 millis")
        assert.strictEqual(yield* height, 8)
        chain.add()
        yield* TestClock.adjust("2500 millis")
        assert.strictEqual(yield* height, 5)
        yield* produce(2)
        chain.add()
        yield* TestClock.adjust("2500 millis")
        assert.isAtLeast(yield* height, 7)
        const [next] = yield* checkpoints(4, 1)
        assert.strictEqual(next!.checkpoint.parent, head.id)
      }),
      registered
    ))

  it.effect("a revert that L1 takes back before that changes nothing", () =>
    withLedger(
      Effect.gen(function*() {
        const { chain, head, height, made } = yield* scene
        yield* following(chain, 3)
        chain.add(revert(1, head, made[5]!.ref))
        yield* TestClock.adjust("2500 millis")
        chain.replaceFrom(3)
        for (let i = 0; i < 5; i++) chain.add()
        yield* TestClock.adjust("3 seconds")
        assert.isAtLeast(yield* height, 8)
        assert.strictEqual((yield* blocks(8, 1))[0]!.header.hash, made[8]!.header.hash)
      }),
      registered
    ))

  it.effect("waits for L1's finality, however deep the revert is", () =>
    withLedger(
      Effect.gen(function*() {
        const { chain, head, height, made } = yield* scene
        let final
        const unknown = new L1Unavailable({ operation: "eth_getBlockByNumber", reason: "unknown tag" })
        const finalized = Effect.suspend(() => final === undefined ? Effect.fail(unknown) : Effect.succeed(final))
        yield* Effect.provideService(following(chain, 3), L1, { ...chain.l1, finalized })
        chain.add(revert(1, head, made[5]!.ref))
        // The revert is in block 3. Block 1,000 is beyond the view, which may thus be of another fork.
        for (const stated of [undefined, 2, 1_000, 3]) {
          final = stated
          for (let i = 0; i < 10; i++) chain.add()
          yield* TestClock.adjust(stated === undefined ? "2 seconds" : "4 seconds")
          assert.strictEqual((yield* height) < 8, stated === 3, `with block ${stated} finalized`)
        }
      }),
      registered
    ))

  it.effect("a restart reads all reverts again and repeats none", () =>
    withLedger(
      Effect.gen(function*() {
        const { chain, head, height, made } = yield* scene
        chain.add(revert(1, head, made[5]!.ref))
        yield* Effect.scoped(Effect.andThen(following(chain, 1), TestClock.adjust("2 seconds")))
        assert.strictEqual(yield* height, 5)
        yield* produce(3)
        const rebuilt = yield* blocks(6, 3)
        yield* following(chain, 1)
        yield* TestClock.adjust("2 seconds")
        assert.deepStrictEqual(
          (yield* blocks(6, 3)).map(({ header }) => header.hash),
          rebuilt.map(({ header }) => header.hash)
        )
      }),
      registered
    ))

  it.effect("one that the ledger cannot follow is passed over, and the next one is followed", () =>
    withLedger(
      Effect.gen(function*() {
        const { chain, dead, head, height, made } = yield* scene
        chain.replaceFrom(2)
        chain.add({ _tag: "StateUpdated", to: ref(5, 1) })
        chain.add(revert(1, head, ref(5, 1)))
        yield* following(chain, 1)
        yield* TestClock.adjust("2 seconds")
        assert.strictEqual(yield* height, 8)
        chain.add({ _tag: "StateUpdated", to: made[7]!.ref })
        chain.add(revert(2, dead, made[7]!.ref))
        yield* TestClock.adjust("2 seconds")
        assert.strictEqual(yield* height, 7)
        const source = yield* LedgerSource
        assert.strictEqual(
          (yield* Effect.fromOption(yield* Stream.runHead(source.blocks(n(7))))).hash,
          made[7]!.header.hash
        )
      }),
      registered
    ))
})
