// @module-tag realtime
/**
 * Rows of jobs and hosts that a damaged disk, another version or a stranger wrote: they stop neither the hosts nor
 * whoever waits for a job, and the job can be submitted again (ND-4).
 */
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Fiber, Layer, Option, Stream } from "effect"
import { JobId, JobState } from "../../../src/prover/jobs/Jobs.ts"
import { Database } from "../../../src/prover/store/Database.ts"
import { databases } from "../store/databases.ts"
import { bytesOf, can, ids, openJobs, spec } from "./conformance.ts"

for (const database of databases()) {
  describe(`ND-4: jobs that cannot be read (${database.name})`, { tags: database.tags }, () => {
    const opened = Effect.gen(function*() {
      const [host] = yield* database.hosts(1)
      const { sql, unreadable } = Context.get(host!, Database)
      return { sql, unreadable, jobs: yield* openJobs(Layer.succeedContext(host!)) }
    })

    const damages = [
      "UPDATE jobs SET kind = '' WHERE id = 'one'",
      "UPDATE blobs SET bytes = substr(bytes, 2) WHERE hash = (SELECT input FROM jobs WHERE id = 'one')"
    ]
    for (const damage of damages) {
      it.live(`are dropped by the host that would run them, and their callers get an error: ${damage}`, () =>
        Effect.gen(function*() {
          const { jobs, sql, unreadable } = yield* opened
          yield* jobs.submit([spec("one"), spec("two")])
          const waiting = yield* Effect.forkChild(Effect.flip(jobs.outcome(JobId.make("one"))), {
            startImmediately: true
          })
          yield* sql.unsafe(damage)
          const host = yield* jobs.host({ name: "a", can })
          assert.deepStrictEqual((yield* host.take(9)).map(({ job }) => job), ids("two"))
          assert.strictEqual((yield* Fiber.join(waiting))._tag, "JobUnknown")
          assert.deepStrictEqual((yield* unreadable.leftOut).map(({ key, table }) => [table, key]), [["jobs", "one"]])
          yield* jobs.submit([spec("one")])
          assert.deepStrictEqual((yield* host.take(9)).map(({ job }) => job), ids("one"))
        }).pipe(Effect.scoped))
    }

    it.live("in no state that there is are new when they are submitted again", () =>
      Effect.gen(function*() {
        const { jobs, sql } = yield* opened
        yield* jobs.submit([spec("one")])
        yield* sql`UPDATE jobs SET state = 'lost'`
        assert.deepStrictEqual(yield* jobs.list({ states: JobState.literals, most: 9 }), [])
        yield* jobs.submit([spec("one")])
        const host = yield* jobs.host({ name: "a", can })
        assert.deepStrictEqual((yield* host.take(9)).map(({ job }) => job), ids("one"))
      }).pipe(Effect.scoped))

    it.live("and hosts are not shown; an output that is lost is none", () =>
      Effect.gen(function*() {
        const { jobs, sql } = yield* opened
        yield* jobs.submit([spec("one"), spec("two")])
        const host = yield* jobs.host({ name: "a", can })
        yield* jobs.host({ name: "b", can })
        for (const lease of yield* host.take(9)) yield* host.done(lease, bytesOf("output"))
        yield* sql`UPDATE job_attempts SET outcome = 'undecided' WHERE job = 'one'`
        assert.deepStrictEqual(
          (yield* jobs.list({ states: JobState.literals, most: 9 })).map(({ id }) => id),
          ids("two")
        )
        yield* sql`UPDATE job_hosts SET can = '{' WHERE name = 'a'`
        assert.deepStrictEqual(Option.getOrThrow(yield* Stream.runHead(jobs.changes)).hosts.map(({ name }) => name), [
          "b"
        ])
        yield* sql`DELETE FROM job_outputs`
        assert.deepStrictEqual(yield* jobs.outcome(JobId.make("two")), { _tag: "Done", output: new Uint8Array() })
      }).pipe(Effect.scoped))
  })
}
