// @module-tag realtime
/** Databases that do not work for a while: what was begun waits, and is done once they do. */
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Fiber, Layer, Option } from "effect"
import { TestClock } from "effect/testing"
import { Database } from "../../../src/prover/store/Database.ts"
import * as PostgresDatabase from "../../../src/prover/store/PostgresDatabase.ts"
import { makeStoreTables } from "../../../src/prover/store/StoreTables.ts"
import { Store } from "../../../src/prover/store/Store.ts"
import { prover, range, ref } from "../../domain/builders.ts"
import { Postgres } from "../../support/postgres.ts"
import { connectionsTo } from "./connections.ts"
import { sqlite } from "./databases.ts"
import { first } from "./outgoing.ts"
import { soleStore } from "./soleStore.ts"

describe("ND-1: a database that does not work for a while", () => {
  it.effect("SQLite with a full disk: proofs and transactions wait for an hour, and are kept once there is room", () =>
    Effect.gen(function*() {
      const built = yield* Layer.build(Layer.provideMerge(soleStore, connectionsTo(yield* sqlite.fresh)))
      const { sql, trouble } = Context.get(built, Database)
      const store = Context.get(built, Store)
      const [[pages]] = yield* sql`PRAGMA page_count`.values as Effect.Effect<[[number]]>
      yield* sql`PRAGMA max_page_count = ${sql.literal(String(pages))}`
      const proofs = Array.from({ length: 200 }, (_, i) => range(i, i + 1))
      const writing = yield* Effect.forkChild(
        Effect.andThen(Effect.forEach(proofs, store.putProof), store.putOutgoing(first, [])),
        { startImmediately: true }
      )
      yield* TestClock.adjust("1 hour")
      assert.match((yield* trouble)!, /node\.db: its disk is full.*\. Free some space/)
      assert.isTrue(Option.isNone(yield* store.inFlight), "nothing is sent that is not kept")
      assert.isTrue(
        Option.isSome(yield* store.blockProof(ref(1).hash, prover(1), "groth16")),
        "what was kept can be read"
      )
      yield* sql`PRAGMA max_page_count = 1000000`
      yield* TestClock.adjust("5 seconds")
      assert.isTrue(yield* Fiber.join(writing))
      assert.strictEqual(yield* store.blocksProven(prover(1)), 200)
      assert.isUndefined(yield* trouble)
    }).pipe(Effect.scoped))

  it.live("Postgres that is away: what is asked meanwhile is answered once it is back", () =>
    Effect.gen(function*() {
      const server = yield* Postgres
      const database = yield* Layer.build(PostgresDatabase.layer(server.url))
      const { commit, read, sql, trouble } = Context.get(database, Database)
      yield* sql`CREATE TABLE words (text TEXT)`
      yield* server.stop
      const asked = yield* Effect.forkChild(Effect.all([
        commit(Effect.as(sql`INSERT INTO words VALUES ('kept')`, { result: "done", news: [] })),
        read(sql`SELECT 1 AS one`),
        Effect.as(Effect.provide(makeStoreTables, database), "made")
      ], { concurrency: 3 }))
      const why = yield* trouble.pipe(
        Effect.delay("50 millis"),
        Effect.repeat({ until: (reason) => reason !== undefined })
      )
      assert.match(why!, /^postgres:\/\/lignum:…@127\.0\.0\.1:\d+\/postgres: nothing answers there; start the server/)
      yield* server.startAgain
      assert.deepStrictEqual(yield* Fiber.join(asked), ["done", [{ one: 1 }], "made"])
      assert.isUndefined(yield* trouble)
    }).pipe(Effect.provide(Layer.fresh(Postgres.layer))), { tags: "postgres" })
})
