import { describe, expect, it } from "vitest"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { raceWait } from "../../../src/domain/settling/RaceWait.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { settingOf } from "../../laboratory/market/markets.ts"
import { prover } from "../builders.ts"

const me = prover(1)
const { parameters } = marketOf(settingOf(1, {}, { market: { highestBaseFee: "100 gwei" } })).rollup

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
