/** Tests how long `decideSettling` lets others go first, and when it holds an update back for a higher price. */
import { assert, describe, expect, it } from "@effect/vitest"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { defaultParameters as defaults } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { startsBehind } from "../../../src/domain/settling/RaceOrder.ts"
import { decideSettling, recordAssemblyTime } from "../../../src/domain/settling/Settling.ts"
import { checkpoint, prover, ref } from "../builders.ts"
import {
  type Case,
  decide,
  fresh,
  hour,
  late,
  me,
  number,
  other,
  policy,
  proven,
  race,
  rollup,
  settlableAtZero,
  turnOf,
  word
} from "./states.ts"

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

  it("a prover that has sent nothing in its turn waits for the others when a full update is ready", () => {
    const inTurn = decide({ ...given, proven: 1, rollup: { provers, turn: turnOf(last) } })
    assert.strictEqual(word(inTurn.step), "Submit to 1")
    const { memory } = decide({ ...given, proven: 1, now: 10_000, memory: inTurn.memory })
    assert.strictEqual(decide({ ...given, now: 60_000, memory }).goesAt, 62_000)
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

describe("the record of an assembly that ended at time 900, for a node that was ready at 100", () => {
  const ready = { of: "tip", at: 100 }

  it.each([
    ["is the node's own time", undefined, {}, 600],
    ["counts from the readiness if a rival came first", undefined, { wasOvertaken: true }, 800],
    ["is never negative", undefined, { since: 950 }, 0],
    ["keeps a longer attempt from the same tip", { of: "tip", took: 601 }, {}, 601],
    ["replaces a shorter attempt from the same tip", { of: "tip", took: 599 }, {}, 600],
    ["replaces a longer attempt from another tip", { of: "older", took: 601 }, {}, 600]
  ])("%s", (_, assembly, change, took) => {
    expect(recordAssemblyTime({ ready, assembly }, { since: 300, until: 900, wasOvertaken: false, ...change }))
      .toEqual({ ready, assembly: { of: "tip", took } })
  })

  it("is not made if the node was never ready", () => {
    expect(recordAssemblyTime(fresh, { since: 300, until: 900, wasOvertaken: false })).toEqual(fresh)
  })
})

describe("ST-5: an unregistered node that is ready at time 5,000 behind three provers, with head starts of 100", () => {
  const provers = new Set([2, 3, 4].map(prover))
  const funded = { ...defaults, market: { ...noMarketRules, refundMaxBaseFee: 1n } }
  const ready = { of: ref(0).hash, at: 5_000 }
  const decideWith = (given) =>
    decide({
      now: 5_050,
      ...given,
      rollup: { provers, ...given.rollup },
      policy: { headStart: 100, patience: 7_000, ...given.policy },
      memory: { ready, ...given.memory }
    })
  const outrun = { outrunBy: 30 }

  it.each([
    ["waits two head starts", {}, "OthersGoFirst", 5_200],
    ["submits after them, and still reports their end", { now: 5_200 }, "Submit to 3", 5_200],
    ["starts them anew at another tip", { memory: { ready: { of: "older", at: 0 } } }, "OthersGoFirst", 5_250],
    ["rounds their end up", { facts: { absent: new Set([other]) } }, "OthersGoFirst", 5_159],
    ["does not wait for absent provers", { facts: { absent: provers } }, "Submit to 3", undefined],
    [
      "does not wait in its own turn",
      { rollup: { turn: turnOf(me) }, policy: { parameters: funded, headStart: undefined } },
      "Submit to 3",
      undefined
    ],
    [
      "keeps its place if its account was free by then",
      { facts: { busyUntil: 5_200 }, policy: { parameters: funded } },
      "OthersGoFirst",
      5_200
    ],
    [
      "goes last if its account was busy for longer",
      { facts: { busyUntil: 5_201 }, policy: { parameters: funded } },
      "OthersGoFirst",
      5_400
    ],
    [
      "yields after lost races",
      { memory: { lostRaces: { count: 2, at: 0 } }, policy: { parameters: funded } },
      "OthersGoFirst",
      5_500
    ],
    ["OC-8: adds its patience and four proofs of a faster rival", { facts: outrun }, "OthersGoFirst", 12_320],
    [
      "OC-8: ignores a faster rival in its own run",
      { facts: outrun, rollup: { lead: { leader: me, lastBlock: 3, endsAt: 900n } } },
      "Submit to 3",
      undefined
    ]
  ])("%s", (_, given, step, goesAt) => {
    const decision = decideWith(given)
    expect([word(decision.step), decision.goesAt]).toEqual([step, goesAt])
  })

  it("shows the end of its wait as a time of day", () => {
    expect(decideWith({ facts: { timeOfDay: 70_000 } }).step.because)
      .toEqual({ _tag: "OthersGoFirst", first: 1, last: 3, until: 70_150 })
  })

  it("FM-7: names the held blocks and the multiplier while it waits for a raise, and forgets that it was ready", () => {
    const { memory, step } = decideWith({ facts: { wantsRaiseOf: 1_250_000n } })
    expect(step).toEqual({ _tag: "Wait", because: { _tag: "AwaitsRaise", first: 1, last: 3, multiplier: 1_250_000n } })
    expect([memory.hold, memory.ready]).toEqual([{ _tag: "Holding", from: 1_250_000n }, undefined])
  })
})
