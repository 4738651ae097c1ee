// @module-tag realtime
// @module-tag postgres
// @module-tag internet
/** A host at home and a Postgres elsewhere, with the real time limits. The tests mostly wait, so they run at once. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { can, spec } from "../jobs/conformance.ts"
import { putMany, usePostgres } from "./behindLine.ts"

const openBehind = usePostgres()

describe("Postgres behind a slow line", { concurrent: true, timeout: 300_000 }, () => {
  // A busy machine can delay heartbeats, too, so CI leaves this out.
  it.live.each([1, 5])(
    "ND-3: a host keeps its lease while it uploads many proofs at %d Mbit/s",
    (uplink) =>
      Effect.gen(function*() {
        const { files, jobs, near } = yield* openBehind({ uplink, queue: 4_000, delay: 40 })
        yield* near.submit([spec("one")])
        const [lease] = yield* (yield* jobs.host({ name: "rig", can })).take(1)
        yield* putMany(files, 1_272_621)
        const { attempts } = Option.getOrThrow(yield* near.get(lease!.job))
        assert.deepStrictEqual(attempts.map(({ outcome }) => outcome), ["running"])
      })
  )
})
