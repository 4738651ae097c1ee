/** Tests `decideSettling` in led runs. */
import { assert, describe, expect, it } from "@effect/vitest"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { defaultParameters as defaults, ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { checkpoint, prover, ref } from "../builders.ts"
import { type Case, decide, fresh, me, other, proven, rollup, word } from "./states.ts"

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
    ["not a second before the fund refunds that part in full", { lastCheckpoint: 2, updatedAt: -599n }, false],
    ["not for a small rest of the run", { tip: ref(2) }, false],
    ["not without proofs", { proven: 0 }, false],
    ["not without checkpoints, while a block lacks its proof", { open: [], proven: 3 }, false],
    ["without proofs of the blocks after the run", { lastCheckpoint: 8 }, true],
    ["halfway through a lead without a deputy", { lead: { leader: me, lastBlock: 4, endsAt: 480n } }, true],
    ["for a part that the fund refunds in full", { lastCheckpoint: 2, updatedAt: -600n }, true]
  ])("%s", (_, change, expected) => assert.strictEqual(stopsWaiting(change), expected))
})

describe("ST-12: the run of blocks 1 to 2 at time 60, whose deputy may settle from time 80, and all others from 95", () => {
  const leadBy = (leader, deputy) => ({ leader, deputy: { prover: deputy, from: 80n }, lastBlock: 2, endsAt: 95n })
  const othersRun = (until) => ({ _tag: "AnotherProversRun", first: 1, last: 2, leader: other, until })
  const wait = (until) => ({ _tag: "Wait", because: othersRun(until) })
  const submit = {
    _tag: "Submit",
    plan: {
      pieces: proven(2),
      end: ref(2),
      checkpoints: [checkpoint(2)],
      continuedBy: checkpoint(2),
      endIsCheckpoint: true
    },
    open: rollup().open,
    terms: { paid: true, bounty: 0n }
  }
  const took = (took) => ({ memory: { assembly: { of: "older", took } } })
  const rotating = { policy: { parameters: { ...defaults, market: { ...noMarketRules, rotates: true } } } }

  it.each([
    ["its leader books the next run with the update", leadBy(me, other), {}, { ...submit, ownRunEnd: 2 }],
    ["its leader books nothing if runs rotate", leadBy(me, other), rotating, submit],
    [
      "a rival waits until the run opens, however slow its assembly",
      leadBy(other, prover(3)),
      took(99_000),
      wait(95_000)
    ],
    ["its deputy waits while its last assembly would end too early", leadBy(other, me), took(19_999), wait(80_000)],
    ["its deputy assembles in time", leadBy(other, me), took(20_000), { ...submit, waits: othersRun(80_000) }],
    ["its deputy names the leader while it has no proofs", leadBy(other, me), { proven: 0 }, wait(80_000)]
  ])("%s", (_, lead, given, step) => expect(decide({ ...given, rollup: { lead } }).step).toEqual(step))
})
