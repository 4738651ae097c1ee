import { assert, describe, it } from "@effect/vitest"
import { Option } from "effect"
import { BlockNumber } from "../../../src/domain/Amount.ts"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { defaultParameters as defaults, ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { startsBehind } from "../../../src/domain/settling/RaceOrder.ts"
import {
  recordAssemblyTime,
  decideSettling,
  type RollupFacts,
  type SettlingFacts,
  type SettlingMemory,
  type SettlingPolicy,
  type SettlingStep
} from "../../../src/domain/settling/Settling.ts"
import type { Turn } from "../../../src/domain/settling/Turn.ts"
import { checkpoint, prover, range, ref } from "../builders.ts"
import { nextSettlable } from "../../../src/domain/settling/Patience.ts"

const me = prover(1)
const other = prover(2)
const hour = 3_600
const deadline = defaults.proofDeadline
const number = BlockNumber.make

const policy: SettlingPolicy = {
  me,
  parameters: defaults,
  blocksPerUpdate: 3,
  maxBlocks: 8,
  patience: 300_000,
  headStart: 0,
  races: true,
  revertsUnproven: true
}

const race: Turn = {
  inFallback: false,
  index: 0,
  holder: Option.none(),
  endsAt: Option.some(BigInt(defaults.idleFallback))
}
const turnOf = (holder: typeof me | undefined): Turn => ({
  inFallback: true,
  index: 0,
  holder: Option.fromUndefinedOr(holder),
  endsAt: Option.some(BigInt(defaults.idleFallback + defaults.turnLength))
})

/** A rollup whose tip is genesis and whose checkpoints were registered at time 0. */
const rollup = (change: Partial<RollupFacts> = {}): RollupFacts => ({
  timestamp: 60n,
  tip: ref(0),
  open: [2, 4].map((each) => ({ checkpoint: checkpoint(each), registeredAt: 0n })),
  settled: checkpoint(0),
  provers: new Set([me]),
  turn: race,
  verifierOn: true,
  updatedAt: 0n,
  revertDueAt: null,
  ...change
})

/** Proofs of so many blocks from the tip on. */
const proven = (blocks: number) => Array.from({ length: blocks }, (_, i) => range(i, i + 1))

const settlableAtZero = nextSettlable(undefined, { now: 0, tip: 0, reach: 4, fullUpdate: 3 })

interface Case {
  readonly now?: number
  readonly rollup?: Partial<RollupFacts>
  readonly proven?: number
  readonly policy?: Partial<SettlingPolicy>
  readonly memory?: SettlingMemory
}

const fresh: SettlingMemory = { provenAtStart: undefined }
const decide = (given: Case) => {
  const facts: SettlingFacts = {
    now: given.now ?? 0,
    rollup: rollup(given.rollup),
    heaviest: proven(given.proven ?? 4)
  }
  return decideSettling(given.memory ?? fresh, facts, { ...policy, ...given.policy })
}

/** One word for a step, with the reason where it waits and the last block where it submits. */
const word = (step: SettlingStep): string =>
  step._tag === "Wait" ? step.because._tag : step._tag === "Submit" ? `Submit to ${step.plan.end.number}` : step._tag

/** Decides again and again, at so many seconds each. */
const history = (seconds: ReadonlyArray<number>, given: (second: number) => Case): ReadonlyArray<string> => {
  let memory = given(0).memory ?? fresh
  return seconds.map((second) => {
    const decision = decide({ ...given(second), now: second * 1_000, memory })
    memory = decision.memory
    return word(decision.step)
  })
}

const exclusive = new ProtocolParameters({ ...defaults, designation: "exclusive" })
const preferred = new ProtocolParameters({ ...defaults, designation: "preferred" })
const late = { timestamp: BigInt(deadline + 1) }

it("CP-6: after a checkpoint between two multiples, a small update goes as soon as the fund refunds it in full", () => {
  const market = { ...noMarketRules, refundMaxBaseFee: 1n, refundUpdateGas: 1, updateBlocks: 8, updateInterval: 120 }
  const sizes = { parameters: new ProtocolParameters({ ...defaults, market }), blocksPerUpdate: 8 }
  const stepAt = (timestamp: bigint, checkpointInterval: number, blocks = 4) => {
    return word(decide({ rollup: { timestamp }, proven: blocks, policy: { ...sizes, checkpointInterval } }).step)
  }
  assert.deepStrictEqual([stepAt(119n, 8), stepAt(120n, 8)], ["TooFewBlocks", "Submit to 4"])
  assert.deepStrictEqual([stepAt(120n, 2), stepAt(120n, 8, 3)], ["TooFewBlocks", "TooFewBlocks"])
})

describe("the next step of a settler", () => {
  const cases: ReadonlyArray<readonly [name: string, given: Case, step: string, atAnyPrice: boolean]> = [
    ["ST-5: in the race it brings what is large enough", {}, "Submit to 3", false],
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
    assert.deepStrictEqual(termsOf(me, defaults.turnLength), { paid: true, bounty: defaults.fallbackBounty as bigint })
    assert.deepStrictEqual(termsOf(me, defaults.turnLength / 2), { paid: true, bounty: defaults.fallbackBounty / 2n })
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

describe("the order of a race", () => {
  const provers = new Set([me, other])
  const last = startsBehind(me, ref(0).hash, provers) > 0 ? me : other
  const given: Case = { rollup: { provers }, policy: { me: last, headStart: 2_000 } }

  it("the prover that is drawn last waits for the head starts of all others", () => {
    const { memory, step } = decide({ ...given, now: 5_000 })
    const waits = { _tag: "OthersGoFirst", first: number(1), last: number(3), until: 7_000 } as const
    assert.deepStrictEqual(step, { _tag: "Wait", because: waits })
    assert.deepStrictEqual(decide({ ...given, now: 6_999, memory }).step, step)
    assert.strictEqual(word(decide({ ...given, now: 7_000, memory }).step), "Submit to 3")
  })

  it("the prover that is drawn first submits at once", () => {
    assert.strictEqual(
      word(decide({ ...given, policy: { me: last === me ? other : me, headStart: 2_000 } }).step),
      "Submit to 3"
    )
  })

  it("no prover waits in a turn, or when patience has run out", () => {
    assert.strictEqual(word(decide({ ...given, rollup: { provers, turn: turnOf(last) } }).step), "Submit to 3")
    const { memory } = decide({ ...given, proven: 2 })
    assert.strictEqual(word(decide({ ...given, now: 301_000, memory }).step), "Submit to 3")
  })
})

describe("ST-5: the head start where the final proof is slow", () => {
  const provers = new Set([me, other])
  const last = startsBehind(me, ref(0).hash, provers) > 0 ? me : other
  const ready = { of: "an earlier tip", at: 0 }
  const after = (...assemblies) => assemblies.reduce(recordAssemblyTime, { ...fresh, ready })
  const own = { since: 3_000, until: 23_000, wasOvertaken: false }
  const waits = (memory, { now = 0, policy = {}, turn = race } = {}) => {
    const { step } = decide({
      now,
      memory,
      rollup: { provers, turn },
      policy: { me: last, headStart: 3_000, scalesHeadStart: true, ...policy }
    })
    return step._tag === "Submit" ? 0 : step.because.until - now
  }

  it("grows by twice the node's own time, or that of the rival that overtook it", () => {
    assert.strictEqual(waits(fresh), 3_000)
    assert.strictEqual(waits(after(own)), 43_000)
    assert.strictEqual(waits(after({ ...own, wasOvertaken: true })), 49_000)
  })

  it("does not learn from a second attempt that finds its proof made", () => {
    assert.strictEqual(waits(after(own, { since: 24_000, until: 24_001, wasOvertaken: false })), 43_000)
  })

  it("is bounded by patience, and exact if it is configured", () => {
    assert.strictEqual(waits(after({ ...own, until: 9_000_000 })), 303_000)
    assert.strictEqual(waits(after(own), { policy: { scalesHeadStart: false } }), 3_000)
  })

  it("is two slots of L1 in a rollup with a fund, also without patience, unless it is configured", () => {
    const parameters = { ...defaults, market: { ...noMarketRules, refundMaxBaseFee: 1n } }
    const impatient = { ...fresh, settlable: settlableAtZero }
    const both = (policy) => [waits(fresh, { policy }), waits(impatient, { now: 400_000, policy })]
    assert.deepStrictEqual(both({ parameters, headStart: undefined }), [24_000, 24_000])
    assert.deepStrictEqual(both({ parameters, headStart: 1_000 }), [1_000, 0])
    assert.deepStrictEqual(both({ headStart: undefined }), [3_000, 0])
  })

  it("outlasts patience, but not the node's turn", () => {
    const impatient = { ...after(own), settlable: settlableAtZero }
    assert.strictEqual(waits(impatient, { now: 400_000 }), 40_000)
    assert.strictEqual(waits(impatient, { now: 400_000, turn: turnOf(last) }), 0)
  })
})

describe("FM-7: a node that wants a higher price", () => {
  const parameters = { ...defaults, market: { ...noMarketRules, signalIdle: 600 } }
  /** Looks at an L1 time, in hours. The open checkpoints were registered at `since`. */
  const look = (memory, hours, { change = {}, since = 0, wants = 1_000_000n, own = {} } = {}) => {
    const open = [2, 4].map((each) => ({ checkpoint: checkpoint(each), registeredAt: BigInt(since * hour) }))
    const seen = rollup({ timestamp: BigInt(hours * hour), open, ...change })
    const facts = { now: 1_000 * hours * hour, rollup: seen, heaviest: proven(4), wantsRaiseOf: wants ?? undefined }
    const { memory: next, step } = decideSettling(memory, facts, { ...policy, parameters, ...own })
    return { next, does: step.because?._tag ?? step._tag }
  }
  const holding = look(fresh, 0).next

  it("holds its update beyond its patience, until it is content", () => {
    assert.strictEqual(look(holding, 1.75).does, "AwaitsRaise")
    assert.strictEqual(look(holding, 1.75, { wants: null }).does, "Submit")
  })

  it("does not hold in its own turn, before a revert, behind an old backlog, or if flags would count too late", () => {
    assert.strictEqual(look(holding, 1, { change: { turn: turnOf(me) } }).does, "Submit")
    assert.strictEqual(
      look(holding, 1, { change: { timestamp: late.timestamp, revertDueAt: late.timestamp + 90n } }).does,
      "Submit"
    )
    const behind = look(fresh, 3)
    assert.deepStrictEqual([behind.does, look(behind.next, 3.5, { since: 3 }).does], ["Submit", "AwaitsRaise"])
    assert.strictEqual(
      look(fresh, 0, { own: { parameters: { ...defaults, market: { ...noMarketRules, signalIdle: 2 * hour } } } }).does,
      "Submit"
    )
  })

  it("gives up after two hours, although a rival's updates reset the idle clock", () => {
    assert.strictEqual(look(holding, 2, { change: { updatedAt: 7_000n } }).does, "Submit")
  })

  it("then settles for twelve hours, or for two if the hold brought a raise", () => {
    const later = (wants, hours) => look(look(holding, 2, { wants }).next, hours, { since: hours, wants }).does
    assert.deepStrictEqual([13.75, 14].map((hours) => later(1_000_000n, hours)), ["Submit", "AwaitsRaise"])
    assert.deepStrictEqual([3.75, 4].map((hours) => later(1_250_000n, hours)), ["Submit", "AwaitsRaise"])
  })

  it("lets others go first again after the hold", () => {
    const provers = new Set([me, other])
    const given = {
      change: { provers },
      own: { me: startsBehind(me, ref(0).hash, provers) > 0 ? me : other, patience: 9e9, headStart: 9_000 }
    }
    const held = look(look(fresh, 0, { ...given, wants: null }).next, 0.5, given).next
    assert.strictEqual(look(held, 1, { ...given, wants: null }).does, "OthersGoFirst")
  })
})

describe("ST-12: led runs", () => {
  const led = (leader: typeof me, endsAt: bigint) => ({
    lead: { leader, lastBlock: 2, endsAt },
    provers: new Set([other])
  })
  const asDeputy = (from: bigint) => ({
    lead: { leader: other, deputy: { prover: me, from }, lastBlock: 2, endsAt: from + 180n }
  })

  it("a deputy makes the final proof ahead, and sends it when its time comes", () => {
    const stepAt = (from: bigint) => decide({ rollup: asDeputy(from), policy: { statedAssembly: 20_000 } }).step
    assert.deepNestedInclude(stepAt(81n), { "because._tag": "AnotherProversRun", "because.until": 81_000 })
    assert.deepNestedInclude(stepAt(80n), { _tag: "Submit", "waits.until": 80_000 })
    assert.notProperty(stepAt(60n), "waits")
  })

  /** The minutes for which the last of so many provers waits in a run that has opened after 27. */
  const lastWait = (signalIdle, count, memory, leadTime = 24, otherLead = undefined) => {
    const times = { leadTime: 60 * leadTime, signalIdle: 60 * signalIdle, updateInterval: 960 }
    const market = { ...noMarketRules, refundMaxBaseFee: 1n, refundUpdateGas: 1, updateBlocks: 2, ...times }
    const parameters = new ProtocolParameters({ ...defaults, market })
    const policy = {
      parameters,
      patience: 960_000,
      headStart: undefined,
      scalesHeadStart: true,
      statedAssembly: 60_000
    }
    const held = { leader: other, deputy: { prover: prover(3), from: 0n }, lastBlock: 2, endsAt: 0n }
    const lead = otherLead === undefined ? held : otherLead ?? undefined
    const provers = new Set(Array.from({ length: count - 1 }, (_, i) => prover(2 + i)))
    return decide({
      rollup: { lead, provers },
      policy,
      memory: { ...fresh, assembly: { of: "", took: 60_000 }, ...memory }
    }).goesAt / 60_000
  }

  it.each([
    ["among 8 provers", 8, {}],
    ["among 100 provers", 100, {}],
    ["after a leader has overtaken it late", 4, { assembly: { of: "", took: 480_000 } }],
    ["after lost races", 4, { lostRaces: { count: 2, at: 0 } }]
  ])("FM-7: a rival has time for its update before flags count, %s", (_, count, memory) => {
    assert.isAtMost(27 + lastWait(41, count, memory) + 1.4, 41)
  })

  it("head starts stay as they are if they fit, and never shrink below one final proof", () => {
    assert.deepStrictEqual([lastWait(41, 4), lastWait(28, 4)], [9.6, 5.6])
  })

  describe("FM-7: an operator has taught its only rival to wait, and to yield", () => {
    const taught = { assembly: { of: "", took: 480_000 }, lostRaces: { count: 2, at: 0 } }
    /** The final proof, and four slots for its transaction. */
    const ownUpdate = 1.8
    /** L1's idle time in minutes, if all of the operator's bonds are drawn before the rival. */
    const idleTime = (signalIdle, leadTime, bonds, opensAfter) =>
      lastWait(signalIdle, bonds + 1, taught, leadTime) + opensAfter + ownUpdate

    it.each([
      ["the derived lead time", 41, 24, 27, 105],
      ["the shortened one", 28, 17, 19.125, 8]
    ])(
      "with %s, the manual has the fewest bonds that make flags count",
      (_, signalIdle, leadTime, opensAfter, bonds) => {
        const isLate = (count) => idleTime(signalIdle, leadTime, count, opensAfter) > signalIdle + 1e-4
        assert.strictEqual(Array.from({ length: 200 }, (_, i) => i + 2).find(isLate), bonds)
      }
    )

    it("the wait grows only with the logarithm of the bonds, even if flags count before it ends", () => {
      assert.closeTo(lastWait(28, 128, taught), 1.4 * (2 + 7), 0.001)
    })

    it("the limit holds for a run without a leader, and in the open race", () => {
      for (const lead of [{ leader: undefined, lastBlock: 2, endsAt: 0n }, null]) {
        assert.isAtMost(16 + lastWait(28, 3, taught, 24, lead) + ownUpdate, 28.001)
      }
    })

    it("a rollup whose flags always count keeps the learned head start", () => {
      assert.closeTo(lastWait(0, 2, { assembly: taught.assembly }, 24, null), 16.4, 0.001)
    })
  })

  it("a deputy's head start behind the leader has passed when its time comes", () => {
    const policy = { headStart: 9 }
    const { memory } = decide({ rollup: asDeputy(61n), policy })
    const later = decide({ rollup: asDeputy(60n), policy, memory, now: memory.ready!.at + 9 })
    assert.deepStrictEqual(
      [word(decide({ rollup: asDeputy(60n), policy }).step), word(later.step)],
      ["OthersGoFirst", "Submit to 2"]
    )
  })

  it.each<[string, Case, string]>([
    ["a run without a leader is a race to its end", {
      rollup: { lead: { leader: undefined, lastBlock: 2, endsAt: 0n } }
    }, "Submit to 2"],
    ["a deputy settles even if it does not race", { rollup: asDeputy(60n), policy: { races: false } }, "Submit to 2"],
    [
      "the leader settles the rest of its run at once",
      { rollup: led(me, 61n), policy: { headStart: 9 } },
      "Submit to 2"
    ],
    ["and still goes first after its lead", { rollup: led(me, 60n), policy: { headStart: 9 } }, "Submit to 2"],
    ["even if it does not race", { rollup: led(me, 61n), policy: { races: false } }, "Submit to 2"],
    ["the others wait for it", { rollup: led(other, 61n) }, "AnotherProversRun"],
    ["also without proofs, so that they see no stall", { rollup: led(other, 61n), proven: 0 }, "AnotherProversRun"],
    ["after the lead they settle no more than the run", { rollup: led(other, 60n) }, "Submit to 2"],
    [
      "and even the first of them waits",
      { rollup: { lead: led(other, 60n).lead }, policy: { headStart: 9 } },
      "OthersGoFirst"
    ]
  ])("%s", (_, given, expected) => assert.strictEqual(word(decide(given).step), expected))
})

it("ST-2: after a short update, the next one ends at the checkpoint again", () => {
  const parameters = {
    ...defaults,
    market: { ...noMarketRules, refundMaxBaseFee: 1n, refundUpdateGas: 1, updateBlocks: 4 }
  }
  const open = [{ checkpoint: checkpoint(8), registeredAt: 0n }]
  const settled = { ...checkpoint(4), parent: checkpoint(0).id }
  const facts = { now: 0, rollup: rollup({ tip: ref(5), settled, open }), heaviest: proven(9).slice(5) }
  assert.strictEqual(
    word(decideSettling(fresh, facts, { ...policy, parameters, blocksPerUpdate: 4 }).step),
    "Submit to 8"
  )
})

describe("ST-12: a leader with a short lead stops waiting for cheaper gas", () => {
  const market = { ...noMarketRules, refundMaxBaseFee: 1n, updateBlocks: 4, updateInterval: 840, leadTime: 480 }
  const stopsWaiting = ({ leader = me, rules = {}, lastCheckpoint = 4, proven = 4, ...times }) => {
    const parameters = new ProtocolParameters({ ...defaults, market: { ...market, ...rules } })
    const open = [{ checkpoint: checkpoint(lastCheckpoint), registeredAt: 0n }]
    const lead = { leader, deputy: { prover: prover(3), from: 480n }, lastBlock: 4, endsAt: 540n }
    return decide({ proven, policy: { parameters }, rollup: { timestamp: 240n, lead, open, ...times } }).atAnyPrice
  }

  it.each([
    ["halfway through its lead", {}, true],
    ["not before that", { timestamp: 239n }, false],
    ["not in another prover's run", { leader: other }, false],
    ["not while a block lacks its proof", { proven: 3 }, false],
    ["not with a long lead", { rules: { updateInterval: 479 } }, false],
    ["not for a part of the run that the fund refunds in part", { lastCheckpoint: 2 }, false],
    ["for a part that the fund refunds in full", { lastCheckpoint: 2, updatedAt: -600n }, true]
  ])("%s", (_, change, expected) => assert.strictEqual(stopsWaiting(change), expected))
})
