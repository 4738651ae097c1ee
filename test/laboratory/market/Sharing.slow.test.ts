/** Two honest provers beside a player, with updates of 64 blocks. */
import { beforeAll, describe, expect, it } from "vitest"
import { builtInSystems } from "../../../src/laboratory/market/Study.ts"
import { withRules } from "../../../src/laboratory/market/Variants.ts"
import { dollars, hour, outcomeOf, settingOf } from "./markets.ts"

const beside = async (player, { duration = "12 hours", honest = {}, relay = false, ...rules } = {}) => {
  const setting = settingOf(
    0.1,
    { duration, l1: { relay }, provers: [{ count: 2, ...honest }, player] },
    {},
    builtInSystems.ultrahonk
  )
  const outcome = await outcomeOf({ ...setting, terms: withRules(setting.terms, rules) })
  const [others, own] = outcome.provers.map(({ profitPerDay }) => dollars(profitPerDay))
  return { ...outcome, others, own }
}

describe("the open race", () => {
  const racer = { player: "lone-racer" }

  it("standing back ends nearly all of the loss beside a lone racer", async () => {
    const settling = { redundancy: false }
    const back = await beside(racer, { honest: { settling } })
    const on = await beside(racer, { honest: { settling, standsBack: false } })
    expect(on.others).toBeLessThan(-90)
    expect(back.others).toBeGreaterThan(on.others / 10)
  })

  it.each([false, true])(
    "all provers are paid again within 30 minutes of its stop (assigned: %s)",
    async (assignedBlocks) => {
      const { longestWait, provesAgainAfter } = await beside(
        { ...racer, stopsAt: "3 hours" },
        { assignedBlocks, duration: "4 hours" }
      )
      expect(provesAgainAfter).toBeGreaterThan(0)
      expect(provesAgainAfter).toBeLessThan(hour / 2)
      expect(longestWait).toBeLessThan(hour / 2)
    }
  )

  it("no prover stands back for bad luck beside one without gossip", async () => {
    const player = { player: "no-gossip" }
    const back = await beside(player)
    const on = await beside(player, { honest: { standsBack: false } })
    expect(back.provers).toEqual(on.provers)
  })

  it("a player earns nothing before it starts", async () => {
    const { own, provesAgainAfter } = await beside({ ...racer, startsAt: "1 hour" }, { duration: "50 minutes" })
    expect([own, provesAgainAfter]).toEqual([0, null])
  })

  it("renaming pays", async () => {
    const { others, own } = await beside({ player: "renames" })
    expect(own).toBeGreaterThan(1.5 * others)
  })
})

describe("RW-13: assigned blocks", () => {
  const assigned = { assignedBlocks: true }
  let honest
  beforeAll(async () => {
    honest = await beside({ player: "honest" }, assigned)
  }, 600_000)

  it.each(["no-head-start", "gives-none", "no-gossip", "lone-racer", "turns-only", "renames", "withholds"])(
    "%s gains less than 10 percent",
    async (player) => expect((await beside({ player }, assigned)).own).toBeLessThan(1.1 * honest.own)
  )

  it("a second bond buys a second share", async () => {
    const { own, provers } = await beside({ player: "registers-twice" }, assigned)
    expect(provers[1].count).toBe(1)
    expect(own / honest.own).toBeGreaterThan(1.3)
  })

  it("a dead registration makes blocks late once", async () => {
    const { longestWait, medianWait } = await beside({ stopsAt: "1 hour" }, assigned)
    expect(longestWait).toBeGreaterThan(hour / 2)
    expect(longestWait).toBeLessThan(0.6 * hour)
    expect(medianWait).toBeLessThan(honest.medianWait + 120)
  })
})

describe("ST-12: led runs", () => {
  /** The first run is an open race. Then each of three provers leads nine. */
  const led = { ledRuns: true, duration: "6 hours" }

  it.each(["lone-racer", "withholds", "changes-accounts", "snipes"])(
    "%s gains under 10 percent, and harms little",
    async (player) => {
      const honest = await beside({}, led)
      const { others, own } = await beside({ player }, led)
      expect(own).toBeLessThan(1.1 * honest.own)
      expect(others).toBeGreaterThan(0.95 * honest.others)
    }
  )

  it("an absent leader delays users by the lead", async () => {
    const { longestWait } = await beside({ stopsAt: "1 minute" }, led)
    expect(longestWait / 60).toBeGreaterThan(24)
    expect(longestWait / 60).toBeLessThan(27)
  })
})

it("ST-5: with a relay, a lost race costs only its cancellation", async () => {
  const gasWith = async (relay) => {
    const given = { duration: "3 hours", honest: { settling: { redundancy: false } }, relay }
    const { lostRaces, provers } = await beside({ player: "no-head-start" }, given)
    return Number(2n * provers[0].gas) / lostRaces / 1.1e8
  }
  expect(await gasWith(false)).toBeGreaterThan(500_000)
  expect(await gasWith(true)).toBeCloseTo(21_000)
})
