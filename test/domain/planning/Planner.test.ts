import { assert, describe, it } from "@effect/vitest"
import { BlockNumber, Wei } from "../../../src/domain/Amount.ts"
import type { Piece } from "../../../src/domain/forest/Forest.ts"
import { type Address, ProofId, toHex32 } from "../../../src/domain/Hash.ts"
import { atomKey, blockAtom, type Range } from "../../../src/domain/planning/Atom.ts"
import { defaultHintRules, type Hint } from "../../../src/domain/planning/peers/Hint.ts"
import { Planner, type PlannerSettings } from "../../../src/domain/planning/Planner.ts"
import { hasTimeForTurn } from "../../../src/domain/settling/TurnPlan.ts"
import { explain } from "../../../src/domain/planning/Strategy.ts"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import { prover } from "../builders.ts"

const piece = (from: number, to: number): Piece => ({ id: ProofId.make(toHex32(BigInt(1_000 * from + to))), from, to })

const planner = (settings: Partial<PlannerSettings> & { readonly blocks?: number } = {}): Planner<Piece> => {
  const { blocks = 12, ...given } = settings
  const made = new Planner<Piece>(
    { me: { prover: prover(1), capacity: 2 }, strategy: "rendezvous", mergeUpTo: 0, ...given },
    0,
    0
  )
  for (let number = 1; number <= blocks; number++) made.append(1n)
  return made
}

const hintOf = (
  who: Address,
  atoms: ReadonlyArray<Range>,
  issuedAt: number,
  capacity = Math.max(1, atoms.length)
): Hint => ({
  prover: who,
  capacity,
  atoms: atoms.map(({ from, to }) => ({ from: BlockNumber.make(from), to: BlockNumber.make(to) })),
  issuedAt,
  expiresAt: issuedAt + defaultHintRules.lifetime
})

const started = (plan: ReturnType<Planner<Piece>["decide"]>) => plan.start.map(({ atom: { from, to } }) => [from, to])
const stopped = (plan: ReturnType<Planner<Piece>["decide"]>) => plan.stop.map(({ atom: { to }, why }) => [to, why])

describe("OC-3: what a planner starts", () => {
  it("alone, the oldest blocks, as many as it has workers", () => {
    const alone = planner()
    assert.deepStrictEqual(started(alone.decide(0)), [[0, 1], [1, 2]])
    assert.deepStrictEqual(alone.decide(1), { start: [], stop: [] })
    alone.add(piece(0, 1), prover(1), 10)
    alone.ended(blockAtom(1))
    assert.deepStrictEqual(started(alone.decide(10)), [[2, 3]])
  })

  it("provers with equal knowledge take different blocks, and between them the oldest", () => {
    for (let seed = 0; seed < 30; seed++) {
      const count = 1 + seededRandom("equal", seed).integer(10)
      const peers = Array.from({ length: count }, (_, i) => ({ prover: prover(i + 1 + seed), capacity: 1 }))
      const taken = peers.flatMap((me) =>
        started(planner({ me, peers, blocks: 3 * count }).decide(0)).map(([, to]) => to!)
      )
      assert.deepStrictEqual(taken.toSorted((a, b) => a - b), Array.from({ length: count }, (_, i) => i + 1))
    }
  })

  it("a new block is its holder's, however long others have been idle; then one of them helps, and the next one after that", () => {
    for (let seed = 0; seed < 20; seed++) {
      const members = [1, 2, 3, 4].map((i) => ({ prover: prover(10 * seed + i), capacity: 1 }))
      const nodes = members.map((me) => planner({ me, peers: members, blocks: 0 }))
      const starts: Array<[number, number]> = []
      const { grace } = defaultHintRules
      for (let now = 0; now <= 20_000 + 5 * grace; now += 500) {
        nodes.forEach((node, i) => {
          if (now % 10_000 === 0) nodes.forEach((other) => other.onHint(hintOf(members[i]!.prover, [], now), now))
          if (now === 20_000) node.append(1n)
          for (const _ of node.decide(now).start) starts.push([i, now])
        })
      }
      // Each says that it has time. A grace period later, the others do not wait for it any more.
      assert.deepStrictEqual(starts.map(([, now]) => now), [0, 1, 2, 3].map((place) => 20_000 + place * (grace + 500)))
      assert.sameMembers(starts.map(([i]) => i), [0, 1, 2, 3])
    }
  })

  it("the merges of the oldest update come before later blocks", () => {
    const merging = planner({ me: { prover: prover(1), capacity: 1 }, mergeUpTo: 4, blocks: 5 })
    for (const [from, to] of [[0, 2], [2, 3], [3, 4]] as const) merging.add(piece(from, to), undefined, 0)
    const order: Array<ReadonlyArray<number>> = []
    for (let now = 0; order.length < 3; now++) {
      const [next] = started(merging.decide(now))
      const [from, to] = next as [number, number]
      order.push([from, to])
      merging.add(piece(from, to), prover(1), now)
      merging.ended({ from, to })
    }
    assert.deepStrictEqual(order, [[2, 4], [0, 4], [4, 5]])
    assert.deepStrictEqual(started(merging.decide(10)), [])
  })

  it("OC-6: its own later run comes after help with earlier runs, and before help with later ones", () => {
    const own = { exist: () => true, has: ({ to }) => to === 2, insistsOn: () => true, firstTo: () => 0 }
    assert.deepStrictEqual(started(planner({ own }).decide(0)), [[0, 1], [1, 2]])
  })

  it("one block of each round, if blocks come one by one and all provers are idle", () => {
    const peers = [1, 2, 3].map((i) => ({ prover: prover(i), capacity: 1 }))
    const takes = (number) => {
      const node = planner({ me: peers[0], peers, blocks: number })
      node.moveTip(number - 1)
      return node.decide(0).start.length
    }
    for (let first = 1; first < 30; first += 3)
      assert.strictEqual(takes(first) + takes(first + 1) + takes(first + 2), 1)
  })

  it("a newcomer leaves its peer a block, however many workers it has, but not for long", () => {
    for (const peer of [2, 3, 4, 5, 6, 7].map(prover)) {
      const node = planner({
        me: { prover: prover(1), capacity: 8 },
        peers: [{ prover: peer, capacity: 1 }],
        blocks: 2
      })
      node.adopt(1, 0)
      assert.deepStrictEqual([0, 29_000].map((now) => started(node.decide(now))), [[], [[1, 2]]])
    }
  })

  it("what the tree lacks first is taken even where a proof that does not join covers it", () => {
    const one = planner({ blocks: 4 })
    one.add(piece(0, 2), undefined, 0)
    one.add(piece(1, 4), undefined, 0)
    assert.deepStrictEqual(started(one.decide(0)), [[2, 3]])
  })

  it("every range becomes one proof, whatever proofs strangers put across it", () => {
    for (let seed = 0; seed < 300; seed++) {
      const random = seededRandom("across", seed)
      const one = planner({
        me: { prover: prover(1), capacity: 1 },
        mergeUpTo: 8,
        maxAppended: seed % 2 === 0 ? 3 : 0,
        blocks: 24
      })
      const strange = Array.from({ length: 1 + random.integer(4) }, () => {
        const from = random.integer(20)
        return { at: random.integer(30), piece: piece(from, Math.min(24, from + 2 + random.integer(12))) }
      })
      let steps = 0
      for (; one.open.completeTo < 24 && steps < 100; steps++) {
        for (const { at, piece } of strange) if (at === steps) one.add(piece, undefined, steps)
        const { start } = one.decide(steps)
        assert.isEmpty(one.decide(steps).stop)
        for (const { atom } of start) {
          one.add(piece(atom.from, atom.to), prover(1), steps)
          one.ended(atom)
        }
      }
      assert.isBelow(
        steps,
        100,
        `seed ${seed} stops at ${one.open.completeTo} with ${
          strange.map(({ at, piece: { from, to } }) => `${from}-${to} at ${at}`).join()
        }`
      )
    }
  })

  it("what a peer has merged over several ranges is not merged again", () => {
    for (const maxAppended of [0, 3]) {
      const one = planner({ mergeUpTo: 4, maxAppended, blocks: 8 })
      for (let number = 1; number <= 8; number++) one.add(piece(number - 1, number), undefined, 0)
      one.add(piece(0, 8), undefined, 0)
      assert.deepStrictEqual(started(one.decide(0)), [])
      assert.strictEqual(one.open.completeTo, 8)
    }
  })

  it("looks at the next atoms alone, however many blocks wait", () => {
    const far = planner({ blocks: 100_000 })
    assert.isAtMost(far.explain(0, Number.POSITIVE_INFINITY).length, 100)
  })
})

describe("OC-4: what a planner stops", () => {
  it("a merge that begins behind the tip, because a smaller update was settled", () => {
    const one = planner({ mergeUpTo: 4, blocks: 4 })
    for (const [from, to] of [[0, 2], [2, 3], [3, 4], [2, 4]] as const) one.add(piece(from, to), undefined, 0)
    assert.deepStrictEqual(started(one.decide(0)), [[0, 4]])
    one.moveTip(2)
    assert.deepStrictEqual(stopped(one.decide(1)), [[4, "superseded"]])
  })

  it("what a proof made superfluous, and what the ledger dropped, although the same number is there again", () => {
    const one = planner()
    one.decide(0)
    one.add(piece(0, 1), prover(9), 1)
    assert.deepStrictEqual(stopped(one.decide(1)), [[1, "superseded"]])
    one.truncate(1)
    one.append(1n)
    const plan = one.decide(2)
    assert.sameDeepMembers(stopped(plan), [[2, "superseded"], [3, "superseded"]])
    assert.deepStrictEqual(started(plan), [[1, 2]])
  })

  it("of two that began the same, one yields, and neither once it is half done", () => {
    for (let seed = 0; seed < 30; seed++) {
      const accounts = [prover(2 * seed + 1), prover(2 * seed + 2)] as const
      const nodes = accounts.map((account) =>
        planner({ me: { prover: account, capacity: 1 }, strategy: "critical-path", blocks: 1 })
      )
      for (const node of nodes) node.decide(0)
      nodes.forEach((node, i) => node.onHint(hintOf(accounts[1 - i]!, [blockAtom(1)], 0), 1_000))
      assert.deepStrictEqual(nodes.flatMap((node) => stopped(node.decide(1_000))), [[1, "yielded"]])
    }
    const usual = planner({ me: { prover: prover(1), capacity: 1 }, strategy: "critical-path", blocks: 2 })
    usual.decide(0)
    usual.add(piece(0, 1), prover(1), 10_000)
    usual.ended(blockAtom(1))
    usual.decide(10_000)
    usual.onHint(hintOf(prover(2), [blockAtom(2)], 7_000), 16_000)
    assert.deepStrictEqual(usual.decide(16_000), { start: [], stop: [] })
  })

  it("of two that began the same, exactly one yields, however late their hints are", () => {
    for (const delays of [[1_500, 1_500], [3_000, 100], [2_000, 2_500]]) {
      for (let seed = 0; seed < 30; seed++) {
        const accounts = [prover(2 * seed + 1), prover(2 * seed + 2)]
        const hints = accounts.map((account, i) => hintOf(account, [blockAtom(1)], delays[i]))
        const stops = accounts.flatMap((account) => {
          const node = planner({ me: { prover: account, capacity: 1 }, strategy: "critical-path", blocks: 1 })
          node.decide(0)
          for (const hint of hints) node.onHint(hint, 3_000)
          return stopped(node.decide(3_000))
        })
        assert.deepStrictEqual(stops, [[1, "yielded"]])
      }
    }
  })

  it("nothing that is half done, even if a peer was clearly first", () => {
    const node = planner({ blocks: 1 })
    node.decide(10_000)
    node.onHint(hintOf(prover(2), [blockAtom(1)], 5_000), 18_000)
    assert.isEmpty(node.decide(18_000).stop)
  })

  it("OC-8: a buyer gives way only until it has paid", () => {
    const stoppedAt = (now, buys) => {
      const node = planner({ blocks: 1, buys })
      node.decide(10_000)
      node.onHint(hintOf(prover(2), [blockAtom(1)], 5_000), now)
      return stopped(node.decide(now)).length
    }
    assert.deepStrictEqual([stoppedAt(12_000, true), stoppedAt(12_001, true), stoppedAt(12_001, false)], [1, 0, 1])
  })

  it("a view plans no more atoms than it shows", () => {
    let planned = 0
    planner({ blocks: 1_000, leaves: () => void planned++ }).explain(0, 8)
    assert.isAtMost(planned, 9)
  })

  it("the naive racer does not listen", () => {
    const naive = planner({ strategy: "greedy" })
    naive.onHint(hintOf(prover(2), [blockAtom(1)], 0), 0)
    assert.deepStrictEqual(started(naive.decide(1)), [[0, 1], [1, 2]])
  })
})

describe("ND-5: every atom has a reason", () => {
  it("what is passed over and what is taken, with numbers, for people", () => {
    const one = planner({
      me: { prover: prover(1), capacity: 1 },
      blocks: 5,
      isQuarantined: ({ to }) => to === 2,
      passesOver: (number) =>
        number === 3 ? { number: BlockNumber.make(3), pays: Wei.make(7n), asked: Wei.make(9n) } : undefined
    })
    one.decide(100)
    one.onHint(hintOf(prover(2), [blockAtom(4)], 100), 100)
    const reasons = one.explain(200, 4).map(({ reason }) => explain(reason))
    assert.deepStrictEqual(reasons, [
      "this node works on it",
      "it waits in quarantine for its next attempt",
      "it pays 7 wei, and the reservation price is 9 wei",
      `${prover(2)} works on it`
    ])
  })

  it("RW-4: a block that is proven once more takes a worker, and the planner knows why", () => {
    const one = planner()
    one.beginTurn(0, 5)
    assert.deepStrictEqual(started(one.decide(6)), [[0, 1]])
    assert.deepStrictEqual(one.running.map(({ atom, reason }) => [atom.to, reason._tag]), [
      [1, "Assigned"],
      [0, "Turn"]
    ])
    one.endTurn(0)
    assert.deepStrictEqual(started(one.decide(7)), [[1, 2]])
  })

  it("RW-4: such a proof takes only a worker for which no block waits", () => {
    const hasTime = ({ load }) => hasTimeForTurn({ ...load, isLeading: false })
    const busy = planner()
    const [{ atom }] = busy.decide(0).start
    assert.isFalse(hasTime(busy))
    busy.ended(atom)
    assert.isFalse(hasTime(busy), "the next decision has a block for that worker")

    const large = planner({ me: { prover: prover(1), capacity: 1_000 } })
    const { length: blocks } = large.decide(0).start
    for (let number = 0; hasTime(large); number--) large.beginTurn(number, 0)
    assert.lengthOf(large.running, blocks + 500, "half of the workers stay free for new blocks")
  })
})

describe("OC-3: every atom is taken in the end, also if provers die or lie", () => {
  it("with any number of peers that say anything and prove nothing", () => {
    for (let seed = 0; seed < 40; seed++) {
      const random = seededRandom("liveness", seed)
      const liars = Array.from({ length: 1 + random.integer(6) }, (_, i) => prover(i + 2))
      const me = { prover: prover(1), capacity: 1 + random.integer(2) }
      const one = planner({
        me,
        peers: liars.map((account) => ({ prover: account, capacity: 1 })),
        mergeUpTo: seed % 2 === 0 ? 4 : 0,
        blocks: 8
      })
      const running = new Map<number, { readonly atom: Range; readonly since: number }>()
      const hour = 3_600_000
      let now = 0
      for (
        ;
        now < hour && (one.forest.uncovered(0) !== undefined || (seed % 2 === 0 && one.forest.heaviest().length > 2));
        now += 1_000
      ) {
        for (const liar of liars) {
          if (!random.chance(1, 5)) continue
          const claimed = Array.from({ length: random.integer(4) }, () => blockAtom(1 + random.integer(8)))
          one.onHint(hintOf(liar, claimed, now - random.integer(20_000), 1 + random.integer(64)), now)
        }
        for (const [key, { atom, since }] of running) {
          if (now - since < 10_000) continue
          running.delete(key)
          one.add(piece(atom.from, atom.to), me.prover, now)
          one.ended(atom)
        }
        const { start, stop } = one.decide(now)
        for (const { atom } of stop) running.delete(atomKey(atom))
        for (const { atom, since } of start) running.set(atomKey(atom), { atom, since })
        assert.isAtMost(running.size, me.capacity)
      }
      assert.isBelow(now, hour)
    }
  })
})
