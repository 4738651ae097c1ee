/** Under `lignum up`, the validator and `post` both watch the rollup, and the validator's page shows both. */
import { expect, it } from "vitest"
import { machineHealth } from "../../../src/cli/up/verdict.ts"
import { Alarm } from "../../../src/domain/Alarm.ts"
import { activeAlarm } from "../../../src/platform/monitor/Health.ts"
import { machineStatus } from "../../../src/rollup/watch/Watch.ts"

const alarmsFor = (cause) => [activeAlarm(new Alarm({ cause, since: 0 }))]
const successor = (left, more) => ({ _tag: "SuccessorPending", contract: `0x${"11".repeat(20)}`, left, ...more })
const turns = (idle) => ({ _tag: "TurnsNear", idle, left: 1_800_000 - idle })
const stalled = (more) => ({ _tag: "CheckpointsStalled", age: 3_600_000, ...more })
const silent = (validator) => ({ _tag: "ValidatorSilent", validator, lacksNode: false })

it.for([
  ["a successor whose countdowns differ", 1, successor(600_000), successor(540_000)],
  ["near turns whose times differ", 1, turns(900_000), turns(960_000)],
  ["the same silent validator", 1, silent("http://a.example"), silent("http://a.example")],
  ["two silent validators", 2, silent("http://a.example"), silent("http://b.example")],
  ["a successor that blocks only for `post`", 2, successor(600_000), successor(600_000, { isDisabled: true })],
  ["a stall with two remedies", 2, stalled(), stalled({ age: 3_660_000, awaitsFinality: true })]
])("the status lists %s in %d alarms", ([, count, ofValidator, ofPost]) => {
  const others = machineHealth([{ name: "post", health: { alarms: alarmsFor(ofPost) }, downSince: 0 }], 0)
  expect(machineStatus({ alarms: alarmsFor(ofValidator), rollup: null }, others).alarms).toHaveLength(count)
})
