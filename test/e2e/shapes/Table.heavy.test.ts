// @module-tag realtime
/**
 * Every kind of proof system settles an update on every shape of node, with real processes and contracts.
 * `Table.long.test.ts` has the cases that take longest.
 */
import { describe, it } from "@effect/vitest"
import { settles, systems } from "./settles.ts"

for (const [name, system] of Object.entries(systems).filter(([name]) => name !== "UltraHonk")) {
  describe(name, () => {
    // Whole devnets run the built-in systems on one host.
    if (name !== "Groth16") it.live("settles on one host", () => settles(system, false))
    it.live("settles on several hosts with Postgres", () => settles(system, true), { tags: ["postgres"] })
  })
}
