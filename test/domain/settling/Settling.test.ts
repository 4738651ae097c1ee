/** Tests the settler's next step, its patience and its reverts. Three more files test sizes, races and led runs. */
import { assert, describe, expect, it } from "@effect/vitest"
import { Option } from "effect"
import { defaultParameters as defaults, ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import {
  decideSettling,
  idleSince,
  msUntilNextDeadline,
  type RollupFacts
} from "../../../src/domain/settling/Settling.ts"
import { checkpoint, range, ref } from "../builders.ts"
import {
  type Case,
  deadline,
  decide,
  fresh,
  history,
  hour,
  late,
  me,
  other,
  policy,
  proven,
  race,
  rollup,
  settlableAtZero,
  turnOf,
  word
} from "./states.ts"

const exclusive = new ProtocolParameters({ ...defaults, designation: "exclusive" })
const preferred = new ProtocolParameters({ ...defaults, designation: "preferred" })

describe("the next step of a settler", () => {
  const cases: ReadonlyArray<readonly [name: string, given: Case, step: string, atAnyPrice: boolean]> = [
    ["ST-5: in the race it brings what is large enough", {}, "Submit to 3", false],
    [
      "ST-5: it needs no end of the race for that",
      { rollup: { turn: { ...race, endsAt: Option.none() } } },
      "Submit to 3",
      false
    ],
    ["ST-2: a rest that is too small waits", { proven: 2 }, "TooFewBlocks", false],
    ["without proofs there is nothing to bring", { proven: 0 }, "NoProof", false],
    ["without checkpoints there is nothing to bring", { rollup: { open: [] } }, "NoCheckpoint", false],
    [
      "ST-6: in its own turn it brings a rest, too, at any price",
      { proven: 2, rollup: { turn: turnOf(me) } },
      "Submit to 2",
      true
    ],
    [
      "ST-6: in another prover's turn it waits for a whole update",
      { proven: 2, rollup: { turn: turnOf(other) } },
      "TooFewBlocks",
      false
    ],
    [
      "ST-6: it may bring one in another prover's turn",
      { policy: { parameters: preferred }, rollup: { turn: turnOf(other) } },
      "Submit to 3",
      false
    ],
    [
      "ST-6: but not under exclusive designation",
      { policy: { parameters: exclusive }, rollup: { turn: turnOf(other) } },
      "AnotherProversTurn",
      false
    ],
    ["a node that does not race waits for its turn", { policy: { races: false } }, "RacingDisabled", false],
    ["a node that does not race says first what is missing", { policy: { races: false }, proven: 0 }, "NoProof", false],
    [
      "a node that does not race uses its turn",
      { policy: { races: false }, rollup: { turn: turnOf(me) } },
      "Submit to 3",
      true
    ],
    [
      "CP-4: a node that does not race saves blocks before they are lost",
      { policy: { races: false }, rollup: late },
      "Submit to 3",
      true
    ],
    [
      "ST-11: without a verifier for its proofs it sends nothing",
      { rollup: { verifierOn: false } },
      "VerifierOff",
      false
    ],
    ["ST-11: and reverts nothing", { proven: 0, rollup: { ...late, verifierOn: false } }, "VerifierOff", false],
    [
      "CP-4: what can be proven is brought at any size and price instead of a revert",
      { proven: 1, rollup: late },
      "Submit to 1",
      true
    ],
    ["CP-4: what cannot be proven is about to be reverted", { proven: 0, rollup: late }, "RevertAhead", true],
    ["CP-4: not within the deadline", { proven: 0, rollup: { timestamp: BigInt(deadline) } }, "NoProof", false],
    ["CP-4: not while updates come", { proven: 0, rollup: { ...late, updatedAt: 1n } }, "NoProof", false],
    [
      "CP-4: an announced revert makes haste",
      { proven: 1, rollup: { ...late, revertDueAt: late.timestamp + 90n } },
      "Submit to 1",
      true
    ],
    ["CP-7: an early one does not", { proven: 1, rollup: { revertDueAt: 90n } }, "TooFewBlocks", false],
    ["CP-7: and is left to `post`", { proven: 0, rollup: { revertDueAt: 30n } }, "NoProof", false],
    [
      "CP-4: not where the operator leaves it to others",
      { proven: 0, rollup: late, policy: { revertsUnproven: false } },
      "NoProof",
      true
    ],
    [
      "CP-4: not before it is known what the chain falls back to",
      { proven: 0, rollup: { ...late, settled: undefined } },
      "NoProof",
      false
    ]
  ]
  it.each(cases)("%s", (_, given, step, atAnyPrice) => {
    const decision = decide(given)
    assert.deepStrictEqual([word(decision.step), decision.atAnyPrice], [step, atAnyPrice])
  })

  it("ST-6: an update carries the terms of the turn", () => {
    const termsOf = (holder: typeof me, secondsLeft: number) => {
      const timestamp = BigInt(defaults.idleFallback + defaults.turnLength - secondsLeft)
      const { step } = decide({ rollup: { timestamp, turn: turnOf(holder) } })
      return step._tag === "Submit" ? step.terms : undefined
    }
    assert.deepStrictEqual(termsOf(other, defaults.turnLength), { paid: false, bounty: 0n })
    // L1's next block comes 12 of the turn's 1,800 seconds later.
    assert.deepStrictEqual(termsOf(me, 1_800), { paid: true, bounty: defaults.fallbackBounty * 1_788n / 1_800n })
    assert.deepStrictEqual(termsOf(me, 912), { paid: true, bounty: defaults.fallbackBounty / 2n })
  })
})

describe("patience", () => {
  it("ST-2: settles a rest once it was possible for long enough", () => {
    assert.deepStrictEqual(history([0, 299, 300, 301], () => ({ proven: 2 })), [
      "TooFewBlocks",
      "TooFewBlocks",
      "TooFewBlocks",
      "Submit to 2"
    ])
  })

  it("begins with something to settle, and goes on after a small update", () => {
    assert.deepStrictEqual(history([0, 1_000, 1_300, 1_301], (second) => ({ proven: second < 1_000 ? 0 : 2 })), [
      "NoProof",
      "TooFewBlocks",
      "TooFewBlocks",
      "Submit to 2"
    ])
    const moved = { tip: ref(1), open: [{ checkpoint: checkpoint(4), registeredAt: 0n }] }
    const { memory } = decide({ proven: 2 })
    const facts = { now: 301_000, rollup: rollup(moved), heaviest: [range(1, 2)] }
    assert.strictEqual(word(decideSettling(memory, facts, policy).step), "Submit to 2")
    const later = { ...facts, rollup: rollup({ ...moved, tip: ref(2) }), heaviest: [range(2, 3)] }
    assert.strictEqual(word(decideSettling(memory, later, policy).step), "TooFewBlocks")
  })

  it("ST-4: is as old as L1's idle clock where the proofs were there before this node started", () => {
    const rollupSince = (idle: number): Partial<RollupFacts> => ({ timestamp: 1_000n, updatedAt: BigInt(idle) })
    const given = { proven: 2, now: 1_000_000, memory: { provenAtStart: ref(0).hash } }
    assert.strictEqual(word(decide({ ...given, rollup: rollupSince(600) }).step), "Submit to 2")
    assert.strictEqual(word(decide({ ...given, rollup: rollupSince(800) }).step), "TooFewBlocks")
    assert.strictEqual(word(decide({ ...given, rollup: rollupSince(600), memory: fresh }).step), "TooFewBlocks")
  })

  it("CP-4: gives a node that has just started the time to prove before it announces a revert", () => {
    const days = deadline + hour
    assert.deepStrictEqual(history([days, days + 300, days + 301], () => ({ proven: 0, rollup: late })), [
      "RevertAhead",
      "RevertAhead",
      "AnnounceRevert"
    ])
    const announced =
      decide({ now: 301_000, proven: 0, rollup: late, memory: decide({ proven: 0, rollup: late }).memory }).step
    assert.deepStrictEqual(announced, { _tag: "AnnounceRevert", oldest: checkpoint(2) })
  })

  it("CP-4: a node with proofs reverts only if its update has failed for its patience, and again just now", () => {
    const rollup = { timestamp: late.timestamp + 2_000n, revertDueAt: late.timestamp + 1_800n }
    const failing = (memory, at, now) =>
      decide({ now, rollup, memory: { ...memory, failedAssembly: { of: ref(0).hash, at } } })
    const first = failing({}, 0, 10_000)
    const later = [failing(first.memory, 0, 400_000), failing(first.memory, 390_000, 400_000)]
    assert.deepStrictEqual([first, ...later].map(({ step }) => step._tag), ["Submit", "Submit", "Revert"])
  })

  it("CP-4: carries out an announced revert when it is due, and no sooner", () => {
    const announced = (second: number): Case => ({
      proven: 0,
      rollup: { timestamp: late.timestamp + BigInt(second), revertDueAt: late.timestamp + 1_800n }
    })
    assert.deepStrictEqual(history([1_000, 1_301, 1_800, 1_801], announced), [
      "RevertAhead",
      "RevertAhead",
      "RevertAhead",
      "Revert"
    ])
  })
})

it.each([
  ["does not run without a checkpoint", [], undefined],
  ["starts with the last update", [40n, 90n], 50n],
  ["starts with the oldest checkpoint if that came later", [60n, 90n], 60n]
])("ST-4: the idle clock %s", (_, times, since) => {
  expect(idleSince({ open: times.map((registeredAt) => ({ registeredAt })), updatedAt: 50n })).toBe(since)
})

describe("the whole decision at time 9,000", () => {
  const now = 9_000
  const before = { provenAtStart: ref(9).hash, lostRaces: { count: 1, at: 5 }, revertible: { of: "older", at: 7 } }
  const settlable = (to) => ({ marks: [{ to, at: now }], tip: 0, start: { to: 0, at: now }, since: now })
  const revertible = (at) => ({ of: checkpoint(2).id, at })
  const wait = (because) => ({ _tag: "Wait", because })
  const noProof = { _tag: "NoProof", tip: 0 }
  const update = {
    _tag: "Submit",
    plan: {
      pieces: proven(3),
      end: ref(3),
      checkpoints: [2, 4].map(checkpoint),
      continuedBy: checkpoint(4),
      endIsCheckpoint: false
    },
    open: rollup().open,
    terms: { paid: true, bounty: 0n }
  }
  const ready = { of: ref(0).hash, at: now }

  it.each([
    ["to submit notes when the node was ready", {}, update, false, { settlable: settlable(4), ready }],
    ["without a verifier notes nothing", { rollup: { verifierOn: false } }, wait({ _tag: "VerifierOff" }), false, {}],
    [
      "to wait for more blocks notes the proven blocks",
      { proven: 2 },
      wait({ _tag: "TooFewBlocks", ready: 2, wanted: 3 }),
      false,
      { settlable: settlable(2) }
    ],
    ["notes no proofs beyond the newest checkpoint", { proven: 5 }, update, false, { settlable: settlable(4), ready }],
    [
      "before a revert notes since when the revert is possible",
      { proven: 0, rollup: late },
      wait({ _tag: "RevertAhead", checkpoint: 2, because: noProof }),
      true,
      { revertible: revertible(now) }
    ],
    [
      "to revert names the oldest checkpoint and the one that remains",
      {
        proven: 0,
        rollup: { ...late, revertDueAt: 5n },
        policy: { patience: 10 },
        memory: { revertible: revertible(20) }
      },
      { _tag: "Revert", fallback: checkpoint(0), oldest: checkpoint(2) },
      true,
      { revertible: revertible(20) }
    ]
  ])("%s", (_, given, step, atAnyPrice, noted) => {
    expect(decide({ ...given, now, memory: { ...before, ...given.memory } }))
      .toEqual({ step, atAnyPrice, memory: { ...before, ...noted } })
  })

  it.each([
    ["reverts within a minute of a failed assembly", ref(0), 59_999, "AnnounceRevert"],
    ["assembles again after a minute", ref(0), 60_000, "Submit to 3"],
    ["ignores a failure at another tip", ref(1), 0, "Submit to 3"]
  ])("CP-4: %s", (_, tip, ago, step) => {
    const memory = { revertible: revertible(-400_000), failedAssembly: { of: tip.hash, at: now - ago } }
    expect(word(decide({ now, rollup: late, memory }).step)).toBe(step)
  })

  it.each([
    ["L1's idle time before a first decision", 57n, undefined, 6_000],
    ["no time if L1's clock is behind", 65n, undefined, now],
    ["no time after the first decision", 57n, { ...settlableAtZero, tip: 1 }, now]
  ])("ST-4: backdates proofs from before the start by %s", (_, updatedAt, settlable, since) => {
    const memory = { provenAtStart: ref(0).hash, settlable }
    expect(decide({ now, rollup: { updatedAt }, memory }).memory.settlable.since).toBe(since)
  })
})

describe("with a patience of 300, the time from 1,000 until a decision can change", () => {
  it.each([
    ["is infinite if nothing waits", undefined, {}, Infinity],
    ["ends with the head start", 1_040, {}, 40],
    ["ignores a head start that has ended", 1_000, {}, Infinity],
    ["ends just after the patience for an update", undefined, { settlable: { since: 900 } }, 201],
    ["ends just after the patience for a revert", undefined, { revertible: { at: 800 } }, 101],
    ["ignores a patience that has run out", 1_500, { settlable: { since: 699 } }, 500],
    ["is the shortest of them", 1_500, { settlable: { since: 700 }, revertible: { at: 800 } }, 1]
  ])("%s", (_, goesAt, memory, time) => expect(msUntilNextDeadline({ goesAt, memory }, 300, 1_000)).toBe(time))
})
