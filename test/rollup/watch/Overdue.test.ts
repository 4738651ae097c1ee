import { Duration } from "effect"
import { describe, expect, it } from "vitest"
import { cureOf, explainCondition } from "../../../src/domain/Condition.ts"
import { plannedWait } from "../../../src/domain/source/PlannedWait.ts"
import { conditionsOf } from "../../../src/rollup/watch/RollupConditions.ts"
import { findOverdue } from "../../../src/rollup/watch/Overdue.ts"
import { withWait } from "../../../src/rollup/watch/WaitHistory.ts"
import { config, events, hour, readingOf, start, summaryOf } from "./readings.ts"

const validator = (name, hours, changes = {}) => ({
  name,
  isSilent: false,
  report: {
    heights: { head: 130, final: 120, batched: 110, checkpointed: 108 },
    newestBatch: 9,
    oldest: hours === null ? null : { height: 105, waited: hours * hour },
    quietFor: 0,
    isBlind: false,
    alarms: [],
    ...changes
  }
})

/** L1 has settled all its checkpoints. */
const idle = { head: { number: 4, registeredAt: start }, headId: 4, idleSince: 0, shown: events.slice(0, -1) }

const look = (validators, changes = {}, wasOverdue = false) => {
  const reading = { ...readingOf(changes), settledHeight: 104 }
  const summary = summaryOf({ ...changes, settledHeight: 104, told: { validators } })
  const { keepsBatchOpen } = changes
  const [alarm] = findOverdue({
    reading,
    summary,
    config,
    validators,
    keepsBatchOpen,
    found: conditionsOf(summary, config)
  }, wasOverdue)
  return { ...summary.progress, code: alarm?._tag, alarm: alarm && `${explainCondition(alarm)}. ${cureOf(alarm)}` }
}

describe("the wait", () => {
  it("is the longest that any validator knows of", () => {
    expect(look([validator("a", null), validator("b", 0.5), validator("c", 1.5)])).toMatchObject({
      wait: 1.5 * hour,
      heights: { head: 130, final: 120, batched: 110, checkpointed: 108, settled: 104 },
      code: "SettlementLate"
    })
  })

  it("outlasts a revert, even if no validator answers", () => {
    const again = {
      _tag: "CheckpointRegistered",
      at: { timestamp: BigInt((start + 23 * hour) / 1_000) },
      checkpoint: { ...events.at(-1).checkpoint, id: "again" }
    }
    const reverted = {
      after: 23 * hour,
      shown: [...events, again],
      headId: "again",
      idleSince: start + 23 * hour,
      reverts: 1,
      floor: 4
    }
    expect(look([], reverted)).toMatchObject({
      wait: 23 * hour,
      isWaitExact: false,
      alarm: expect.stringMatching(/already reverted/)
    })
  })

  it("is zero on an idle chain, also after a revert of blocks that the chain has dropped", () => {
    const reverted = { ...idle, shown: events, after: 20 * hour, reverts: 1, floor: 4 }
    expect(look([validator("a", null)], reverted)).toMatchObject({ wait: 0, oldest: null, alarm: undefined })
  })

  it("is unknown if only a validator without the settled batch answers", () => {
    expect(look([validator("a", null, { isBlind: true })], idle).wait).toBeNull()
  })

  it("is unknown once all validators are silent, unless a block waited already", () => {
    const waitAfter = (hours) => look([{ ...validator("a", hours), isSilent: true }], idle).wait
    expect([waitAfter(null), waitAfter(3)]).toEqual([null, 3 * hour])
  })

  it("does not reach back before the deployment", () => {
    expect(look([validator("a", 900)], { deployedAt: start - hour }).wait).toBe(hour)
  })

  it("is planned by `settleWithin`, or else by the sizes and `targetLag`", () => {
    const terms = {
      blockTime: Duration.minutes(1),
      checkpointInterval: 16,
      blocksPerUpdate: 16,
      parameters: { targetLag: 1_800 }
    }
    expect(plannedWait(terms)).toBe(46 * 60_000)
    expect(plannedWait({ ...terms, blocksPerUpdate: 4 })).toBe(46 * 60_000)
    expect(2 * plannedWait({ ...terms, blockTime: Duration.minutes(30) })).toBe((480 + 30 + 600) * 60_000)
    expect(plannedWait({ ...terms, settleWithin: Duration.minutes(5) })).toBe(5 * 60_000)
  })
})

describe("the alarm", () => {
  it("begins at twice the planned wait, and ends at one and a half times", () => {
    const isOn = (hours, was) => look([validator("a", hours)], {}, was).code === "SettlementOverdue"
    expect([isOn(2, false), isOn(2.01, false), isOn(1.6, true), isOn(1.5, true)]).toEqual([false, true, true, false])
  })

  const alarms = (code) => ({ alarms: [{ code, message: "its\n\u001b[2Jreason" }] })
  const silent = { name: "b", isSilent: true }

  it.each([
    [
      "no prover",
      [validator("a", 3)],
      {},
      /^block 105 has been final for 3 h, and should settle within 1 h: it is in batch 5, which has a checkpoint.*ask the provers/
    ],
    [
      "no poster",
      [validator("a", 3)],
      idle,
      /batch 5, which waits for a checkpoint\. The team should check that `lignum post`/
    ],
    [
      "no batch",
      [validator("a", 3, { newestBatch: 4, ...alarms("SourcePruned") })],
      idle,
      /in no batch yet; SourcePruned at a: its .*operator of a/
    ],
    [
      "no witness",
      [validator("a", 3, alarms("WitnessMissing")), validator("b", 3, alarms("WitnessMissing"))],
      {},
      /WitnessMissing at a and b: /
    ],
    ["a silent validator", [validator("a", 3), silent], idle, /no answer comes from b\. The operator of b/],
    [
      "a lone claim",
      [validator("a", 0.1), validator("b", 3), validator("c", null)],
      {},
      /only known at b\. The operator of b/
    ],
    ["an empty fund", [validator("a", 3)], { fund: 0n }, /the settlement fund holds 0 ETH.*The team must pay/],
    [
      "stalled finality",
      [validator("a", 3, { quietFor: 3 * hour, unfinalFor: hour })],
      idle,
      /later blocks are not final.*finality stops/
    ],
    [
      "no finality on L1",
      [validator("a", 3, { newestBatch: 4, ...alarms("L1FinalityStalled") })],
      idle,
      /L1FinalityStalled at a: .*If L1 itself does not finalize, wait/
    ],
    [
      "an empty account",
      [validator("a", 3)],
      { ...idle, balance: 0n },
      /the paying account holds 0 ETH.*Send ether to 0x99/
    ],
    [
      "no verifier",
      [validator("a", 3)],
      { hasVerifier: false },
      /all verifiers are switched off.*must install a successor/
    ]
  ])("names the place, the cause and who must act: %s", (_, validators, changes, text) => {
    const { alarm } = look(validators, changes)
    expect(alarm).toMatch(text)
    expect(alarm).not.toContain("\u001b")
  })

  it("names `closeOnPause` if a rollup lacks it, and its chain has paused", () => {
    const isNamed = (keepsBatchOpen, quietFor) => {
      return look([validator("a", 3, { newestBatch: 4, quietFor })], { ...idle, keepsBatchOpen }).alarm.includes(
        "closeOnPause"
      )
    }
    expect([isNamed(true, hour), isNamed(true, 0), isNamed(false, hour)]).toEqual([true, false, false])
  })

  it("asks for a transaction if the last blocks of a quiet chain have no checkpoint", () => {
    const alarmOf = (changes, quietFor = hour) => look([validator("a", 3, { quietFor })], changes).alarm
    expect(alarmOf({ ...idle, reverts: 1, floor: 4 })).toMatch(
      /accepts no reverted checkpoint.*\. The team must send a transaction/
    )
    expect(alarmOf(idle)).toMatch(/check that `lignum post`.*send a transaction/)
    expect(alarmOf(idle, 0) + alarmOf({})).not.toContain("send a transaction")
  })

  it("blames no silent validator while provers can read another", () => {
    expect(look([validator("a", 3, alarms("SourceDown")), silent]).alarm).not.toMatch(/no answer|SourceDown/)
  })
})

it("the history keeps each peak, and never has more than 96 entries or a day", () => {
  let history
  for (let minute = 0; minute <= 3 * 1_440; minute++) {
    history = withWait(history, 60_000 * minute, minute % 1_000 === 7 ? hour : 1)
    if (minute === 600) expect(history.waits).toContain(hour)
  }
  expect([history.waits.length, history.step]).toEqual([96, 900_000])
  expect(history.waits.filter((wait) => wait === hour)).toHaveLength(2)
})
