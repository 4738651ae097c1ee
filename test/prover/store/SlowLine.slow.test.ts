// @module-tag realtime
// @module-tag postgres
// @module-tag internet
/** A host at home and a Postgres elsewhere, with the real time limits. The tests mostly wait, so they run at once. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Option } from "effect"
import { randomBytes } from "node:crypto"
import { range } from "../../domain/builders.ts"
import { can, spec } from "../jobs/conformance.ts"
import { putMany, usePostgres } from "./behindLine.ts"
import { until } from "../../support/until.ts"

const openBehind = usePostgres()

describe("Postgres behind a slow line", { concurrent: true, timeout: 300_000 }, () => {
  it.live("stores a proof whose upload takes 13 s, and sends it once", () =>
    Effect.gen(function*() {
      const { files, home } = yield* openBehind({ uplink: 5 })
      const bytes = randomBytes(8 * 2 ** 20)
      yield* files.put(range(0, 1), bytes)
      assert.isBelow(yield* home.uploaded, 1.2 * bytes.length)
      assert.isTrue(bytes.equals(Option.getOrThrow(yield* files.get(range(0, 1).id))))
    }))

  it.live("answers small requests while many proofs are uploaded through a router with a long queue", () =>
    Effect.gen(function*() {
      const { database: { read, sql }, files, home } = yield* openBehind({ uplink: 5, queue: 4_000 })
      const uploads = yield* Effect.forkChild(putMany(files, 1_000_000), { startImmediately: true })
      const overtaking: Array<number> = []
      while (uploads.pollUnsafe() === undefined) {
        const before = yield* home.uploaded
        yield* read(sql`SELECT 1`)
        overtaking.push((yield* home.uploaded) - before)
      }
      yield* Fiber.join(uploads)
      assert.isBelow(Math.max(...overtaking), 3_000_000, "bytes that one request has waited for")
    }))

  it.live("submits and leases a job whose witness takes 4 s in each direction", () =>
    Effect.gen(function*() {
      const { jobs } = yield* openBehind({ uplink: 2, downlink: 2 })
      const input = randomBytes(1_000_000)
      yield* jobs.submit([spec("one", { input })])
      const [lease] = yield* (yield* jobs.host({ name: "rig", can })).take(1)
      assert.isTrue(input.equals(lease!.spec.input))
    }))

  it.live("waits for an answer that keeps arriving for 12 s", () =>
    Effect.gen(function*() {
      const { database: { read, sql } } = yield* openBehind({ downlink: 1 })
      assert.lengthOf(yield* read(sql`SELECT repeat('x', 10000) FROM generate_series(1, 150)`), 150)
    }))

  it.live("a line that dies during an upload blocks no other host, is reported, and is used again later", () =>
    Effect.gen(function*() {
      const { database, home, jobs, near } = yield* openBehind({ uplink: 2 })
      const job = spec("far", { input: randomBytes(600_000) })
      const submitting = yield* Effect.forkChild(jobs.submit([job]))
      yield* until("the upload has begun", home.uploaded, { holds: (bytes) => bytes > 100_000 })
      yield* home.silence
      // This needs the lock that the upload's transaction holds.
      yield* near.submit([spec("near")])
      assert.match((yield* until("the trouble is reported", database.trouble))!, /said nothing|timed out/i)
      yield* home.heal
      yield* Fiber.join(submitting)
      assert.isTrue(Buffer.from(job.input).equals(yield* near.input(job.id)))
    }))
})
