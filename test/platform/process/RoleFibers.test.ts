import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { RoleFibers, runLoops } from "../../../src/platform/process/RoleFibers.ts"

const failureOf = (loops) =>
  Effect.andThen(runLoops(loops), RoleFibers.use(({ failure }) => Effect.flip(failure))).pipe(
    Effect.provide(RoleFibers.layer)
  )

it.effect("a failure or a defect names its loop", () =>
  Effect.gen(function*() {
    for (const claim of [Effect.fail(new Error("no disk")), Effect.die("no disk")]) {
      const { message } = yield* failureOf({ audit: Effect.never, vote: false, claim })
      assert.strictEqual(message, `in the loop "claim": no disk`)
    }
  }))

it.effect("a planned restart stays one", () =>
  Effect.gen(function*() {
    const planned = { isPlanned: true }
    assert.strictEqual(yield* failureOf({ follow: Effect.fail(planned) }), planned)
  }))
