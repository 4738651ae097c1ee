/** A planner beside one peer of another speed. Times are in seconds. */
import { expect, it } from "vitest"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { defaultHintRules } from "../../../src/domain/planning/peers/Hint.ts"
import { LedgerPlanner } from "../../../src/domain/planning/LedgerPlanner.ts"
import { sharingOf } from "../../../src/domain/planning/sharing/Sharing.ts"
import { Leaf, Proof, Statement } from "../../../src/domain/Proof.ts"
import { prover, range, ref, termsAt } from "../builders.ts"

const me = prover(1)
const peer = prover(2)
const lead = { leadTime: 1_440, updateBlocks: 64 }

const proofBy = (maker, number) => {
  const { bytes, statement: { from, leaves }, system } = range(number - 1, number)
  return new Proof({
    bytes,
    system,
    statement: new Statement({ from, leaves: [new Leaf({ ...leaves[0], prover: maker })] })
  })
}

/**
 * This node has proven block 1 and the peer block 2, each in its time. Block 3 has just come. With `ledRuns`, the peer
 * leads.
 */
const after = (ownTime, peersTime, ledRuns?) => {
  const planner = new LedgerPlanner({
    me,
    strategy: "rendezvous",
    peers: [],
    mergersOf: () => [],
    rules: defaultHintRules,
    pay: { shares: defaultParameters.shares, bonus: defaultParameters, mergeWork: false },
    maxLeaves: 64,
    mergeUpTo: 0,
    maxAppended: 0,
    sharing: { ...sharingOf(defaultParameters, true), ledRuns }
  }, 0)
  let now = 0
  const grow = (number) => planner.grow({ ref: ref(number), proverFees: 1_000n, proverGasUsed: 100n }, now)
  /** Lets time pass while the peer names these blocks. With `plans`, returns the first work that this node starts. */
  const pass = (seconds, numbers, plans = false) => {
    const atoms = numbers.map((to) => ({ from: to - 1, to }))
    for (let second = 0; second < seconds; second++, now += 1_000) {
      if (second % 10 === 0)
        planner.hear({ prover: peer, capacity: 1, atoms, issuedAt: now, expiresAt: now + 30_000 }, now)
      const [started] = plans ? planner.decide(now, termsAt(0n)).start : []
      if (started !== undefined) return { second, reason: started.reason }
    }
  }
  planner.startOver(ref(0), [])
  grow(1)
  planner.decide(now, termsAt(0n))
  pass(ownTime, [])
  planner.add(proofBy(me, 1), now, true)
  planner.ended({ from: 0, to: 1 })
  const assignment = { order: [peer, me], among: 2 }
  planner.assign(assignment, now, { assignment, bookings: [{ leader: peer, deputy: null, lastBlock: 64 }] })
  grow(2)
  pass(peersTime, [2])
  planner.add(proofBy(peer, 2), now)
  pass(20, [])
  grow(3)
  return { planner, pass, now: () => now }
}

it("OC-6: a node overtakes a slow leader only when its lead has ended", () => {
  expect(after(16, 2_400, lead).pass(3_000, [3], true)).toMatchObject({ second: 1_440, reason: { overtakes: true } })
})

it("OC-6: a slow node makes no trial beside a leader", () => {
  const { pass } = after(64, 16, lead)
  pass(55, [])
  expect(pass(16, [3], true)).toBeUndefined()
})

it("OC-3: a planner wakes up to end a trial whose block is proven", () => {
  const { now, pass, planner } = after(64, 16)
  expect(pass(16, [3], true).reason).toMatchObject({ isTrial: true })
  planner.add(proofBy(peer, 3), now())
  planner.decide(now(), termsAt(0n))
  expect(planner.look(now()).deadline).toBe(now() + 1_000)
})
