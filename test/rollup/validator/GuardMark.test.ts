import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { isOlderThanGuard } from "../../../src/rollup/validator/GuardMark.ts"

it.effect("a new validator still guards its node once it has witnesses, and an older one stays exempt", () =>
  Effect.gen(function*() {
    const fs = yield* FileSystem.FileSystem
    const starts = (...stored) =>
      Effect.flatMap(
        fs.makeTempDirectoryScoped(),
        (data) => Effect.forEach(stored, (has) => isOlderThanGuard(data, has))
      )
    assert.deepStrictEqual(yield* starts(false, true), [false, false])
    assert.deepStrictEqual(yield* starts(true, true), [true, true])
  }).pipe(Effect.provide(NodeServices.layer)))
