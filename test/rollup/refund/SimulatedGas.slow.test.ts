// @module-tag realtime
/** A simulation on L1 overrides the table of gas, so both must count a merge credit once (RW-11). */
import { expect } from "@effect/vitest"
import { Effect } from "effect"
import { builtInSystems } from "../../../src/domain/BuiltInSystems.ts"
import { fullUpdate } from "../../../src/domain/fees/RefundCover.ts"
import { readDeployable } from "../../../src/rollup/deploy/Deployable.ts"
import { simulationOf } from "../../../src/rollup/refund/Refunds.ts"
import { live } from "../deploying.ts"
import { usual, writeBlindKeys } from "../refunded.ts"

const verifier = { id: 1, system: builtInSystems.ultrahonk }

const markets = [
  ["led runs", { leadTime: 600 }, [9]],
  ["led runs over an earlier vault", { leadTime: 600, vaultRevision: 3 }, [6, 8, 9]],
  ["an open race", { leadTime: 0 }, [6, 9]]
]

for (const [name, market, revisions] of markets) {
  live(
    `the simulation and the table agree on a full update of each revision, with ${name}`,
    (its) =>
      Effect.gen(function*() {
        const proofSystems = yield* Effect.promise(() => writeBlindKeys(its.at("keys")))
        its.configure({ ...usual, proofSystems, market: { highestBaseFee: "100 gwei" } })
        const { options } = yield* readDeployable(its.at("rollup.json"))
        const rules = { ...options.parameters.market, ...market, updateBlocks: 64 }
        const facts = { rules, fork: "Osaka", checkpointInterval: 64 }
        const simulated = yield* simulationOf(options)(facts, verifier)
        for (const revision of revisions) {
          const gasBy = (measured) => Number(fullUpdate({ ...facts, revision }, verifier, measured).gas)
          expect(gasBy(simulated) / gasBy(undefined), `revision ${revision}`).toBeCloseTo(1, 1)
        }
        expect(simulated).toBeDefined()
      })
  )
}
