import { expect, it } from "vitest"
import { machineHealth, obstacleOf } from "../../../src/cli/up/verdict.ts"

const since = 1_000_000
const ready = { name: "validator", health: { alarms: [] }, downSince: since }

it.for([
  [{ health: { alarms: [] } }, 900_000, undefined, []],
  [{}, 300_000, "post: it is starting", []],
  [{ health: { starting: "it reads L1", alarms: [] } }, 0, "post: it reads L1", []],
  [{ waitsFor: "ether" }, 300_000, "post: ether", []],
  [{ waitsFor: "ether" }, 300_001, expect.stringContaining("ether"), ["ProgramDown"]],
  [{ failure: "it has crashed" }, 0, expect.stringContaining("it has crashed"), ["ProgramDown"]]
])("a machine with the program %j, after %d ms", ([post, elapsed, obstacle, codes]) => {
  const health = machineHealth([ready, { name: "post", downSince: since, ...post }], since + elapsed)
  expect([obstacleOf(health), health.alarms.map(({ code }) => code)]).toEqual([obstacle, codes])
})
