/** A planner beside provers that replace its proofs, with assigned blocks, and with led runs. */
import { describe, expect, it } from "vitest"
import { noAssignment } from "../../../src/domain/contracts/Assignment.ts"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { blockAtom } from "../../../src/domain/planning/Atom.ts"
import { defaultHintRules } from "../../../src/domain/planning/peers/Hint.ts"
import { LedgerPlanner } from "../../../src/domain/planning/LedgerPlanner.ts"
import { sharingOf } from "../../../src/domain/planning/sharing/Sharing.ts"
import { Leaf, Proof, Statement } from "../../../src/domain/Proof.ts"
import { awaitedBy } from "../../../src/domain/settling/WaitReason.ts"
import { prover, range, ref, termsAt } from "../builders.ts"

const [me, bob, carol] = [1, 2, 3].map(prover)
const minute = 60_000
const late = 30 * minute

/** A proof of the blocks after `from`, one for each prover. */
const by = (from, ...provers) => {
  const { bytes, statement, system } = range(from, from + provers.length)
  const leaves = statement.leaves.map((leaf, i) => new Leaf({ ...leaf, prover: provers[i] }))
  return new Proof({ bytes, system, statement: new Statement({ from: statement.from, leaves }) })
}

const grow = (planner, to, now = 0, proverFees = 1_000n) => {
  for (let number = planner.head.number + 1; number <= to; number++) {
    planner.grow({ ref: ref(number), proverFees, proverGasUsed: 100n }, now)
  }
}

const plannerOf = (sharing = {}, { capacity = 8, ...more } = {}) => {
  const planner = new LedgerPlanner({
    me,
    strategy: "rendezvous",
    peers: [],
    mergersOf: () => [],
    rules: defaultHintRules,
    pay: { shares: defaultParameters.shares, bonus: defaultParameters, mergeWork: false },
    maxLeaves: 8,
    mergeUpTo: 0,
    maxAppended: 0,
    sharing: { ...sharingOf(defaultParameters, true), ...sharing },
    ...more
  }, 0)
  planner.startOver(ref(0), [])
  planner.resize({ capacity })
  return planner
}

const starts = (planner, now, price = 0n) => planner.decide(now, termsAt(price)).start.map(({ atom }) => atom.to)
const leavesOf = (planner, now) => {
  planner.decide(now, termsAt(0n))
  return planner.look(now).view.heaviest.flatMap(({ statement }) => statement.leaves.map((leaf) => leaf.prover))
}
const settle = (planner, to, now, payments = { provers: [bob] }) => {
  planner.hearPayments([{ from: planner.tip.number, to, ...payments }], now)
  planner.settle(ref(to))
}

describe("a planner whose proofs are replaced", () => {
  /** It proves 96 blocks, which L1 settles in 12 updates. Then one more block comes. */
  const afterUpdates = (payments, sharing = {}, fees = 1_000n) => {
    const planner = plannerOf(sharing)
    for (let to = 8; to <= 96; to += 8) {
      grow(planner, to, 0, fees)
      for (let from = to - 8; from < to; from++) planner.add(by(from, me), 0)
      settle(planner, to, minute, payments)
    }
    grow(planner, 97, minute)
    return planner
  }

  it("does not blame a rival for blocks without fees, which an empty fund pays nobody for", () => {
    const planner = plannerOf({ paysEmptyBlocks: true })
    for (let to = 32; to <= 512; to += 32) {
      grow(planner, to - 1, 0, 0n)
      grow(planner, to)
      for (let from = to - 32; from < to; from++) planner.add(by(from, me), 0)
      settle(planner, to, minute, { provers: [me], ownLeaves: 1 })
    }
    grow(planner, 513, minute)
    expect(starts(planner, minute)).toEqual([513])
  })

  it("starts nothing until the oldest block has waited, and then all blocks", () => {
    const planner = afterUpdates({ provers: [bob] })
    expect(starts(planner, minute)).toEqual([])
    const { deadline, view } = planner.look(minute)
    expect([view.idle.reason, deadline]).toEqual([{ _tag: "StandsBack", until: 4.5 * minute }, 4.5 * minute])
    grow(planner, 98, 4 * minute)
    expect(starts(planner, 4.5 * minute)).toEqual([97, 98])
  })

  it("raises no alarm for a stall while it waits", () => {
    const planner = afterUpdates({ provers: [bob] })
    const facts = { tip: 96, activity: { _tag: "NoProof", tip: 96 }, running: [], longestJobs: new Map() }
    const allowedAt = (now) => awaitedBy({ ...facts, now, planner: planner.look(minute).view }).allowed
    expect([allowedAt(4 * minute), allowedAt(60 * minute)]).toEqual([Infinity, 5 * minute])
  })

  it.each([
    ["L1 pays it", { provers: [me, bob], ownLeaves: 1 }],
    ["the vault pays nobody", { provers: [] }],
    ["the operator has switched the rule off", { provers: [bob] }, { standsBack: false }],
    ["its blocks have no fees", { provers: [bob] }, {}, 0n]
  ])(
    "goes on if %s",
    (_, payments, sharing = {}, fees = 1_000n) =>
      expect(starts(afterUpdates(payments, sharing, fees), minute)).toEqual([97])
  )
})

describe("RW-13: a planner with assigned blocks", () => {
  /** Block 1 is Bob's, 2 is Carol's, and 3 is this node's. */
  const assigned = (blocks, more = {}, order = [me, bob, carol]) => {
    const planner = plannerOf({ assignedBlocks: true }, more)
    planner.assign({ order, among: order.length }, 0)
    grow(planner, blocks)
    return planner
  }

  it.each(["rendezvous", "critical-path", "greedy"])("proves only its own until blocks are late (%s)", (strategy) => {
    const planner = assigned(6, { strategy })
    expect([starts(planner, 0), starts(planner, late - 1), starts(planner, late)]).toEqual([[3, 6], [], [1, 2, 4, 5]])
  })

  it("proves its own whatever a program's function says, and offers that function only late blocks", () => {
    const [refusing, grasping] = [() => [], (jobs) => jobs.toReversed()].map((customStrategy) =>
      assigned(6, { customStrategy })
    )
    expect([starts(refusing, 0), starts(refusing, late)]).toEqual([[3, 6], []])
    expect([starts(grasping, 0), starts(grasping, late)]).toEqual([[3, 6], [5, 4, 2, 1]])
  })

  it("ignores the order of provers in a rollup without the rule", () => {
    const planner = plannerOf()
    planner.assign({ order: [me, bob], among: 2 }, 0)
    grow(planner, 2)
    expect(starts(planner, 0)).toEqual([1, 2])
  })

  it("proves its own block before late ones, but completes the next update before later own ones", () => {
    const planner = assigned(12, { capacity: 3 })
    expect(starts(planner, late)).toEqual([3, 6, 1])
  })

  it("takes blocks for late by L1's checkpoint after a restart", () => {
    const planner = assigned(2)
    planner.register([{ number: 1, registeredAt: -1_800n }])
    expect(starts(planner, 0)).toEqual([1])
  })

  it("is kept from its block neither by a hint nor by a substitute's proof", () => {
    const planner = assigned(6)
    planner.hear({ prover: bob, capacity: 1, atoms: [{ from: 2, to: 3 }], issuedAt: 0, expiresAt: minute }, 0)
    expect([planner.add(by(5, bob), 0), planner.add(by(5, bob), 0)]).toEqual([true, false])
    expect(starts(planner, 5_000)).toEqual([3, 6])
    expect(planner.decide(5_001, termsAt(0n)).stop).toEqual([])
  })

  it("uses a substitute's proof only once the block is late", () => {
    const planner = assigned(1)
    planner.add(by(0, carol), 0)
    expect([leavesOf(planner, late - 1), leavesOf(planner, late)]).toEqual([[], [carol]])
  })

  it("has its next deadline when a block is late, also if it only holds a proof back", () => {
    const planner = assigned(1)
    expect([starts(planner, 0), planner.look(0).deadline]).toEqual([[], late])
    planner.resize({ capacity: 0 })
    expect(planner.look(0).deadline).toBe(Infinity)
    planner.add(by(0, carol), 0)
    expect(planner.look(0).deadline).toBe(late)
  })

  it("prefers the assignee's proof, whatever its id and however late", () => {
    for (let other = 3; other < 12; other++) {
      const planner = assigned(1)
      for (const each of [prover(other), bob]) planner.add(by(0, each), late)
      expect(leavesOf(planner, late)).toEqual([bob])
    }
  })

  it("uses no merged proof that replaces an assignee's", () => {
    const planner = assigned(2)
    for (const proof of [by(0, bob), by(1, carol), by(0, bob, bob)]) planner.add(proof, late)
    expect(leavesOf(planner, late)).toEqual([bob, carol])
  })

  it("counts only the age bonus against the reservation price of a substitute", () => {
    const planner = assigned(3)
    planner.register([{ number: 3, registeredAt: 0n }])
    expect([starts(planner, late, 1n), starts(planner, late + minute, 1n)]).toEqual([[3], [1, 2]])
  })

  it("waits once for a dead prover, a little after its return, and fully after a good update", () => {
    const planner = assigned(1, {}, [bob])
    const untilOf = (now) => planner.look(now).view.next.at(-1).reason.until - now
    expect(starts(planner, late)).toEqual([1])
    grow(planner, 2, late)
    expect(starts(planner, late)).toEqual([2])
    for (const from of [0, 1]) {
      planner.add(by(from, bob), late)
      planner.ended(blockAtom(from + 1))
    }
    grow(planner, 3, late)
    expect(untilOf(late)).toBe(3 * minute)
    settle(planner, 2, late)
    expect(untilOf(late)).toBe(late)
  })

  it("does not wait again for a prover that settles proofs which it never shared", () => {
    const planner = assigned(1, {}, [bob])
    settle(planner, 1, 5 * minute)
    grow(planner, 2, 5 * minute)
    expect(starts(planner, 5 * minute)).toEqual([2])
  })

  it("proves a block again that has become its own, and keeps the proofs that still earn", () => {
    const planner = assigned(3)
    for (const proof of [by(0, bob), by(1, carol)]) planner.add(proof, 0)
    planner.assign({ order: [me, bob], among: 2 }, 0)
    expect([starts(planner, 0), leavesOf(planner, 0)]).toEqual([[2], [bob]])
  })

  it("knows that it is left out if it is not registered", () => {
    const planner = assigned(2, {}, [bob, carol])
    expect([planner.isLeftOut, starts(planner, 0), assigned(1).isLeftOut]).toEqual([true, [], false])
  })
})

describe("OC-6: led runs", () => {
  const lead = 24 * minute
  const stranger = prover(9)

  /**
   * The provers have booked runs of 8 blocks, and the first run's blocks are there. With two, the second is the first
   * one's deputy.
   */
  const led = (order, more = {}, updateBlocks = 8) => {
    const planner = plannerOf({ ledRuns: { ...noMarketRules, updateBlocks, leadTime: lead / 1_000 } }, more)
    const bookings = order.map((leader, i) => ({
      leader,
      deputy: order[i + 1] ?? null,
      lastBlock: updateBlocks * (i + 1)
    }))
    planner.assign(noAssignment, 0, { assignment: { order, among: order.length }, bookings })
    grow(planner, 8)
    return planner
  }
  const claims = (planner, who, to, now) =>
    planner.hear({ prover: who, capacity: 1, atoms: [blockAtom(to)], issuedAt: now, expiresAt: now + minute }, now)

  /** This node proves Bob's run, and an update pays it for so many blocks. */
  const helped = (ownLeaves, now = 2 * minute) => {
    const planner = led([bob, me])
    for (let from = 0; from < 8; from++) planner.add(by(from, me), minute, true)
    settle(planner, 8, now, { provers: [bob], ownLeaves })
    return planner
  }

  it("the others leave a second minute to the deputy", () => {
    const planner = led([bob, carol, me])
    expect(starts(planner, minute)).toEqual([])
    expect(planner.look(minute).deadline).toBe(2 * minute)
    expect(starts(planner, 2 * minute)).toEqual([1, 2, 3, 4, 5, 6, 7, 8])
  })

  it("a deputy leaves a block to the leader, but loses none to a rival that claims it or proves it first", () => {
    const planner = led([bob, me, carol], { capacity: 2 })
    claims(planner, bob, 1, minute)
    claims(planner, carol, 2, minute)
    planner.add(by(2, stranger), minute)
    expect(starts(planner, minute)).toEqual([2, 3])
    planner.add(by(0, bob), minute)
    for (const from of [1, 2]) planner.add(by(from, me), 3 * minute, true)
    expect(leavesOf(planner, lead)).toEqual([bob, me, me])
  })

  it.each([["leader", [me, bob, carol]], ["bystander", [carol, bob, me]]])(
    "a %s prefers the deputy's proof to a stranger's earlier one",
    (_, order) => {
      const planner = led(order, { capacity: 0 })
      planner.resize({ capacity: 0 })
      planner.add(by(0, stranger), 0)
      claims(planner, bob, 1, 1.9 * minute)
      expect(leavesOf(planner, 2 * minute)).toEqual([])
      planner.add(by(0, bob), 2 * minute)
      expect(leavesOf(planner, lead)).toEqual([bob])
    }
  )

  it("a node uses a stranger's proof when neither leader nor deputy has begun the block", () => {
    const planner = led([bob, carol, me], { capacity: 0 })
    planner.add(by(0, stranger), 0)
    expect([leavesOf(planner, 2 * minute - 1), leavesOf(planner, 2 * minute)]).toEqual([[], [stranger]])
  })

  it("a run that no prover has booked is an open race", () => {
    const planner = led([], {})
    planner.assign(noAssignment, 0, {
      assignment: { order: [bob], among: 1 },
      bookings: [{ leader: bob, deputy: null, lastBlock: 16 }]
    })
    expect(starts(planner, 0)).toEqual([1, 2, 3, 4, 5, 6, 7, 8])
  })

  it("under an earlier state update, runs go round the provers", () => {
    const planner = led([], {})
    expect(planner.follow({ ...noMarketRules, updateBlocks: 8, leadTime: lead / 1_000, rotates: true })).toBe(false)
    planner.assign({ order: [bob, me], among: 2 }, 0)
    grow(planner, 9)
    expect(starts(planner, 0)).toEqual([9])
  })

  it("a helper begins what the leader has not begun within a minute", () => {
    const planner = led([bob, me])
    planner.add(by(0, bob), 0)
    expect(starts(planner, 0)).toEqual([])
    expect(planner.look(0).deadline).toBe(minute)
    expect(starts(planner, minute)).toEqual([2, 3, 4, 5, 6, 7, 8])
  })

  it("a leader loses no block to a rival that claims it or proves it first, under any name", () => {
    const planner = led([me, bob], { capacity: 2 })
    claims(planner, bob, 1, 0)
    planner.add(by(1, stranger), 0)
    expect(starts(planner, 0)).toEqual([1, 2])
    expect(planner.decide(2 * minute, termsAt(0n)).stop).toEqual([])
    for (const from of [0, 1]) planner.add(by(from, me), 2 * minute, true)
    expect(leavesOf(planner, lead)).toEqual([me, me])
  })

  it("a leader uses help for the blocks that it has not begun, and in the end for a proof that hangs", () => {
    const planner = led([me, bob], { capacity: 1 })
    expect(starts(planner, 0)).toEqual([1])
    for (const from of [0, 1]) planner.add(by(from, bob), minute)
    expect(leavesOf(planner, minute)).toEqual([])
    expect(planner.look(minute).deadline).toBe(lead / 4)
    expect(leavesOf(planner, lead / 4)).toEqual([bob, bob])
  })

  it("a leader leaves a block to a helper that has begun it after the first call", () => {
    const planner = led([me, bob], { capacity: 1 })
    claims(planner, bob, 1, minute)
    expect(starts(planner, minute)).toEqual([2])
  })

  it("in a backlog, only the node's next run comes before that of an absent leader", () => {
    const planner = led([bob, me], { capacity: 9, maxLeaves: 64 })
    const bookings = [{ leader: bob, deputy: null, lastBlock: 8 }, { leader: me, deputy: bob, lastBlock: 16 }]
    planner.assign(noAssignment, 0, { assignment: { order: [bob, me], among: 2 }, bookings })
    grow(planner, 64)
    expect(starts(planner, minute)).toEqual([9, 10, 11, 12, 13, 14, 15, 16, 1])
  })

  it("in a backlog, a deputy takes the oldest blocks first, because its time to settle them is short", () => {
    const planner = led([bob, me], { capacity: 9, maxLeaves: 64 })
    grow(planner, 64)
    expect(starts(planner, minute)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9])
  })

  it("a leader makes its own merges, and refuses one that renames its blocks", () => {
    const planner = led([me, bob], { mergeUpTo: 8, capacity: 1 })
    for (const from of [0, 1]) planner.add(by(from, me), 2 * minute, true)
    planner.add(by(0, bob, bob), 2 * minute)
    planner.add(by(0, me, me), 2 * minute)
    expect(planner.decide(2 * minute, termsAt(0n)).start).toMatchObject([{ atom: { kind: "merge", to: 2 } }])
    expect(leavesOf(planner, lead)).toEqual([me, me])
  })

  it.each([[3, 0], [5, 0], [6, 0], [7, 0], [6, 2]])(
    "merges complete runs of %i blocks and cross no end (appending %i)",
    (size, maxAppended) => {
      const planner = led([me], { mergeUpTo: size, maxAppended, maxLeaves: 64 }, size)
      grow(planner, 4 * size)
      planner.add(by(size - 1, me, me), 0)
      for (let round = 0; round < 20; round++) {
        for (const { atom } of planner.decide(lead, termsAt(0n)).start) {
          planner.add(by(atom.from, ...Array(atom.to - atom.from).fill(me)), lead, true)
          planner.ended(atom)
        }
      }
      const { completeTo, heaviest } = planner.look(lead).view
      expect(completeTo).toBe(4 * size)
      expect(heaviest.map(({ statement }) => statement.to.number)).toEqual(
        expect.arrayContaining([size, 2 * size, 3 * size])
      )
    }
  )

  it.each([
    ["replaces its proofs", 0, 2 * minute, [bob]],
    ["misses a few of them", 5, 2 * minute, []],
    ["replaces them in the deputy's time", 0, lead, [bob]],
    ["may not have sent the update, because the run was open", 0, lead + 3 * minute, []]
  ])("the node judges a leader that %s", (_, paid, now, shunned) => expect(helped(paid, now).shunned).toEqual(shunned))

  it.each([[lead, [bob]], [lead + 3 * minute, []]])(
    "in a long run, blame counts from the checkpoint: %i ms after it",
    (waited, shunned) => {
      const planner = led([bob, me])
      for (let from = 0; from < 8; from++) planner.add(by(from, me), minute, true)
      planner.register([{ number: 8, registeredAt: 80n * 60n }])
      settle(planner, 8, 80 * minute + waited, { provers: [bob], ownLeaves: 0 })
      expect(planner.shunned).toEqual(shunned)
    }
  )

  it("a pause's early checkpoint frames no leader", () => {
    const planner = led([bob, me])
    for (let from = 0; from < 8; from++) planner.add(by(from, me), minute, true)
    planner.register([{ number: 2, registeredAt: 60n }, { number: 8, registeredAt: 30n * 60n }])
    settle(planner, 8, 31 * minute, { provers: [stranger], ownLeaves: 0 })
    expect(planner.shunned).toEqual([])
  })

  it("without a deputy, every helper judges the leader", () => {
    const planner = led([bob])
    for (let from = 0; from < 8; from++) planner.add(by(from, me), 2 * minute, true)
    settle(planner, 8, 3 * minute, { provers: [bob], ownLeaves: 0 })
    expect(planner.shunned).toEqual([bob])
  })

  describe("OC-7: the node's pace", () => {
    const hour = 60 * minute
    const bound = 2 * minute

    /** Bob leads every run, and has proven the first one. With `bobNeeds`, this node has timed one of his proofs. */
    const beside = ({ bobNeeds, ...more } = {}) => {
      const planner = led([], { leaderProofTime: bound, maxLeaves: 64, ...more }, 64)
      planner.assign(noAssignment, 0, {
        assignment: { order: [bob, me], among: 2 },
        bookings: [{ leader: bob, deputy: null, lastBlock: 64 }]
      })
      grow(planner, 32)
      claims(planner, bob, 64, 0)
      if (bobNeeds !== undefined) claims(planner, bob, 1, 1)
      for (let from = 0; from < 32; from++) planner.add(by(from, bob), 1 + (bobNeeds ?? 0))
      return planner
    }

    /** Lets a trial begin at `now`, and returns when it ends: with a proof, unless the planner stops it. */
    const tries = (planner, now, needs) => {
      const [{ atom }] = planner.decide(now, termsAt(0n)).start
      if (planner.decide(now + needs, termsAt(0n)).stop.length === 0) planner.add(by(atom.from, me), now + needs, true)
      planner.ended(atom)
      return now + needs
    }

    it.each([
      ["within the bound", bound, 10_000, undefined],
      ["beyond the bound", bound + 1, 10_000, { pace: bound + 1, bound }],
      ["beyond the bound, but a near equal of the fastest rival", 150_000, 100_000, undefined],
      ["beyond the bound, beside a leader that shows no work", 10 * minute, undefined, undefined]
    ])("a node that has no work times itself %s", (_, needs, bobNeeds, verdict) => {
      const planner = beside({ bobNeeds })
      expect(planner.look(0).view.tooSlow).toEqual({ pace: null, bound })
      const now = tries(planner, 10 * minute, needs)
      expect(planner.look(now).view.tooSlow).toEqual(verdict)
      expect(starts(planner, now + 11 * minute)).toEqual([])
    })

    it("a bound can be set, raised and removed while the node runs", () => {
      const planner = beside({ bobNeeds: 10_000, leaderProofTime: undefined })
      planner.setLeaderProofTime(bound)
      const now = tries(planner, 10 * minute, bound + 1)
      const verdicts = [bound, bound + 1, 1, undefined].map((millis) => {
        planner.setLeaderProofTime(millis)
        return planner.tooSlow(now)?.bound
      })
      expect(verdicts).toEqual([bound, undefined, 1, undefined])
    })

    it("after a failed trial, a node says so, and waits for its next one", () => {
      const planner = beside()
      const [{ atom }] = planner.decide(minute, termsAt(0n)).start
      planner.quarantine(atom)
      planner.ended(atom)
      expect([planner.untimed, starts(planner, 12 * minute)]).toEqual([{ _tag: "Failed", block: 32 }, []])
      tries(planner, 13 * minute, minute)
      expect([planner.untimed, planner.tooSlow(14 * minute)]).toEqual([undefined, undefined])
    })

    it("a trial skips a quarantined block, and one that does not pay", () => {
      const planner = beside()
      planner.quarantine({ from: 31, to: 32 })
      expect(planner.decide(minute, termsAt(10n ** 30n)).start).toEqual([])
      expect(planner.untimed).toMatchObject({ _tag: "Hindered" })
      expect(planner.decide(minute, termsAt(0n)).start).toMatchObject([{ atom: { to: 31 }, reason: { isTrial: true } }])
    })

    it("a node says so if its first trial outlasts its block", () => {
      const planner = beside()
      planner.decide(minute, termsAt(0n))
      settle(planner, 32, 5 * minute, { provers: [bob], ownLeaves: 0 })
      planner.decide(5 * minute, termsAt(0n))
      expect(planner.untimed).toEqual({ _tag: "Outlasted", block: 32 })
    })

    it("a fast rival that never books keeps a slow node out for only an hour", () => {
      const planner = beside({ bobNeeds: 10_000 })
      planner.assign(noAssignment, 0, { assignment: { order: [bob, me], among: 2 }, bookings: [] })
      const verdictAt = (now) => {
        grow(planner, planner.head.number + 1, now)
        const [{ atom }] = planner.decide(now, termsAt(0n)).start
        claims(planner, bob, 64, now + 3 * minute)
        planner.add(by(atom.from, me), now + 3 * minute, true)
        planner.ended(atom)
        return planner.tooSlow(now + 3 * minute)
      }
      expect([verdictAt(30 * minute), verdictAt(hour)]).toEqual([{ pace: 3 * minute, bound }, undefined])
    })

    it("a slow node that has just started does not take itself for the fastest", () => {
      const planner = beside()
      expect(planner.tooSlow(tries(planner, 1_000, 3 * minute))).toEqual({ pace: 3 * minute, bound })
    })

    it("a few costly blocks keep a node out for less than an hour, although its rival is much faster", () => {
      const planner = beside({ bobNeeds: 10_000 })
      let now = tries(planner, minute, 10 * minute)
      for (let i = 0; i < 3; i++) now = tries(planner, now + 12 * minute, 10 * minute)
      expect(planner.tooSlow(now)).toBeDefined()
      const costlyUntil = now
      while (planner.tooSlow(now) !== undefined) now = tries(planner, now + 12 * minute, 100_000)
      expect(now - costlyUntil).toBeLessThan(hour)
    })

    it("a node that was fast enough stays so for a week of costly blocks, also across a restart", () => {
      const first = beside({ bobNeeds: 10_000 })
      tries(first, minute, minute)
      const planner = beside({ bobNeeds: 10_000, paceRecord: first.paceRecord })
      expect([planner.tooSlow(hour), starts(planner, hour)]).toEqual([undefined, []])
      grow(planner, 33, hour)
      const now = tries(planner, hour + 2 * minute, 10 * minute)
      expect([planner.tooSlow(now), planner.tooSlow(8 * 24 * hour)]).toEqual([undefined, { pace: 10 * minute, bound }])
    })

    it("a slow node stays out after a restart, when it has timed no rival yet", () => {
      const first = beside({ bobNeeds: 10_000 })
      const now = tries(first, minute, 10 * minute)
      expect(beside({ paceRecord: first.paceRecord }).tooSlow(now)).toEqual({ pace: 10 * minute, bound })
    })

    it("a leader is not blamed for the proofs with which a node has timed itself", () => {
      const planner = beside({ bobNeeds: 10_000 })
      let now = 0
      for (let i = 0; i < 12; i++) {
        const [{ atom }] = planner.decide(now += 13 * minute, termsAt(0n)).start
        planner.add(by(atom.from, me), now += 3 * minute, true)
        planner.ended(atom)
      }
      planner.register([{ number: 32, registeredAt: BigInt(now / 1_000) }])
      settle(planner, 32, now, { provers: [bob], ownLeaves: 0 })
      expect(planner.shunned).toEqual([])
    })

    it.each([[{ leaderProofTime: undefined }], [{ buys: true }]])(
      "a node makes no trial, and may book, with %o",
      (settings) => {
        const planner = beside(settings)
        expect([starts(planner, hour), planner.tooSlow(hour)]).toEqual([[], undefined])
      }
    )
  })

  it("only the deputy judges a leader, because a rival can outrun the other helpers", () => {
    const planner = led([bob, carol, me])
    for (let from = 0; from < 8; from++) planner.add(by(from, me), 2 * minute, true)
    settle(planner, 8, 3 * minute, { provers: [stranger], ownLeaves: 0 })
    expect(planner.shunned).toEqual([])
  })

  it("the node does without a shunned leader's proofs under any name, and proves its run only when the lead is over", () => {
    const planner = helped(0)
    grow(planner, 9, lead)
    for (const name of [bob, stranger]) planner.add(by(8, name), lead + minute)
    claims(planner, bob, 9, lead + minute)
    expect(starts(planner, lead + minute)).toEqual([9])
    grow(planner, 17, lead)
    settle(planner, 16, lead + minute)
    expect([starts(planner, 2 * lead - 1), starts(planner, 2 * lead)]).toEqual([[], [17]])

    planner.add(by(16, me), 2 * lead, true)
    settle(planner, 17, 2 * lead, { provers: [me], ownLeaves: 1 })
    expect(planner.shunned, "an absent leader is forgiven").toEqual([])
  })

  it.each([2 * minute, 20 * minute])("the node forgives at the end of the term, whenever the offence was", (now) => {
    const planner = helped(0, now)
    grow(planner, 512, now)
    settle(planner, 511, now)
    expect(planner.shunned).toEqual([bob])
    settle(planner, 512, now)
    expect(planner.shunned).toEqual([])
  })
})
