/**
 * A node whose disk damaged what it keeps: it makes that again, settles, and tells its operator; no role fails (ND-1).
 */
import { assert, describe } from "@effect/vitest"
import { Context, Effect, Option, Stream } from "effect"
import { makeOperator } from "./EagerOperator.ts"
import { simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { Database } from "../../../src/prover/store/Database.ts"
import { pass, virtual } from "./virtual.ts"
import { assertSound, deedsOf, until, defaultWorldOf } from "./world.ts"

const account = simulatedAccount(1)

describe("ND-1: rows that cannot be read", () => {
  virtual(
    "of proofs, jobs, hosts and notes: the node proves again, and settles as if nothing had been",
    () =>
      Effect.gen(function*() {
        const node = yield* makeOperator({ name: "alice", account, settling: { blocksPerUpdate: 3 } })
        const { sql } = Context.get(node.ports, Database)
        yield* node.start
        yield* until("two blocks are proven", Effect.map(node.store.blocksProven(account), (count) => count === 2))
        yield* node.stop
        for (
          const damage of [
            "proofs SET body = '{'",
            "jobs SET kind = ''",
            "job_hosts SET can = '{'",
            "job_outputs SET bytes = x'7b'",
            "notes SET body = '{'"
          ]
        ) {
          yield* sql.unsafe(`UPDATE ${damage}`)
        }
        yield* node.start
        yield* until("it settles", Effect.map(deedsOf(account), (deeds) => deeds.length > 0))
        yield* pass(60)
        assert.deepStrictEqual(yield* deedsOf(account), ["update to 3"])
        const alarms = Option.getOrThrow(yield* Stream.runHead(node.alarms.changes))
        assert.include(alarms.map(({ cause }) => cause._tag === "RowUnreadable" ? cause.table : cause._tag), "proofs")
        assert.deepStrictEqual(new Set(alarms.map(({ cause }) => cause._tag)), new Set(["RowUnreadable"]))
        yield* assertSound(node)
      }).pipe(Effect.provide(defaultWorldOf("unreadable")))
  )
})
