import { Effect } from "effect"
import { expect, it } from "vitest"
import { L1Unavailable } from "../../../src/chains/l1/L1.ts"
import { fitted, watchLines } from "../../../src/cli/support/watchLines.ts"
import { advanceWindow, advanceWithoutGap, emptyWindow } from "../../../src/rollup/watch/EventWindow.ts"
import { settlingFigures } from "../../../src/rollup/watch/SummaryText.ts"
import { conditionsOf, stillApplies } from "../../../src/rollup/watch/RollupConditions.ts"
import { parseStatus, statusJson } from "../../../src/rollup/watch/Status.ts"
import { summarize } from "../../../src/rollup/watch/Summary.ts"
import { alice, config, eth, events, hour, readingOf, start, statusOf, summaryOf } from "./readings.ts"

const inSeconds = { idleFallback: 10_000, turnLength: 2_000, proofDeadline: 30_000 }
const successor = { contract: alice, dueAt: start, expiresAt: start + hour }

it.for([
  [{ after: 2.5 * hour - 1 }, [], "all is well"],
  [{ after: 2.5 * hour }, ["TurnsNear"], "L1 has waited 2 h 30 min for an update"],
  [{ after: 14.5 * hour - 1 }, ["TurnsNear"], "L1 has waited 14 h 29 min for an update"],
  [{ after: 14.5 * hour }, ["TurnsNear", "RevertNear"], "a revert is possible in 10 h"],
  [{ after: 40 * hour }, ["TurnsNear", "RevertNear"], "a revert is possible in 30 min"],
  [{ after: 40 * hour, revertDueAt: start + 39 * hour }, ["TurnsNear", "RevertNear"], "a revert is possible now"],
  [{ after: hour, revertDueAt: start + 1.5 * hour }, ["EarlyRevert"], "the governor has announced a revert"],
  [{ after: 40 * hour, tip: 8, idleSince: 0 }, [], "all is well"],
  [{ after: 40 * hour, hasVerifier: false, idleSince: 0 }, ["VerifiersOff"], "settling is switched off"],
  [{ ...inSeconds, after: 4_000 }, [], "all is well"],
  [{ ...inSeconds, after: 5_000 }, ["TurnsNear"], "L1 has waited 5 s for an update"],
  [{ ...inSeconds, after: 20_000 }, ["TurnsNear", "RevertNear"], "a revert is possible in 12 s"],
  [{ after: hour / 4, head: { number: 8, registeredAt: start } }, [], "all is well"],
  [{ after: hour / 3, head: { number: 8, registeredAt: start } }, ["CheckpointsStalled"], "no new checkpoints"],
  [{ successor }, ["SuccessorPending"], "a successor is named"],
  [
    { successor, unknownScheme: alice },
    ["SuccessorPending", "SchemeUnknown"],
    "the validators' signatures cannot be verified"
  ],
  [{ successor, after: 2 * hour }, [], "all is well"],
  [{ fund: 10_000n }, [], "all is well"],
  [{ fund: 9_999n }, ["FundRunningOut"], "the fund is running out"],
  [{ balance: 9n * eth }, [], "all is well"],
  [{ balance: 8n * eth }, ["PayerRunningOut"], "the paying account is running out"],
  [{ balance: 1n, shown: [] }, ["PayerRunningOut"], "the paying account is running out"],
  [{ owed: 1n }, ["FeesUnpaid"], "provers are not paid in full"]
])("%o raises %o", ([changes, codes, text]) => {
  const { alarms, verdict } = statusOf(changes)
  expect([alarms.map(({ code }) => code), verdict.text]).toEqual([codes, text])
})

it("after a wind-down, no alarm asks for ether or checkpoints", () => {
  const ended = { hasVerifier: false, isWoundDown: true, idleSince: 0, fund: 0n, balance: 1n }
  const summary = summaryOf({ ...ended, after: hour, head: { number: 8, registeredAt: start } })
  const found = conditionsOf(summary, config).filter((condition) => stillApplies(summary, condition))
  expect(found).toEqual([{ _tag: "VerifiersOff", isWoundDown: true }])
})

it.for([[11n, 1], [12n, 0]])("an account's alarm ends at four days: %s ETH", ([balance, alarms]) => {
  expect(conditionsOf(summaryOf({ balance: balance * eth }), config, ["PayerRunningOut"])).toHaveLength(alarms)
})

it.for([
  ["a deposit is no cost", {}, { account: { days: 100 }, fund: { days: 2 }, reserve: { perDayWei: 0n, days: null } }],
  ["a block with a bonus counts once", {}, { provers: [{ share: 0.75 }, { share: 0.25 }] }],
  [
    "the price is that of the checkpoints",
    { multiplier: 1_250_000n },
    { price: { paidWei: 12_500_000_000n, multiplier: 1.25 } }
  ],
  ["an update does not restart the lag", { tip: 2 }, { settling: { lag: 6 * hour, isLagExact: true } }],
  ["older checkpoints may wait", { tip: 2, shown: events.slice(3) }, { settling: { isLagExact: false } }],
  [
    "no events, no estimates",
    { shown: [] },
    { window: null, account: { perDayWei: null }, provers: [{ share: null }] }
  ],
  [
    "unlisted provers may be registered",
    { proverCount: 99 },
    { provers: [{ isRegistered: true }, { isRegistered: null }] }
  ],
  [
    "new turns wait for the end of the old one",
    { turnLength: 8 * hour, turn: { isOn: true, holder: alice, endsAt: start + 7 * hour } },
    { settling: { phase: "turn", holder: alice, deadlines: { turnsAt: start + 7 * hour } } }
  ]
])("%s", ([, changes, expected]) => expect(summaryOf(changes)).toMatchObject(expected))

it("a false total of fees is no cost once a true checkpoint has followed it", () => {
  const isFalse = ({ checkpoint }) => checkpoint?.number === 4
  const falsify = (event) => ({ ...event, checkpoint: { ...event.checkpoint, totalProverFees: 1_000n * eth } })
  const shown = events.map((event) => isFalse(event) ? falsify(event) : event)
  expect(summaryOf({ shown }).account).toEqual(summaryOf().account)
})

it("an old reading is never well", () => expect(statusOf({}, true).verdict.text).toBe("L1 cannot be read"))

it("the page gets all amounts back from JSON", () => expect(parseStatus(statusJson(statusOf()))).toEqual(statusOf()))

it("the view fits a small terminal, and keeps its verdict", () => {
  const lines = watchLines(statusOf({ after: 20 * hour, balance: 1n }), 80)
  expect(lines.filter(({ length }) => length > 80)).toEqual([])
  expect(fitted(lines, 21)).toHaveLength(21)
  expect(fitted(lines, 21)[0]).toContain("a revert is possible")
})

/** A provider with one event in each block. */
const advance = (known, latest, refusal = () => undefined) => {
  let requests = 0
  const logs = (from, to) => {
    requests++
    const error = refusal(from, to)
    return error
      ? Effect.fail(error)
      : Effect.succeed(Array.from({ length: to - from + 1 }, (_, i) => ({ at: { block: from + i } })))
  }
  return { ...Effect.runSync(advanceWindow({ deployedAt: 1, events: logs }, known, latest)), requests }
}
const full = advance(emptyWindow, 10_000)
const narrow = (from, to) => to - from >= 10 && {}

it.for([
  ["at the start", emptyWindow, 10_000, undefined, 2_800, 4],
  ["after a block", full, 10_001, undefined, 2_801, 1],
  ["after L1 got shorter", full, 9_990, undefined, 2_800, 1],
  ["with narrow ranges", emptyWindow, 10_000, narrow, 9_621, 40],
  ["after a gap that is too long", full, 11_000, narrow, 10_621, 40],
  ["with few logs", emptyWindow, 10_000, (from) => from <= 9_780 && { historyMissing: true }, 9_781, 9]
])("the window has each block once, %s", ([, known, latest, refusal, oldest, requests]) => {
  const window = advance(known, latest, refusal)
  expect([window.events[0].at.block, window.events.length, window.requests]).toEqual([
    oldest,
    latest - oldest + 1,
    requests
  ])
})

it("a window that lacks a settlement is read again, from another provider if need be, and is never shown", () => {
  const updates = [1, 2, 3].map((n) => ({
    _tag: "StateUpdated",
    at: { block: 100 * n },
    from: { number: n - 1 },
    to: { number: n }
  }))
  const without = (hidden) => ({
    deployedAt: 1,
    events: (from, to) =>
      Effect.succeed(updates.filter(({ at: { block } }) => from <= block && block <= to && block !== hidden))
  })
  const read = (...sources) =>
    Effect.runSync(advanceWithoutGap(sources, emptyWindow, { block: 400, tip: { number: 3 } })).events
  for (const hidden of [200, 300]) {
    expect(read(without(hidden), without(hidden), without(0))).toEqual(updates)
    expect(() => read(without(hidden))).toThrow("but L1 had settled")
  }
})

it("a passing fault does not cost the window", () => {
  expect(() =>
    advance(full, 10_050, (from) => from < 10_020 && new L1Unavailable({ operation: "eth_getLogs", reason: "busy" }))
  ).toThrow("busy")
})

it.for([[10.5, false], [11.5, true]])("a checkpoint is due after 10 hours, and missing after %d", ([hours, isOn]) => {
  const summary = summaryOf({ after: hours * hour, head: { number: 8, registeredAt: start } })
  const found = conditionsOf(summary, { ...config, checkpointInterval: 3_000 })
  expect(found.some(({ _tag }) => _tag === "CheckpointsStalled")).toBe(isOn)
})

it("does not say that any prover may settle a run that has a leader", () => {
  const noteOf = (market) => {
    const parameters = { ...config.parameters, market: { ...config.parameters.market, ...market } }
    const summary = summarize(readingOf(), { ...config, parameters }, { plannedWait: hour, validators: [] })
    return settlingFigures(summary).find(({ name }) => name === "turns").note
  }
  expect([noteOf({}), noteOf({ leadTime: 600 })]).toEqual([
    "until then, any prover may settle",
    "until then, a run's leader may settle first"
  ])
})
