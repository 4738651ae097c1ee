// @module-tag realtime
// @module-tag internet
import { expect, it } from "vitest"
import { bench } from "../../../bench/home.ts"
import { holds } from "../../../bench/Report.ts"

it("provers behind NAT share large proofs and hints, also after a public prover is killed", async () => {
  const flags = { public: "2", homes: "2", proofs: "1", every: "0" }
  const { bars } = await bench.measure({ seed: 1, runs: 1, flags, progress: () => {} })
  // Times depend on the machine's load.
  const counts = bars.filter(({ unit }) => unit !== "s")
  expect(counts).toHaveLength(10)
  expect(counts.filter((bar) => !holds(bar))).toEqual([])
  for (const { value } of counts.filter(({ unit }) => unit === "copies")) expect(value).toBeGreaterThanOrEqual(1)
})
