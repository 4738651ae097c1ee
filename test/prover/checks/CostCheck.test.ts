import { Effect } from "effect"
import { expect, it } from "vitest"
import { runChecks } from "../../../src/cli/check/Findings.ts"
import { costCheck } from "../../../src/prover/checks/CostCheck.ts"

it.each([
  { chainId: 1, flagging: undefined, severity: "warning" },
  { chainId: 1, flagging: { provingCost: 0n }, severity: "warning" },
  { chainId: 1, flagging: { provingCost: 7n }, severity: undefined },
  { chainId: 31_337, flagging: undefined, severity: undefined }
])("`doctor` warns of an unknown cost only where ether has a value: %o", async ({ chainId, flagging, severity }) => {
  const [found] = await Effect.runPromise(runChecks([costCheck({ flagging }, chainId)]))
  expect([found.result, found.severity]).toEqual([chainId === 1 ? "ok" : "unchecked", severity])
})
