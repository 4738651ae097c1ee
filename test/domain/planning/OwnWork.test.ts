/** The rule by which a node chooses its own work in led runs, and predicts the work of its peers. */
import { describe, expect, it } from "vitest"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { blockAtom } from "../../../src/domain/planning/Atom.ts"
import { Forecast } from "../../../src/domain/planning/peers/EarliestFinish.ts"
import { Rendezvous } from "../../../src/domain/planning/peers/Rendezvous.ts"
import { Sharing, sharingOf } from "../../../src/domain/planning/sharing/Sharing.ts"
import { prover, range, ref, termsAt } from "../builders.ts"
import { plannerWith } from "./plannerWith.ts"

const [a, b, c, d] = [1, 2, 3, 4].map(prover)
const bookings = [[a, b], [b, c], [c, d]].map(([leader, deputy], run) => ({ leader, deputy, lastBlock: 4 * run + 4 }))

/** The lead is short, so the priority time is 12 minutes, and each call takes 30 seconds. */
const shortLead = { leadTime: 300, updateInterval: 480 }

/** Returns the view of one prover, which has seen block N after N seconds. */
const seenBy = (me, { rules = shortLead, progress = {} } = {}) => {
  const settings = sharingOf({ ...defaultParameters, market: { ...noMarketRules, updateBlocks: 4, ...rules } }, true)
  const sharing = new Sharing(me, settings, () => undefined, { progressOf: ({ to }) => progress[to] ?? "none" })
  if (sharing.leaders) sharing.leaders.rota = { assignment: { order: [a, b, c, d], among: 4 }, bookings }
  for (let number = 1; number <= 12; number++) sharing.grow(number, 1n, 1_000 * number)
  return sharing
}

describe("OC-6: a block is the own work", () => {
  it.each([
    ["of its leader and its deputy at once", 2_000, [a, b]],
    ["of both until the deputy's call ends", 61_999, [a, b]],
    ["of its leader alone from then on", 62_000, [a]],
    ["of its leader even after the priority time", 3_600_000, [a]]
  ])("%s", (_, now, owners) => {
    expect([a, b, c, d].filter((me) => seenBy(me).isOwn(blockAtom(2), now))).toEqual(owners)
  })
})

it("OC-6: under a short lead, the helpers' waits are parts of one and a half times the patience", () => {
  const { leaders } = seenBy(d)
  const work = { number: 2, seenAt: 2_000, readyAt: 5_000 }
  expect({
    leaderCallEnds: leaders.opensAt(work),
    deputyCallEnds: leaders.opensToAllAt(work),
    deputyPreferredUntil: leaders.prefersUntil(b, work),
    priorityEnds: leaders.endsAt(work)
  }).toEqual({ leaderCallEnds: 35_000, deputyCallEnds: 65_000, deputyPreferredUntil: 185_000, priorityEnds: 722_000 })
})

describe("OC-6: the peers that put their own work before an old block", () => {
  it.each([
    ["none, while the newest block is of the same run and its deputy has a call on both", { head: 4, now: 61_999 }, []],
    ["the deputy, once it has a call only on the newest block", { head: 4, now: 62_000 }, [b]],
    ["none, once that call has ended too", { head: 4, now: 64_000 }, []],
    ["the next run's deputy, while its leader is still this run's deputy", { head: 6, now: 61_999 }, [c]],
    ["the next run's leader and deputy", { head: 6, now: 65_999 }, [b, c]],
    ["only that leader, after its deputy's call", { head: 6, now: 66_000 }, [b]],
    ["that leader, while the newest block is being proven", { head: 6, progress: { 6: "running" } }, [b]],
    ["none, if the newest block is proven", { head: 6, progress: { 6: "done" } }, []],
    ["in a backlog, the next run's leader and no later one", { head: 12 }, [b]],
    ["also if only the run's last block is unsettled", { tip: 3, block: 4, head: 12 }, [b]],
    ["the third run's leader, once the first run is settled", { tip: 4, block: 5, head: 12 }, [c]],
    ["none in an open race", { head: 6, rules: {} }, []]
  ])("%s", (_, { tip = 1, block = 2, head, now = 100_000, ...view }, peers) => {
    const sharing = seenBy(prover(9), view)
    const busy = [a, b, c, d].filter((peer) => sharing.prefersOwnWork(peer, blockAtom(block), { tip, head }, now))
    expect(busy).toEqual(peers)
  })
})

describe("OC-3: a task that the peer would finish first goes", () => {
  const merge = { kind: "merge", from: 0, to: 2 }

  it.each([
    ["to the peer if it has no own work", { leftBy: [] }, b],
    ["to this node if the peer has own work, and no free worker", { leftBy: [b] }, a],
    ["to the peer if it has own work, and one free worker", { leftBy: [b], peerWaits: [0, 9_000] }, b],
    ["to this node even if both have own work", { leftBy: [a, b] }, a],
    ["to this node, though a merge prefers the known pace of the busy peer", { leftBy: [b], atom: merge }, a]
  ])("%s", (_, { atom = blockAtom(1), leftBy, peerWaits = [1, 9_000] }, taker) => {
    const provers = [
      { prover: a, capacity: 1, pace: 16_000, waits: [60_000] },
      { prover: b, capacity: 2, pace: 16_000, waits: peerWaits, isTimed: true }
    ]
    const job = { atom, size: 1, isLeftBy: (each) => leftBy.includes(each) }
    expect(new Forecast(provers, new Rendezvous(provers), 2_000).assignNext(job).workers.prover).toBe(taker)
  })
})

describe("OC-3, OC-6: a planner with runs of four blocks", () => {
  const plannerUnder = (rules, head, schedule) => {
    const market = { ...noMarketRules, updateBlocks: 4, ...rules }
    const planner = plannerWith({ sharing: sharingOf({ ...defaultParameters, market }, false), blocksPerUpdate: 4 })
    const assignment = { order: [a, b, c, d], among: 0 }
    planner.assign(assignment, 0, { assignment, bookings: schedule })
    for (let number = 1; number <= head; number++)
      planner.grow({ ref: ref(number), proverFees: 9n, proverGasUsed: 1n }, 0)
    return planner
  }
  const begunBy = (planner, now) => planner.decide(now, termsAt(0n)).start.map(({ atom }) => `${atom.from}-${atom.to}`)

  it.each([
    ["merges both pairs in an open race", {}, ["0-2", "2-4"]],
    ["joins the last blocks of a led run from the left", shortLead, ["0-2"]]
  ])("%s", (_, rules, begun) => {
    const planner = plannerUnder(rules, 4, bookings)
    planner.resize({ capacity: 4 })
    for (const from of [0, 1, 2, 3]) planner.add(range(from, from + 1), 0, true)
    expect(begunBy(planner, 0)).toEqual(begun)
  })

  // The rendezvous hash prefers prover C for block 1. C leads blocks 5 to 8, and will have proven block 5 in a second.
  it.each([
    ["takes the oldest block if its peer has own work left", [], ["0-1"]],
    ["leaves the oldest block to a peer whose own work is done", [range(5, 6)], ["1-2"]]
  ])("%s", (_, proofs, begun) => {
    const schedule = [{ leader: d, deputy: null, lastBlock: 4 }, { leader: c, deputy: null, lastBlock: 8 }]
    const planner = plannerUnder(shortLead, 6, schedule)
    for (const proof of proofs) planner.add(proof, 0, true)
    planner.hear({ prover: c, capacity: 1, atoms: [blockAtom(5)], issuedAt: 100_000, expiresAt: 130_000 }, 100_000)
    expect(begunBy(planner, 114_000)).toEqual(begun)
  })
})
