/**
 * A node that buys its proofs, beside honest provers of other speeds. A speed is the seconds for a block, and the
 * workers.
 */
import { expect } from "@effect/vitest"
import { Effect } from "effect"
import { buyBeside } from "./buyer.ts"
import { virtual } from "./virtual.ts"

const fields = {
  "a faster rig that cannot keep up": { buyer: [30, 8], rivals: [[16, 1]] },
  "a much faster rig that cannot keep up": { buyer: [100, 16], rivals: [[16, 1]] },
  "two near equals": { buyer: [30, 8], rivals: [[24, 2], [40, 2]] },
  "a slow farm": { buyer: [10, 4], rivals: [[100, 8]] },
  "a rig and a CPU": { buyer: [45, 8], rivals: [[20, 1], [600, 1]] },
  "a faster and a slower leader": { buyer: [30, 8], rivals: [[12, 2], [60, 4]], isLed: true }
}

const seed = process.env.LIGNUM_TEST_SEED ?? "first"

for (const [name, field] of Object.entries(fields)) {
  virtual(
    `OC-8: beside ${name}, a node buys at most 1.1 proofs for each one that L1 pays`,
    () =>
      Effect.gen(function*() {
        const { bought, paid } = yield* buyBeside({ ...field, blocks: 128, seed })
        console.log(`beside ${name}: ${bought} bought, ${paid} paid`)
        expect(paid).toBeGreaterThan(0)
        expect(bought / paid).toBeLessThanOrEqual(1.1)
      })
  )
}
