import { describe, expect, it } from "vitest"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { raceWait } from "../../../src/domain/settling/RaceWait.ts"
import { prover } from "../builders.ts"

const me = prover(1)

/** A rollup with a fund. Flags count 10 minutes after an update is full, or 3 minutes after a run has opened. */
const market = { ...noMarketRules, refundMaxBaseFee: 1n, updateInterval: 480, leadTime: 800, signalIdle: 1_080 }
const parameters = { ...defaultParameters, market }

/** In seconds, for the first of three provers unless the facts say otherwise. */
const waitOf = (facts, policy = {}) => {
  const usual = { now: 0, racers: 3, behind: 0, assemblyTime: 0, isImpatient: false, busyFor: 0 }
  return raceWait({ me, parameters, patience: 300_000, ...policy }, { ...usual, ...facts }) / 1_000
}
const finalProof = (seconds) => ({ scalesHeadStart: true, statedAssembly: 1_000 * seconds })

describe("ST-5: a node whose last transaction is still unconfirmed at its place", () => {
  it("goes after all others, and such nodes keep their order", () => {
    expect([0, 1].map((behind) => waitOf({ behind, busyFor: 30_000 }))).toEqual([48, 72])
  })

  it("keeps a place that it can still take", () => {
    expect(waitOf({ behind: 1, busyFor: 24_000 })).toBe(24)
    expect(waitOf({ busyFor: 24_000 }, finalProof(60))).toBe(0)
  })

  it("does not wait if it is alone, leads the run, or has no fund", () => {
    expect(waitOf({ racers: 1, busyFor: 24_000 })).toBe(0)
    expect(waitOf({ lead: { leader: me }, busyFor: 24_000 })).toBe(0)
    expect(waitOf({ busyFor: 24_000 }, { parameters: defaultParameters })).toBe(0)
  })
})

it.each([0, 48, 60, 1_800])(
  "ST-5: a node that keeps losing yields two slots or more, with a final proof of %i s",
  (seconds) => {
    expect(waitOf({ lostRaces: { count: 1, at: 0 } }, finalProof(seconds))).toBe(0)
    expect(waitOf({ lostRaces: { count: 2, at: 0 } }, finalProof(seconds))).toBeGreaterThanOrEqual(24)
  }
)

describe("ST-5: a node's wait, in seconds", () => {
  const led = { leader: prover(2), deputy: { prover: prover(3) } }
  const lostRaces = { count: 2, at: 0 }

  it.each([
    ["is a head start for each place", { behind: 2 }, {}, 48],
    [
      "ignores the final proof unless the head start scales",
      { behind: 1, assemblyTime: 9_000 },
      { statedAssembly: 5_000 },
      24
    ],
    ["grows by twice the last assembly", { behind: 1, assemblyTime: 9_000 }, { scalesHeadStart: true }, 42],
    ["grows at least by the stated final proof", { behind: 1, assemblyTime: 9_000 }, finalProof(60), 84],
    [
      "keeps only that growth without patience",
      { behind: 1, isImpatient: true },
      { ...finalProof(60), headStart: 7_000 },
      60
    ],
    ["includes the leader and the deputy", { behind: 1, lead: led }, {}, 72],
    ["leaves out an absent leader", { behind: 1, lead: led, absent: new Set([led.leader]) }, {}, 48],
    ["includes three more places after lost races", { behind: 1, lostRaces }, {}, 96],
    ["is zero for a leader after lost races", { lead: { leader: me }, lostRaces }, {}, 0],
    [
      "shrinks to fit three head starts into an open race",
      { racers: 4, behind: 1, assemblyTime: 900_000 },
      finalProof(0),
      200
    ],
    ["shrinks to fit five into a led run", { racers: 4, lead: led, assemblyTime: 900_000 }, finalProof(0), 72],
    ["stays at its place while the next prover would still see its update", { busyFor: 30_000 }, finalProof(60), 0],
    ["moves behind all others a millisecond later", { busyFor: 30_001 }, finalProof(60), 168],
    ["has no such slack with a head start below two slots", { behind: 1, busyFor: 10_000 }, { headStart: 10_000 }, 10],
    ["has that slack at a later place, too", { behind: 1, busyFor: 114_000 }, finalProof(60), 84]
  ])("%s", (_, facts, policy, seconds) => expect(waitOf(facts, policy)).toBe(seconds))
})
