// @module-tag realtime
/**
 * Rows that a damaged disk, another version or a stranger wrote: none of them is a defect, which would end a role again
 * and again (ND-1).
 */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Option } from "effect"
import { BlockNumber, Wei } from "../../../src/domain/Amount.ts"
import { AncestryProof } from "../../../src/domain/Proof.ts"
import { Database } from "../../../src/prover/store/Database.ts"
import { RoleLeases } from "../../../src/prover/store/RoleLeases.ts"
import { Store } from "../../../src/prover/store/Store.ts"
import { prover, range, ref } from "../../domain/builders.ts"
import { connectionsTo } from "./connections.ts"
import { databases, type TestDatabase } from "./databases.ts"
import { credit, first, outgoing, second, variant } from "./outgoing.ts"
import { soleStore } from "./soleStore.ts"

type Services = Store | RoleLeases | Database

const onNew = <E>({ fresh }: TestDatabase, use: Effect.Effect<void, E, Services>) =>
  Effect.flatMap(
    fresh,
    (name) =>
      Effect.provide(use, Layer.merge(soleStore, RoleLeases.layer).pipe(Layer.provideMerge(connectionsTo(name))))
  )

const start = BlockNumber.make(0)

const leftOut = Effect.flatMap(
  Database,
  ({ unreadable }) => Effect.map(unreadable.leftOut, (rows) => rows.map(({ key, table }) => [table, key]))
)

for (const database of databases()) {
  describe(`ND-1: rows that cannot be read (${database.name})`, { tags: database.tags }, () => {
    it.live("proofs are left out, with their table and key for the operator, and make room for the same proof", () =>
      onNew(
        database,
        Effect.gen(function*() {
          const { sql } = yield* Database
          const store = yield* Store
          const broken = range(0, 1)
          const changed = range(1, 2)
          const whole = range(2, 3)
          for (const proof of [broken, changed, whole]) yield* store.putProof(proof)
          yield* sql`UPDATE proofs SET body = 'x' WHERE id = ${broken.id}`
          // Readable, and another proof than the one that was verified.
          yield* sql`UPDATE proofs SET body = replace(body, ${`"bytes":"${changed.bytes}"`}, '"bytes":"0xffff"') WHERE id = ${changed.id}`
          assert.deepStrictEqual(yield* store.proofsBeyond(start), [whole])
          assert.deepStrictEqual(yield* store.proofPage(start, undefined, 9, "groth16"), [whole])
          assert.isTrue(Option.isNone(yield* store.blockProof(ref(1).hash, prover(1), "groth16")))
          assert.deepStrictEqual(yield* leftOut, [["proofs", broken.id]])
          for (const proof of [broken, changed]) yield* store.putProof(proof)
          assert.deepStrictEqual(yield* store.proofsBeyond(start), [broken, changed, whole])
        })
      ))

    it.live("ancestry proofs are made again", () =>
      onNew(
        database,
        Effect.gen(function*() {
          const { sql } = yield* Database
          const store = yield* Store
          const proof = new AncestryProof({
            system: "groth16",
            end: ref(3).hash,
            via: [],
            checkpointBlock: ref(4).hash,
            bytes: "0x01"
          })
          yield* store.putAncestry(proof)
          yield* sql`UPDATE ancestry_proofs SET body = '{}'`
          assert.isTrue(Option.isNone(yield* store.ancestry(proof.end, proof.checkpointBlock)))
          yield* store.putAncestry(proof)
          assert.deepStrictEqual(yield* store.ancestry(proof.end, proof.checkpointBlock), Option.some(proof))
        })
      ))

    it.live("a note that was changed is none", () =>
      onNew(
        database,
        Effect.gen(function*() {
          const { sql } = yield* Database
          const store = yield* Store
          for (const name of ["a", "b"]) yield* store.putNote(name, "block 12")
          yield* sql`UPDATE notes SET body = replace(body, 'block 12', 'block 92') WHERE name = 'a'`
          assert.deepStrictEqual(yield* Effect.forEach(["a", "b", "c"], store.note), [
            Option.none(),
            Option.some("block 12"),
            Option.none()
          ])
          assert.deepStrictEqual(yield* leftOut, [["notes", "a"]])
        })
      ))

    it.live("a transaction on its way is an error with its nonce, and stays in the way of others", () =>
      onNew(
        database,
        Effect.gen(function*() {
          const { sql } = yield* Database
          const store = yield* Store
          const damages = [
            sql`UPDATE outgoing SET body = '{'`,
            sql`UPDATE outgoing SET kind = 'bribe'`,
            sql`UPDATE variants SET body = '{' WHERE position = 1`,
            sql`DELETE FROM variants`
          ]
          for (const [nonce, damage] of damages.entries()) {
            const one = outgoing("claim", `${nonce}`, nonce)
            yield* store.putOutgoing(one, [])
            yield* store.putVariant(one.id, variant(nonce))
            yield* damage
            const { id, nonce: named } = yield* Effect.flip(store.inFlight)
            assert.deepStrictEqual([id, named], [one.id, nonce])
            assert.isFalse(yield* store.putOutgoing(outgoing("flag", `${nonce}`, nonce), []))
            yield* store.settleOutgoing(id, "abandoned")
            assert.isTrue(Option.isNone(yield* store.inFlight))
            // The same bytes may be signed again.
            assert.isTrue(yield* store.putOutgoing(one, []))
            if (nonce !== 2) assert.strictEqual(Option.getOrThrow(yield* store.inFlight).id, one.id)
            yield* sql`DELETE FROM variants`
            yield* sql`DELETE FROM outgoing`
          }
        })
      ))

    it.live("a transaction is audited by all of its credits or by none, and its audit ends", () =>
      onNew(
        database,
        Effect.gen(function*() {
          const { sql } = yield* Database
          const store = yield* Store
          const credits = [credit, { ...credit, block: BlockNumber.make(2) }]
          for (const one of [first, second]) {
            yield* store.putOutgoing(one, credits)
            yield* store.settleOutgoing(one.id, "confirmed", { outcome: "done", cost: 7n })
          }
          yield* sql`UPDATE expected_credits SET body = '' WHERE hash = ${first.id} AND position = 1`
          assert.deepStrictEqual(
            (yield* store.unauditedCredits).map(({ block, transaction }) => [transaction, block]),
            credits.map(({ block }) => [second.id, block])
          )
          yield* sql`UPDATE outgoing SET body = '' WHERE hash = ${second.id}`
          yield* store.putAudited(second.id, { earned: Wei.make(1n), includedAt: 1 })
          assert.deepStrictEqual(yield* store.unauditedCredits, [])
          yield* store.putAudited(first.id, { earned: Wei.make(1n), includedAt: 1 })
          yield* sql`UPDATE earnings SET earned = 'much'`
          yield* sql`UPDATE spendings SET cost = 'much' WHERE nonce = 0`
          assert.deepStrictEqual(yield* store.earnings(9), [])
          assert.deepStrictEqual((yield* store.spendings(0)).map(({ nonce }) => nonce), [1])
        })
      ))

    it.live("a role can be taken over with a damaged epoch, and its former host writes nothing more", () =>
      onNew(
        database,
        Effect.gen(function*() {
          const { sql } = yield* Database
          const leases = yield* RoleLeases
          const take = leases.take("settler", "a", { host: "127.0.0.1", port: 1 })
          const former = yield* take
          for (const epoch of ["9223372036854775807", "-5"]) {
            yield* sql`UPDATE role_leases SET epoch = ${sql.literal(epoch)}`
            yield* Effect.flip(former.fence.check)
            const lease = yield* take
            yield* lease.fence.check
            yield* Effect.flip(former.fence.check)
            assert.strictEqual(Option.getOrThrow(yield* leases.holder("settler")).epoch, lease.epoch)
          }
        })
      ))
  })
}
