import { assert, describe, expect, it } from "@effect/vitest"
import { awaitedBy } from "../../../src/domain/settling/WaitReason.ts"
import { afterWaiting, blocksTheTip, lateAfter, noStall } from "../../../src/domain/settling/Stall.ts"

const minute = 60_000
const peer = `0x${"b".repeat(40)}`
const planner = { head: { number: 9 }, provenTo: { number: 4 }, next: [], elsewhere: [] }

/** The tip is at block 4, and proofs have taken a second so far. */
const usual = {
  tip: 4,
  now: 0,
  activity: { _tag: "NoProof", tip: 4 },
  lastFailure: undefined,
  planner,
  running: [],
  queued: 0,
  longestJobs: new Map([["block", 1_000], ["merge", 1_000], ["submission", 1_000]]),
  patience: 2 * minute,
  raceLength: 300 * minute,
  raiseTime: 40 * minute
}

const job = (kind, block, fraction = 0) => ({ kind, block, host: "h1", stage: "proving", fraction })
const assembling = { _tag: "Assembling", first: 5, last: 8, ancestryOf: null }
const tooDear = {
  _tag: "Held",
  subject: "the update",
  hold: { _tag: "GasTooDear", price: 10n ** 11n, bound: { _tag: "StopLoss", price: 10n ** 9n } }
}

/** Looks once a minute for a day. Returns each change of the stall's reason, with its minute. */
const stalls = (factsAt) => {
  const changes = []
  let memory = noStall
  for (let at = 0; at <= 24 * 60; at++) {
    const before = memory.stalledAt?.reason
    memory = afterWaiting(memory, awaitedBy({ ...usual, now: at * minute, ...factsAt(at) }), minute)
    if (memory.stalledAt?.reason !== before) changes.push([at, memory.stalledAt?.reason])
  }
  return changes
}

describe("ND-5: a stall names what the node waits for", () => {
  const cases = [
    [
      "a silent proof",
      { running: [job("block", 5)] },
      11,
      /^the block job for block 5 makes no progress on h1 \(proving\)$/
    ],
    ["a silent first proof", { running: [job("block", 5)], longestJobs: new Map() }, 61, /block 5 makes no progress/],
    [
      "a silent proof among long ones",
      { running: [job("block", 5)], longestJobs: new Map([["block", 40 * minute]]) },
      121,
      /block 5/
    ],
    ["a block that no host begins", {}, 11, /^block 5 has no proof: no host has begun it$/],
    [
      "a block that the ledger lacks",
      { planner: { ...planner, head: { number: 4 } } },
      16,
      /ledger has not given block 5/
    ],
    [
      "a peer's promise",
      { planner: { ...planner, elsewhere: [{ prover: peer, from: 4, to: 5 }] } },
      11,
      /0xb+ says that it works on it/
    ],
    [
      "a price",
      { planner: { ...planner, next: [{ from: 4, to: 5, reason: { _tag: "DoesNotPay", pays: 1n, asked: 2n } }] } },
      16,
      /it pays 1 wei, and the reservation price is 2 wei/
    ],
    [
      "a settler that misses a proof",
      { planner: { ...planner, provenTo: { number: 8 } } },
      6,
      /the settler stays at "no proof continues block 4"/
    ],
    [
      "an assembly without a job",
      { activity: assembling },
      6,
      /^the update to block 8 is not assembled: no host works on it$/
    ],
    [
      "a silent final proof",
      { activity: assembling, running: [job("submission", 8)] },
      13,
      /submission job for block 8/
    ],
    ["a failure", { activity: { _tag: "Failed", error: "CallRefused", message: "L1 says no" } }, 6, /^L1 says no$/],
    [
      "a receipt",
      {
        activity: {
          _tag: "Sending",
          transaction: { _tag: "Waiting", subject: "the update", undone: false, held: null }
        }
      },
      16,
      /receipt/
    ],
    ["the price of gas", { activity: tooDear }, 28, /^the update waits: gas at/],
    ["the holder of a turn", { activity: { _tag: "AnotherProversTurn", holder: peer } }, 16, /only 0xb+ may submit/],
    [
      "a raise",
      { activity: { _tag: "AwaitsRaise", first: 5, last: 8, multiplier: 1n } },
      41,
      /price is too low.*no raise comes/
    ],
    ["its own turn", { activity: { _tag: "RacingDisabled" } }, 316, /racing is disabled/]
  ]
  for (const [name, facts, due, reason] of cases) {
    it(name, () => {
      const changes = stalls(() => facts)
      assert.deepStrictEqual(changes.map(([at]) => at), [due])
      assert.match(changes[0][1], reason)
    })
  }

  it("a loop of attempts and failures is one stall", () => {
    const failed = { _tag: "Failed", error: "CallRefused", message: "L1 says no" }
    const changes = stalls((at) => ({ activity: at % 2 === 0 ? assembling : failed, lastFailure: "L1 says no" }))
    assert.deepStrictEqual(changes, [[12, "the update to block 8 is not assembled: L1 says no"]])
  })

  it("an attempt that is first seen after the alarm does not end it", () => {
    const failed = { _tag: "Failed", error: "CallRefused", message: "L1 says no" }
    assert.deepStrictEqual(stalls((at) => ({ activity: at === 9 ? assembling : failed })), [[6, "L1 says no"]])
  })

  it("attempts that get no further than the first are no progress, nor are proofs of other blocks", () => {
    const changes = stalls((at) => ({ running: [job("block", 5, (at % 3) / 4), job("block", 6 + at)] }))
    assert.deepStrictEqual(changes.map(([at]) => at), [13])
  })

  it("it ends with progress, and when its step is left for good", () => {
    assert.deepStrictEqual(
      stalls((at) => ({ running: [job("block", 5, at < 20 ? 0 : at / 2_000)] })).map(([at]) => at),
      [11, 20]
    )
    const waiting = { activity: { _tag: "TooFewBlocks", ready: 1, wanted: 8 }, patience: 2_000 * minute }
    const failing = { activity: { _tag: "Failed", error: "CallRefused", message: "L1 says no" } }
    assert.deepStrictEqual(stalls((at) => at >= 5 && at < 20 ? failing : waiting), [
      [11, "L1 says no"],
      [22, undefined]
    ])
  })
})

describe("ND-5: a healthy rollup has no stall", () => {
  it("a proof that takes a day, and reports progress every nine minutes", () => {
    assert.deepStrictEqual(stalls((at) => ({ running: [job("block", 5, Math.floor(at / 9) / 200)] })), [])
  })

  it("a long patience, followed by the work on the update", () => {
    const waiting = { activity: { _tag: "TooFewBlocks", ready: 1, wanted: 8 }, patience: 1_435 * minute }
    assert.deepStrictEqual(stalls((at) => at < 1_436 ? waiting : { activity: assembling }), [])
  })

  it("an update of many slow merges", () => {
    const facts = (at) => ({
      activity: { ...assembling, last: 1_000 },
      running: [job("merge", 5 + Math.floor(at / 8))]
    })
    assert.deepStrictEqual(stalls(facts), [])
  })

  it("many confirmations", () => {
    const confirming = (depth) => ({ _tag: "Confirming", subject: "the update", depth, confirmations: 2_000 })
    assert.deepStrictEqual(stalls((at) => ({ activity: { _tag: "Sending", transaction: confirming(at) } })), [])
  })
})

describe("ND-4: a quarantined job blocks the tip", () => {
  const view = { tip: { number: 2 }, completeTo: 4, provenTo: { number: 6 }, quarantined: [3, 7, 9] }
  const blocking = (kind) => [1, 2, 3, 4, 5, 6, 7, 8, 9].filter((block) => blocksTheTip({ kind, block }, view))

  it("of the first block that has no proof", () => assert.deepStrictEqual(blocking("block"), [7]))
  it("of no block that has left the quarantine", () => {
    assert.isFalse(blocksTheTip({ kind: "block", block: 7 }, { ...view, quarantined: [3, 9] }))
  })
  it("of a merge that no other proof replaces", () => assert.deepStrictEqual(blocking("merge"), [5, 6]))
  it("of an update beyond the tip", () => assert.deepStrictEqual(blocking("submission"), [3, 4, 5, 6]))
})

it("ND-5: price votes neither pause nor end the wait for a proof", () => {
  const proof = { step: "buying", progress: 0, allowed: 15 * minute }
  const raised = []
  let memory = noStall
  for (let at = 0; at < 30; at++) {
    const vote = { step: `depth of vote ${at}`, progress: 0, allowed: 15 * minute }
    memory = at % 2 === 0 ? afterWaiting(memory, proof, minute) : afterWaiting(memory, vote, minute, true)
    raised.push(memory.stalledAt === proof)
  }
  assert.deepStrictEqual([raised.indexOf(true), raised.lastIndexOf(false)], [16, 15])
})

describe("ND-5: a wait after the proof's step has stalled", () => {
  const step = (step, progress = 0) => ({ step, progress, allowed: 500 })
  const proof = step("proof", 3)
  const stalled = {
    steps: new Map([["proof", { progress: 3, spent: 600 }], ["failure", { progress: 0, spent: 10 }]]),
    last: "proof",
    stalledAt: proof,
    awayFor: 20
  }

  it.each([
    ["keeps the stall, and counts no time away, at the same step", proof, 30, false, proof, 0],
    ["ends the stall with progress", step("proof", 4), 30, false, undefined, 0],
    ["ends the stall with a new step", step("transaction"), 30, false, undefined, 0],
    ["keeps the stall at a known step", step("failure"), 30, false, proof, 50],
    ["keeps the stall at a first assembly", step("assembly"), 30, false, proof, 50],
    ["keeps the stall at a first wait in the queue", step("queue"), 30, false, proof, 50],
    ["keeps the stall during a price vote", step("vote"), 30, true, proof, 50],
    ["keeps the stall for two minutes away", step("queue"), 119_980, false, proof, 120_000],
    ["ends the stall after more than two minutes away", step("queue"), 119_981, false, undefined, 0]
  ])("%s", (_, awaited, elapsed, isAside, stalledAt, awayFor) => {
    expect(afterWaiting(stalled, awaited, elapsed, isAside)).toMatchObject({ stalledAt, awayFor })
  })

  it.each([
    ["counts for the step itself", proof, false, "proof", { proof: 630, failure: 10 }],
    ["does not count for a step that was left", step("failure"), false, "failure", { proof: 600, failure: 40 }],
    ["counts for a step that a vote interrupts", step("vote"), true, "proof", { proof: 630, failure: 10, vote: 0 }],
    ["counts once if a vote waits at the same step", proof, true, "proof", { proof: 630, failure: 10 }]
  ])("%s", (_, awaited, isAside, last, spent) => {
    const after = afterWaiting(stalled, awaited, 30, isAside)
    expect([after.last, Object.fromEntries([...after.steps].map(([name, { spent }]) => [name, spent]))])
      .toEqual([last, spent])
  })
})

it.each([
  ["the rollup's target lag", 2_400, 40],
  ["the proofs, the patience and ten minutes for the update, if that is longer", 600, 20]
])("ND-5: a checkpoint is late after %s", (_, targetLag, minutes) => {
  expect(lateAfter({ parameters: { targetLag }, patience: 7 * minute }, 3 * minute)).toBe(minutes * minute)
})
