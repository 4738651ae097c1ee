import { assert, describe, it } from "@effect/vitest"
import { BlockNumber } from "../../../src/domain/Amount.ts"
import type { Range } from "../../../src/domain/planning/Atom.ts"
import { HintTrust } from "../../../src/domain/planning/peers/HintTrust.ts"
import { defaultHintRules } from "../../../src/domain/planning/peers/Hint.ts"
import { Peers } from "../../../src/domain/planning/peers/Peers.ts"
import { prover } from "../builders.ts"

const me = prover(1)
const alice = prover(2)
const bob = prover(3)
const carol = prover(4)
const { firstGuess, grace, lifetime, mostCapacity, suspension } = defaultHintRules
const block = (to: number) => ({ from: BlockNumber.make(to - 1), to: BlockNumber.make(to) })

/** A proof that is as long as this node guesses before it has made one. */
const usual = firstGuess
/** What a newcomer may keep others off for. */
const newcomer = 4 * usual
/** This block has so many times the prover gas of any other. */
const heavy = 1_000
const weight = 30

/**
 * Peers and the blocks that are proven.
 *
 * @param begunAt when this node began the proof that it is making
 */
const watch = (begunAt?: number, backlog = 0, rules = {}) => {
  const proven = new Set<number>()
  const peers = new Peers(
    { prover: me, capacity: 4 },
    [],
    { ...defaultHintRules, ...rules },
    {
      isOpen: ({ to }: Range) => !proven.has(to),
      taskOf: ({ to }: Range) => to === heavy ? 100 * weight : 100,
      backlog: () => backlog,
      begunAt: () => begunAt
    },
    0
  )
  const says = (
    who: typeof alice,
    now: number,
    blocks: ReadonlyArray<number>,
    capacity = Math.max(blocks.length, 1),
    expiresAt = now + lifetime
  ) => peers.hear({ prover: who, capacity, atoms: blocks.map(block), issuedAt: now, expiresAt }, now)
  const delivers = (who: typeof alice, now: number, to: number, began?: number) => {
    if (who !== me && !peers.members(now).some((member) => member.prover === who)) says(who, now, [], 1)
    proven.add(to)
    peers.delivered(who, block(to), now, began)
  }
  return {
    peers,
    proven,
    says,
    delivers,
    /** Says the same all the time, and lets time pass. */
    insists: (who: typeof alice, from: number, until: number, blocks: ReadonlyArray<number>, capacity?: number) => {
      for (let now = from; now <= until; now += lifetime / 3) says(who, now, blocks, capacity)
      peers.advance(until)
    },
    /** Claims a block and proves it in the usual time. */
    proves: (who: typeof alice, now: number, to: number) => {
      says(who, now, [to])
      delivers(who, now + usual, to)
    },
    claimants: (to: number, now: number) => peers.claims.on(block(to), now).map((claim) => claim.prover),
    turn: (to: number, now: number) => peers.claims.on(block(to), now)[0]?.turn,
    /** Whether a prover is listened to that says that it is there. */
    hears: (who: typeof alice, now: number) => {
      says(who, now, [], 1)
      peers.advance(now)
      return peers.members(now).some((member) => member.prover === who)
    },
    present: (now: number) => {
      peers.advance(now)
      return peers.members(now).map((member) => member.prover)
    }
  }
}

describe("OC-3: hints", () => {
  it("count until they expire, and not for longer than a hint may", () => {
    const { claimants, present, says } = watch()
    says(alice, 0, [1], 1, 10 * lifetime)
    assert.deepStrictEqual(claimants(1, lifetime - 1), [alice])
    assert.deepStrictEqual(claimants(1, lifetime), [])
    assert.deepStrictEqual(present(lifetime), [me])
  })

  it("count for as many atoms as their prover runs, for one until its first proof, and capacity has a bound", () => {
    const { claimants, delivers, peers, says } = watch()
    says(alice, 0, [1, 2, 3], 2)
    assert.deepStrictEqual([1, 2, 3].map((to) => claimants(to, 1).length), [1, 0, 0])
    delivers(alice, 1, 1)
    says(alice, 2, [2, 3, 4], 2)
    assert.deepStrictEqual([2, 3, 4].map((to) => claimants(to, 2).length), [1, 1, 0])
    delivers(bob, 2, 999)
    says(bob, 3, Array.from({ length: 100 }, (_, i) => i + 101), 1_000)
    assert.deepStrictEqual(claimants(100 + mostCapacity, 3), [bob])
    assert.deepStrictEqual(claimants(101 + mostCapacity, 3), [])
    assert.strictEqual(peers.members(3).find(({ prover }) => prover === bob)!.capacity, mostCapacity)
  })

  it("of a prover, the newest one stands: an older one that comes late changes nothing", () => {
    const { claimants, says } = watch()
    says(alice, 100, [2])
    says(alice, 50, [1])
    assert.deepStrictEqual([claimants(1, 101), claimants(2, 101)], [[], [alice]])
  })

  it("a newcomer counts as one that runs one proof at a time, until its first proof", () => {
    const { delivers, peers, says } = watch()
    says(alice, 0, [1, 2, 3])
    assert.deepStrictEqual(peers.members(1), [{ prover: me, capacity: 1 }, { prover: alice, capacity: 1 }])
    delivers(alice, 1, 1)
    delivers(me, 1, 9)
    assert.deepStrictEqual(peers.members(1), [{ prover: me, capacity: 4 }, { prover: alice, capacity: 3 }])
  })

  it("when an atom leaves the hints, its proof is waited for a moment", () => {
    const { claimants, says } = watch()
    says(alice, 0, [1])
    says(alice, 9_000, [2])
    assert.deepStrictEqual(claimants(1, 9_000 + grace - 1), [alice])
    assert.deepStrictEqual(claimants(1, 9_000 + grace), [])
  })
})

describe("OC-3: credit", () => {
  it("before its first proof, a node expects of others no more than it does itself", () => {
    for (const begunAt of [undefined, 0]) {
      const { hears, insists } = watch(begunAt)
      insists(alice, 0, 10 * newcomer, [1])
      assert.strictEqual(hears(alice, 10 * newcomer), begunAt !== undefined)
    }
  })

  it("a prover that keeps others off a block for too long, until they have proven it, is not listened to", () => {
    for (const [waited, isStillHeard] of [[newcomer - 1_000, true], [newcomer, false]] as const) {
      const { delivers, hears, insists } = watch()
      insists(alice, 0, waited, [1])
      delivers(bob, waited, 1)
      assert.strictEqual(hears(alice, waited + 1), isStillHeard)
    }
  })

  it("one that has delivered may take as long as it likes for a proof, but not for several", () => {
    const { delivers, insists, present } = watch()
    delivers(alice, 0, 999)
    insists(alice, 1, 100 * usual, [1], 3)
    assert.deepStrictEqual(present(100 * usual), [me, alice])
    insists(alice, 100 * usual + 1, 104 * usual, [1, 2, 3])
    assert.deepStrictEqual(present(104 * usual), [me])
  })

  it("a slow prover pays nothing for being overtaken in time, however often", () => {
    const { delivers, insists, present, proves, says } = watch()
    says(alice, 0, [])
    insists(alice, 1, 8 * usual + 1, [1])
    delivers(alice, 8 * usual + 1, 1)
    for (let to = 10; to < 40; to++) {
      const now = to * 5 * usual
      insists(alice, now, now + 3 * usual, [to])
      says(bob, now + 3 * usual - 1, [])
      proves(bob, now + 3 * usual, to)
      assert.include(present(now + 4 * usual), alice)
    }
  })

  it("one that helps another pays nothing when a third one is faster", () => {
    const { delivers, hears, says } = watch()
    for (let now = 0; now <= newcomer; now += lifetime / 3) {
      says(alice, now, [1])
      says(bob, now, [1])
    }
    delivers(carol, newcomer, 1)
    assert.deepStrictEqual([alice, bob].map((who) => hears(who, newcomer + 1)), [false, true])
  })

  it("it is listened to again after a long time, which doubles every time, or when it delivers", () => {
    const { delivers, hears, insists } = watch()
    const lies = (since: number, to: number) => {
      insists(alice, since, since + newcomer, [to])
      delivers(bob, since + newcomer, to)
      assert.isFalse(hears(alice, since + newcomer + 1))
      return since + newcomer + 1
    }
    const first = lies(0, 1)
    assert.deepStrictEqual([suspension - 1, suspension].map((after) => hears(alice, first + after)), [false, true])
    const second = lies(first + suspension + 1, 2)
    assert.isFalse(hears(alice, second + 2 * suspension - 1))
    delivers(alice, second + 2 * suspension - 1, 3)
    assert.isTrue(hears(alice, second + 2 * suspension - 1))
  })

  it("a proof pays for half of the time that it should take, and a heavy one for more", () => {
    /** How many blocks a prover can hold up for as long as a usual proof takes. */
    const heldUp = (proofs: ReadonlyArray<number>) => {
      const { delivers, hears, proves, says } = watch()
      delivers(me, usual, 999, 0)
      proofs.forEach((to, i) => proves(alice, 2 * (i + 1) * usual, to))
      let held = 0
      for (let now = 100 * usual; hears(alice, now); now += 2 * usual) {
        says(alice, now + 1, [100 + held])
        delivers(carol, now + 1 + usual, 100 + held)
        held++
      }
      return held
    }
    assert.deepStrictEqual([[], [2, 3], [2, 3, 4, 5, 6, 7], [heavy]].map(heldUp), [4, 5, 7, 4 + weight / 2])
  })

  it("what L1 has settled meanwhile costs a claimant nothing", () => {
    const { insists, present, proven } = watch()
    insists(alice, 0, newcomer - 1_000, [1])
    proven.add(1)
    insists(alice, newcomer, 2 * newcomer - 1_000, [2])
    assert.deepStrictEqual(present(2 * newcomer - 1_000), [me, alice])
  })

  it("a prover that has time and does not begin what is its own is not waited for, until it delivers", () => {
    const { delivers, peers, says } = watch()
    says(alice, 1, [], 1)
    peers.missed(alice, 0)
    assert.isDefined(peers.workersOf({ prover: alice, capacity: 1 }, 1), "it was busy when the atom was due")
    peers.missed(alice, 1)
    assert.isUndefined(peers.workersOf({ prover: alice, capacity: 1 }, 1))
    delivers(alice, 3 * grace, 1)
    assert.isDefined(peers.workersOf({ prover: alice, capacity: 1 }, 1))
  })
})

describe("OC-3: overdue claims", () => {
  const overdue = 1.5 * usual

  it("are those that take much longer than usual; then others help, one more whenever the time has doubled", () => {
    const { delivers, insists, turn } = watch()
    delivers(me, usual, 999, 0)
    delivers(alice, 0, 1)
    const turns = [overdue - 1, overdue, 2 * overdue, 4 * overdue, 8 * overdue - 1].map((after) => {
      insists(alice, 1, 1 + after, [100])
      return turn(100, 1 + after)
    })
    assert.deepStrictEqual(turns, [undefined, 0, 1, 2, 2])
  })

  it("a block of much prover gas may take longer, as far as its prover's credit goes", () => {
    for (const [proofs, after] of [[0, newcomer], [4, newcomer + 2 * usual]] as const) {
      const { delivers, insists, turn } = watch()
      delivers(me, usual, 999, 0)
      for (let i = 1; i <= proofs; i++) delivers(alice, i, i)
      insists(alice, 10, 10 + after - 1, [heavy])
      assert.deepStrictEqual([after - 1, after].map((time) => turn(heavy, 10 + time)), [undefined, 0])
    }
  })

  it("a slower prover is given the time that it needs", () => {
    for (const [slowness, after] of [[1.5, 1.5 * overdue], [10, 10 * overdue]] as const) {
      const { delivers, insists, turn } = watch()
      delivers(me, usual, 999, 0)
      delivers(alice, 0, 5)
      insists(alice, 1, slowness * usual, [1])
      delivers(alice, 1 + slowness * usual, 1)
      const since = 11 * usual
      insists(alice, since, since + after - 1, [2])
      assert.deepStrictEqual([after - 1, after].map((time) => turn(2, since + time)), [undefined, 0])
    }
  })

  it("liars cannot take over from each other, or vouch for each other", () => {
    const { insists, says, turn } = watch()
    insists(alice, 0, overdue - 1_000, [1])
    says(bob, overdue - 1_000, [1])
    says(alice, overdue, [])
    assert.strictEqual(turn(1, overdue), 0)
    insists(bob, overdue + 1, 2 * overdue, [1])
    says(carol, overdue + 1, [1])
    says(carol, 2 * overdue, [])
    assert.strictEqual(turn(1, 2 * overdue), 1)
  })
})

describe("OC-3: a proof that its hint has overtaken", () => {
  /** Alice's proof of block 1 arrives so long after she has finished it. */
  const afterTransit = (transit) => {
    const watched = watch()
    watched.says(alice, 0, [1])
    watched.says(alice, usual, [])
    watched.delivers(alice, usual + transit, 1)
    return watched
  }

  it.each([[100, grace], [10_000, 15_000]])("after one that took %i ms, is awaited for %i ms", (transit, wait) => {
    const { claimants, says } = afterTransit(transit)
    for (const who of [alice, bob]) says(who, 2 * usual, [2])
    for (const who of [alice, bob]) says(who, 3 * usual, [])
    assert.include(claimants(2, 3 * usual + wait - 1), alice)
    assert.notInclude(claimants(2, 3 * usual + grace), bob)
    assert.isEmpty(claimants(2, 3 * usual + wait))
  })

  it.each([[100, true], [10_000, false]])("costs the longer wait if it never comes (%i ms)", (transit, isHeard) => {
    const { hears, says } = afterTransit(transit)
    for (let to = 2; to < 10; to++) {
      says(alice, to * lifetime, [to])
      says(alice, to * lifetime + 1, [])
    }
    assert.strictEqual(hears(alice, 11 * lifetime), isHeard)
  })
})

it("OC-3: a proof that was believed only near its end does not make its prover seem fast", () => {
  const { claimants, delivers, insists, says, turn } = watch()
  const long = 20 * usual
  delivers(me, long, 99, 0)
  says(alice, long, [1], 4)
  insists(alice, long + 1, 2 * long, [1, 2, 3, 4])
  delivers(alice, 2 * long, 1)
  says(alice, 2 * long + 1, [2, 3, 4], 4)
  for (const to of [2, 3, 4]) delivers(alice, 2 * long + 2, to)
  insists(alice, 2 * long + 3, 3 * long, [5, 6, 7, 8])
  assert.deepStrictEqual([claimants(8, 3 * long), turn(8, 3 * long)], [[alice], undefined])
})

describe("OC-3: a late claim", () => {
  /** This node has proven a block in the usual time, and Alice one in hers. She begins block 1 at 0. */
  const late = (slowness = 1) => {
    const watched = watch()
    watched.delivers(me, 0, 998, -usual)
    watched.delivers(alice, -1, 999)
    watched.peers.paces.proved(alice, 100, slowness * usual)
    const restAt = (now) => {
      watched.insists(alice, 0, now, [1])
      return watched.peers.claims.on(block(1), now)[0]?.endsAt - now
    }
    return { ...watched, restAt }
  }

  it("of a slow prover is expected to need as long again", () => assert.strictEqual(late(2).restAt(3 * usual), usual))

  it("of a near equal is a hard block, until it seems stalled, and void in the end", () => {
    assert.deepStrictEqual([11 * usual, 12 * usual, 51 * usual].map(late().restAt), [-10 * usual, 11 * usual, NaN])
  })

  it.each([["tries", 11, [1]], ["has tried", 12, []]])("is not stalled if another prover %s it", (_, at, later) => {
    const { insists, restAt, says } = late()
    restAt(at * usual)
    says(bob, at * usual, [1])
    for (let now = at * usual + 1; now < 15 * usual; now += usual) {
      insists(bob, now, now, later)
      restAt(now)
    }
    assert.isBelow(restAt(15 * usual), 0)
  })

  it("of a stranger is not counted on once this node would have finished", () => {
    const { peers, says } = late()
    says(bob, 0, [2])
    assert.deepStrictEqual(
      [0, 1].map((more) => peers.claims.on(block(2), usual + grace + more)[0].endsAt > 10 * usual),
      [false, true]
    )
  })

  it("that is overtaken makes its prover seem slower, and buys it no patience", () => {
    const { delivers, insists, peers, says, turn } = watch()
    insists(alice, 0, 2 * usual, [1])
    says(bob, usual - 1, [])
    says(bob, usual, [1])
    delivers(bob, 2 * usual, 1, 0)
    assert.deepStrictEqual([alice, me].map((who) => peers.paces.paceOf(who)), [4 * usual, 4 * usual])
    says(alice, 3 * usual, [2])
    assert.strictEqual(turn(2, 4.5 * usual), 0)
  })

  it("has the time that a manifest states only until seven blocks are timed", () => {
    const { delivers, peers, says } = watch(undefined, 0, { firstGuess: 100 * usual })
    says(alice, 0, [1])
    const dueAfter = (to) => (delivers(me, 0, to, -usual), peers.claims.on(block(1), 0)[0].overdueAt)
    assert.deepStrictEqual([2, 3, 4, 5, 6, 7, 8].map(dueAfter).slice(-2), [100 * usual, 1.5 * usual])
  })
})

describe("OC-3: a peer", () => {
  it("without a proof is believed for its share of a backlog", () => {
    const { peers, says } = watch(undefined, 6)
    says(alice, 0, [1, 2, 3, 4, 5, 6])
    assert.deepStrictEqual([peers.work.length, peers.members(0).map(({ capacity }) => capacity)], [3, [3, 3]])
  })

  it("is not timed by work that it began unheard", () => {
    const { peers, proves } = watch()
    proves(alice, 0, 1)
    assert.isFalse(peers.paces.has(alice))
  })

  it("is timed from the first hint that named its work, even if that was not believed", () => {
    const { delivers, peers, says } = watch()
    says(alice, -1, [])
    says(alice, 0, [1, 2])
    delivers(alice, usual, 1)
    says(alice, usual, [2])
    assert.strictEqual(peers.claims.on(block(2), usual)[0].endsAt, usual)
  })

  it("is not slower for a slow line, which one quick proof does not hide", () => {
    const { claimants, delivers, peers, proves, says } = watch()
    for (const [now, blocks] of [[-1, []], [0, [1]], [usual, []]]) says(alice, now, blocks)
    delivers(alice, usual + 10_000, 1)
    assert.strictEqual(peers.paces.paceOf(alice), usual)
    proves(alice, 2 * usual, 2)
    says(alice, 3 * usual, [3])
    says(alice, 4 * usual, [])
    assert.isNotEmpty(claimants(3, 4 * usual + 10_000))
  })

  it.each([[0.5, 0.5], [1.9, 1]])("shows the size of a merge, unless it was overdue (%f)", (took, size) => {
    const { peers, says } = watch()
    peers.paces.proved(alice, 100, usual)
    says(alice, 0, [1])
    peers.merged(block(1), took * usual, undefined)
    assert.strictEqual(peers.paces.sizeOf("merge"), size)
  })

  it("is not busy with finished work", () => {
    const { peers, proven, says } = watch()
    proven.add(1)
    says(alice, 0, [1])
    peers.missed(alice, 0)
    assert.isUndefined(peers.workersOf({ prover: alice, capacity: 1 }, 0))
  })

  it("gets its credit back with its first timed proof, and can save only so much", () => {
    const credit = new HintTrust()
    credit.balance = -10
    assert.deepStrictEqual(
      [[2, false], [2, true], [99, false]].map((proof) => (credit.earn(...proof), credit.balance)),
      [-9, 5, 24]
    )
  })

  it("is forgotten when it leaves the registry, and not when it is silent", () => {
    const { delivers, peers, proves, says } = watch()
    delivers(me, 0, 9)
    for (const [i, who] of [alice, bob].entries()) {
      says(who, -1, [])
      proves(who, 0, i + 1)
    }
    peers.retain(new Set([bob]), suspension)
    assert.deepStrictEqual([alice, bob].map((who) => [peers.paces.has(who), peers.countsAsMuch(who)]), [
      [false, false],
      [true, true]
    ])
  })
})
