/** What the headline and the public status say while the L2, a validator or a program has stopped. */
import { expect, it } from "vitest"
import { machineHealth } from "../../../src/cli/up/verdict.ts"
import { Alarm } from "../../../src/domain/Alarm.ts"
import { activeAlarm } from "../../../src/platform/monitor/Health.ts"
import { withHead } from "../../../src/rollup/validator/SeenHead.ts"
import { redactionFor, redactStatus } from "../../../src/rollup/watch/PublicStatus.ts"
import { verdictOf } from "../../../src/rollup/watch/RollupConditions.ts"
import { findSilent } from "../../../src/rollup/watch/Standstill.ts"
import { summarize } from "../../../src/rollup/watch/Summary.ts"
import { settlingFigures } from "../../../src/rollup/watch/SummaryText.ts"
import { machineStatus } from "../../../src/rollup/watch/Watch.ts"
import { config, readingOf, summaryOf } from "./readings.ts"

const alarmFor = (cause) => activeAlarm(new Alarm({ cause, since: 0 }))

/** The summary after a validator has seen ten blocks, each `gap` after the last, and then none for `age`. */
const afterPause = (gap, age) => {
  let seen
  for (let height = 0; height < 10; height++) seen = withHead(seen, { height, timestamp: 0n }, height * gap)
  const { since, usualGap } = withHead(seen, { height: 9, timestamp: 0n }, 9 * gap + age)
  const head = { age: 9 * gap + age - since, usualGap }
  const report = { heights: { head: 9, final: 9 }, oldest: null, quietFor: age, alarms: [], head }
  return summarize(readingOf(), config, { plannedWait: 3_600_000, validators: [{ name: "a", report }] })
}

it.each([
  [2_000, 50_000, "all is well"],
  [2_000, 780_000, "the L2 has made no block for 13 min"],
  [300_000, 780_000, "all is well"]
])("with a block every %i ms and then none for %i ms, the headline is %j", (gap, age, text) => {
  const rollup = afterPause(gap, age)
  expect(verdictOf({ alarms: [], isStale: false, rollup }).text).toBe(text)
  expect(settlingFigures(rollup).find(({ name }) => name === "newest L2 block").value).toMatch(/^(50 s|13 min) ago$/)
})

it("a validator that starts during a halt counts from the newest block's timestamp", () => {
  expect(withHead(undefined, { height: 9, timestamp: 20n }, 800_000)).toMatchObject({ since: 20_000, usualGap: null })
})

it.each([[1, 1, "blocking"], [4, 3, "warning"]])("one silent validator of %i, with a quorum of %i, is %s", (
  validators,
  quorum,
  severity
) => {
  const [cause] = findSilent({ validators: [{ name: "a", isSilent: true }] }, { governance: { validators, quorum } })
  expect(alarmFor(cause).severity).toBe(severity)
})

it("under `up`, the headline names the problem, and a visitor sees no host or path", () => {
  const own = { alarms: [alarmFor({ _tag: "SourceDown", reason: "connect ECONNREFUSED 10.1.2.3:9545" })] }
  const failure = "cannot open /srv/team/post.db"
  const others = machineHealth([{ name: "post", failure, downSince: 0 }], 0)
  const status = machineStatus({ ...own, rollup: summaryOf() }, others)
  expect(status.verdict).toEqual({ level: "blocked", text: "the L2 node is down" })
  expect(machineStatus({ alarms: [], rollup: null }, others).verdict.text).toBe("the program post does not run")
  const shownBy = (program) => redactStatus(status, redactionFor({ program, join: {}, url: "http://l1" })).alarms
  expect(JSON.stringify(shownBy("validator"))).not.toMatch(/10\.1|9545|srv/)
  expect(shownBy("post")).toEqual(status.alarms)
})
