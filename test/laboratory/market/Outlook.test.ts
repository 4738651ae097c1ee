/** What `lignum price` expects of a day, against a simulated day. */
import { Effect } from "effect"
import { expect, it } from "vitest"
import { printedAndEarned } from "../../../bench/market/outlook.ts"
import { usualSetting } from "../../../bench/market/usual.ts"

it.each([
  ["alone", { provers: 1, baseFee: 1 }],
  ["beside two others", { provers: 3, baseFee: 0.1, merges: true }],
  ["with led runs and small pots", { provers: 3, baseFee: 10, merges: true, ledRuns: true, targets: 0.1 }]
])("the printed profit is within a fifth of what a prover earns %s", async (_, given) => {
  const { earned, printed } = await Effect.runPromise(printedAndEarned(usualSetting(1), { ...given, hours: 6 }))
  expect(earned).toBeGreaterThan(0)
  expect(Math.abs(printed / earned - 1)).toBeLessThanOrEqual(0.2)
})
