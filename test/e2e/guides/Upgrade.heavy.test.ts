// @module-tag realtime
import { it } from "vitest"
import { live } from "./lifecycle/life.ts"

it("by the manual, a rollup upgrades for Amsterdam, and replaces a validator during the timelock", () => {
  return live(1, ["Install a new program"])
})
