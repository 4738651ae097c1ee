// @module-tag realtime
/** What is deleted from the store once it is settled, and what stays. */
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Option } from "effect"
import { BlockNumber, Wei } from "../../../src/domain/Amount.ts"
import { AncestryProof, Proof } from "../../../src/domain/Proof.ts"
import { Database } from "../../../src/prover/store/Database.ts"
import { Store } from "../../../src/prover/store/Store.ts"
import { prover, range, ref } from "../../domain/builders.ts"
import { connectionsTo } from "./connections.ts"
import { databases, sqlite } from "./databases.ts"
import { credit, outgoing } from "./outgoing.ts"
import { soleStore } from "./soleStore.ts"

const blocksPerUpdate = 8
const upTo = BlockNumber.make
/** As long as a real one. */
const bytes = `0x${"ab".repeat(256)}` as const

const openStore = (name: string) =>
  Effect.map(Layer.build(Layer.provideMerge(soleStore, connectionsTo(name))), (built) => ({
    store: Context.get(built, Store),
    sql: Context.get(built, Database).sql
  }))
type Opened = Effect.Success<ReturnType<typeof openStore>>

/** Proves and settles blocks by so many updates of this node's; the last one is not audited. */
const settle = Effect.fnUntraced(function*({ store }: Opened, firstUpdate: number, updates: number) {
  for (let nonce = firstUpdate; nonce < firstUpdate + updates; nonce++) {
    const blocks = Array.from({ length: blocksPerUpdate }, (_, i) => nonce * blocksPerUpdate + i + 1)
    for (const block of blocks) {
      for (const tag of [0, 1]) yield* store.putProof(new Proof({ ...range(block - 1, block, tag), bytes }))
    }
    const end = blocks.at(-1)!
    yield* store.putAncestry(
      new AncestryProof({ system: "groth16", end: ref(end).hash, via: [], checkpointBlock: ref(end + 1).hash, bytes })
    )
    const update = outgoing("update", `${ref(blocks[0]! - 1).hash}..${ref(end).hash}`, nonce)
    yield* store.putOutgoing(update, blocks.map((block) => ({ ...credit, block: upTo(block) })))
    yield* store.settleOutgoing(update.id, "confirmed")
    if (nonce < firstUpdate + updates - 1)
      yield* store.putAudited(update.id, { earned: Wei.make(10n ** 16n), includedAt: 1_700_000_000_000 })
  }
})

const pruneAll = ({ store }: Opened, settled: number) =>
  Effect.repeat(store.prune(upTo(settled)), { while: (more) => more })

/** Everything that ended did so so many days ago. */
const age = ({ sql }: Opened, days: number) =>
  Effect.andThen(
    sql`UPDATE outgoing SET ended_at = ended_at - ${days * 86_400_000}`,
    sql`UPDATE ancestry_proofs SET kept_at = kept_at - ${days * 86_400_000}`
  )

const counts = ({ sql }: Opened) =>
  Effect.map(
    Effect.forEach(
      ["proofs", "ancestry_proofs", "outgoing", "variants", "expected_credits", "earnings"],
      (table) =>
        Effect.map(
          sql<{ count: number | bigint }>`SELECT count(*) AS count FROM ${sql.literal(table)}`,
          ([row]) => [table, Number(row!.count)] as const
        )
    ),
    Object.fromEntries
  )

for (const { fresh, name, tags } of databases()) {
  describe(`what is settled is pruned (${name})`, { tags }, () => {
    it.live("proofs behind a block, transactions that ended long ago, and at last unaudited ones; one row stays for each update", () =>
      Effect.gen(function*() {
        const opened = yield* openStore(yield* fresh)
        const { store } = opened
        yield* settle(opened, 0, 4)
        yield* pruneAll(opened, 16)
        assert.deepStrictEqual(yield* counts(opened), {
          proofs: 32,
          ancestry_proofs: 4,
          outgoing: 1,
          variants: 1,
          expected_credits: 8,
          earnings: 3
        })
        assert.isTrue(Option.isNone(yield* store.blockProof(ref(16).hash, prover(1), "groth16")))
        assert.isTrue(Option.isSome(yield* store.blockProof(ref(17).hash, prover(1), "groth16")))
        assert.strictEqual(yield* store.blocksProven(prover(1)), 32, "all are counted")

        yield* store.putOutgoing(outgoing("claim", "a", 4), [])
        yield* store.settleOutgoing(outgoing("claim", "a", 4).id, "confirmed")
        yield* store.putOutgoing(outgoing("update", "lost", 5), [credit])
        yield* store.settleOutgoing(outgoing("update", "lost", 5).id, "abandoned")
        yield* store.putOutgoing(outgoing("update", "next", 6), [credit])
        yield* age(opened, 2)
        yield* pruneAll(opened, 32)
        // The update that is not audited, and the one that is on its way.
        assert.deepStrictEqual(yield* counts(opened), {
          proofs: 0,
          ancestry_proofs: 0,
          outgoing: 2,
          variants: 2,
          expected_credits: 9,
          earnings: 3
        })
        yield* age(opened, 8)
        yield* pruneAll(opened, 32)
        assert.strictEqual((yield* counts(opened)).outgoing, 2, "age alone may come from a wrong clock")
        yield* opened.sql`UPDATE outgoing SET nonce = 100 WHERE nonce = 6`
        yield* pruneAll(opened, 32)
        assert.deepStrictEqual(yield* counts(opened), {
          proofs: 0,
          ancestry_proofs: 0,
          outgoing: 1,
          variants: 1,
          expected_credits: 1,
          earnings: 4
        })
        const [unaudited] = yield* store.earnings(1)
        assert.deepStrictEqual([unaudited!.nonce, unaudited!.lastBlock, unaudited!.earned], [3, 3, null] as never)
        assert.deepStrictEqual((yield* store.allOutgoing).map(({ key }) => key), ["next"])
        assert.strictEqual(yield* store.blocksProven(prover(2)), 32)
      }).pipe(Effect.scoped))

    it.live("a little at a time", () =>
      Effect.gen(function*() {
        const opened = yield* openStore(yield* fresh)
        yield* settle(opened, 0, 14)
        const left: Array<number> = []
        let more = true
        while (more) {
          more = yield* opened.store.prune(upTo(112))
          left.push((yield* counts(opened)).proofs!)
        }
        assert.deepStrictEqual(left, [24, 0])
      }).pipe(Effect.scoped))
  })
}

describe("a store that is pruned (SQLite)", () => {
  it.live("keeps at most 100 bytes of a settled block, and takes no more room than before for the next ones", () =>
    Effect.gen(function*() {
      const opened = yield* openStore(yield* sqlite.fresh)
      const { sql } = opened
      const pragma = (name: string) => Effect.map(sql`PRAGMA ${sql.literal(name)}`.values, ([row]) => Number(row![0]))
      const size = Effect.zipWith(pragma("page_count"), pragma("page_size"), (pages, bytes) => pages * bytes)
      const empty = yield* size
      const updates = 100
      yield* settle(opened, 0, updates)
      const full = yield* size
      yield* age(opened, 2)
      yield* pruneAll(opened, updates * blocksPerUpdate)
      const used = (yield* size) - (yield* pragma("freelist_count")) * (yield* pragma("page_size"))
      const left = (used - empty) / (updates * blocksPerUpdate)
      assert.isAbove((full - empty) / (updates * blocksPerUpdate), 2_000, "before")
      assert.isBelow(left, 100)
      yield* settle(opened, updates, updates)
      assert.isBelow(yield* size, full * 1.1)
    }).pipe(Effect.scoped))
})
