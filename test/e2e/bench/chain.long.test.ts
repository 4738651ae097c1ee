// @module-tag realtime
import { assert, it } from "@effect/vitest"
import { bench } from "../../../bench/chain.ts"
import { holds } from "../../../bench/Report.ts"
import { hasGo } from "../../support/go.ts"

it.skipIf(!hasGo)("four CometBFT validators agree and settle, through a fork, lost machines and a revert", async () => {
  const flags = { size: "short", acts: "agreement,forkedNode,lostMachines,revert" }
  const { bars } = await bench.measure({ flags, progress: console.log, runs: 1, seed: 1 })
  assert.lengthOf(bars, 19)
  // How soon a validator is named depends on the machine's load. The act itself waits for the name.
  assert.deepStrictEqual(bars.filter((bar) => !holds(bar) && !bar.id.endsWith("named-within")), [])
})
