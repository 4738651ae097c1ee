/** Planners of 0.5.0 beside today's, in the race model. */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { join } from "node:path"
import { drawFleet, playFleet } from "../../../bench/Fleets.ts"
import { checkoutOf, hasRevision } from "../promises/checkout.ts"

const revision = "d637153c"

it.live.skipIf(!hasRevision(revision))("OC-3: a fleet in which every other prover has upgraded is no slower than before", () =>
  Effect.gen(function*() {
    const folder = yield* checkoutOf(revision)
    const { Planner } = yield* Effect.promise(() => import(join(folder, "src/domain/planning/Planner.ts")))
    for (const seed of ["1", "2", "3", "4", "5", "6"]) {
      const fleet = drawFleet(seed, 450)
      const lagIf = (isOld) => playFleet({ ...fleet, planners: fleet.provers.map((_, i) => isOld(i) ? Planner : undefined) }).lag
      const before = lagIf(() => true)
      for (const first of [0, 1]) expect(lagIf((i) => i % 2 === first), `fleet ${seed}`).toBeLessThanOrEqual(1.1 * before)
    }
  }))
