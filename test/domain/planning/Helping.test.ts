/** A planner with one worker, beside peers whose work is late. Times are in seconds. */
import { describe, expect, it } from "vitest"
import { blockAtom } from "../../../src/domain/planning/Atom.ts"
import { defaultHintRules } from "../../../src/domain/planning/peers/Hint.ts"
import { Planner } from "../../../src/domain/planning/Planner.ts"
import { SpeedTrials } from "../../../src/domain/planning/peers/SpeedTrials.ts"
import { prover } from "../builders.ts"

/** Each prover with a pace has proven a block by the time 0. The first is this node. Block 11 waits. */
const field = (paces, settings = {}) => {
  const planner = new Planner(
    { me: { prover: prover(20), capacity: 1 }, strategy: "rendezvous", mergeUpTo: 0, ...settings },
    0,
    -1e6
  )
  let now = -1e6
  const say = (i, numbers) =>
    planner.onHint({
      prover: prover(20 + i),
      capacity: 1,
      atoms: numbers.map(blockAtom),
      issuedAt: now,
      expiresAt: now + 30_000
    }, now)
  for (let number = 1; number <= 11; number++) planner.append(1n)
  planner.decide(now)
  paces.forEach((pace, i) => {
    if (pace === undefined) return
    for (let second = 0; second <= pace; second++, now += 1_000) say(i, second === 0 ? [] : [i + 1])
    planner.add({ id: `0x0${i}`, ...blockAtom(i + 1) }, prover(20 + i), now)
  })
  planner.ended(blockAtom(1))
  planner.moveTip(10)
  now = 0
  /** Lets time pass while each peer names its blocks. Returns what this node starts and stops. */
  const pass = (seconds, named, plans = true) =>
    Array.from({ length: seconds }).flatMap(() => {
      now += 1_000
      named.forEach((numbers, i) => say(i + 1, numbers))
      const { start = [], stop = [] } = plans ? planner.decide(now) : {}
      return [
        ...stop.map(({ atom }) => `stops ${atom.to}`),
        ...start.map(({ atom, reason }) => `${reason._tag} ${atom.to}`)
      ]
    })
  return { pass, planner }
}

describe("OC-3: when a new block comes, a helper", () => {
  const withNewBlocks = (paces, named, settings?) => {
    const { pass, planner } = field(paces, settings)
    expect(pass(55, named).length).toBe(1)
    for (let i = 0; i < 8; i++) planner.append(1n)
    return pass(1, named)
  }

  it("takes it", () => expect(withNewBlocks([16, 16], [[11]])).toContain("stops 11"))
  it("leaves it to an idle equal", () => expect(withNewBlocks([16, 16, 16], [[11], []])).toEqual([]))
  it("OC-8: goes on if it has paid", () => expect(withNewBlocks([16, 16], [[11]], { buys: true })).toEqual([]))

  it("goes on beside a peer whose pace is known, but that is a newcomer again", () => {
    const { pass, planner } = field([16])
    planner.peers.paces.proved(prover(21), 1, 16_000)
    expect(pass(30, [[11]])).toEqual(["Overdue 11"])
    for (let i = 0; i < 8; i++) planner.append(1n)
    expect(pass(1, [[11]])).toEqual([])
  })
})

describe("OC-3: a node", () => {
  it.each([[false, "stops 11"], [true, undefined]])(
    "gives up a stalled block that is hard here too, unless it buys (%s)",
    (buys, next) => {
      const { pass } = field([16, 16], { buys })
      pass(200, [[11]], false)
      expect([pass(30, [[11]]), pass(10, [[11]])[0]]).toEqual([["Helps 11"], next])
    }
  )

  it("overtakes a stranger whose pace is only a guess", () => {
    const { pass, planner } = field([16])
    planner.peers.paces.overtaken(prover(21), 1, 12_000)
    expect(pass(22, [[11]])).toEqual(["Helps 11"])
  })

  it("does not begin a stranger's hard block twice", () => {
    expect(field([16]).pass(59, [[11]])).toEqual(["Helps 11"])
  })

  it("does not give way to the stranger that it overtakes, when that one delivers its first proof", () => {
    const { pass, planner } = field([160], { rules: { ...defaultHintRules, firstGuess: 160_000 } })
    expect(pass(170, [[11]])).toEqual(["Helps 11"])
    planner.append(1n)
    planner.peers.paces.proved(prover(21), 1, 170_000)
    planner.add({ id: "0x12", ...blockAtom(12) }, prover(21), 170_000)
    expect(pass(1, [[11]])).toEqual([])
  })

  it("does not wait for help from slow provers, or from those that are late themselves", () => {
    expect(field([16, 16, ...Array(8).fill(60)]).pass(26, [[11], ...Array(8).fill([])])).toEqual(["Overdue 11"])
    expect(field(Array(10).fill(16)).pass(26, Array(9).fill([11]))).toEqual(["Overdue 11"])
  })

  it("that is slow takes a block whose update is still filling", () => {
    const takes = (slack) => {
      const { pass, planner } = field([200, 16, 16], { slackOf: () => slack })
      planner.append(1n)
      return pass(1, [[20], [21]]).length
    }
    expect([0, 300_000].map(takes)).toEqual([0, 1])
  })

  it("begins no trial that the peer could take for a collision", () => {
    const { pass } = field([64, 16])
    expect([pass(3, [[11]]), pass(1, [[11]])]).toEqual([[], ["Overdue 11"]])
  })

  it("pauses twice as long after each failed trial", () => {
    const trials = new SpeedTrials()
    trials.worked(0)
    const facts = {
      now: 2,
      paces: () => ({ own: 4, fastest: 1 }),
      begun: [{ atom: blockAtom(1) }],
      obstacle: () => undefined
    }
    const isDueAfter = (end) => (end(), trials.next(facts) !== undefined)
    expect([() => trials.failed(1), () => trials.stopped(1, 2, true, 0), () => trials.proved(true)].map(isDueAfter))
      .toEqual([true, false, true])
  })
})
