/** Booked runs in the pure engine (ST-12). A run takes 12.8 minutes, and a lead 24. */
import { Duration, Effect } from "effect"
import { describe, expect, it } from "vitest"
import { builtInSystems } from "../../../src/domain/BuiltInSystems.ts"
import { provers, withRelay } from "../../../src/laboratory/market/Experiments.ts"
import { dead, type Seat, seatIn, slow, type Surroundings } from "../../../bench/market/Surroundings.ts"
import { settingOf } from "./markets.ts"

const market = { highestBaseFee: "150 gwei", ledRuns: true }
const setting = withRelay(settingOf(10, {}, { market }, builtInSystems.ultrahonk))

const seatWith = (change: Partial<Surroundings>): Promise<Seat> => {
  return Effect.runPromise(seatIn(setting, { hours: 4, baseFee: 10, ...change }))
}

describe("bookings", () => {
  it("an honest prover books once, and then settles its runs alone", async () => {
    const { honest } = await seatWith({ hours: 2 })
    expect([honest.updates, honest.bookings, honest.missedRuns]).toEqual([9, 3, 0])
    expect(honest.helpedBlocks, "only the first run is an open race").toBeLessThan(64)
  })

  it("a dead prover pays for one booking, and misses one run", async () => {
    const { honest } = await seatWith({ others: [dead(setting, 3)] })
    expect([honest.bookings, honest.missedRuns]).toEqual([6, 3])
    expect(honest.provers[2].gas).toBe(100_000n * 11n * 10n ** 9n)
    expect(honest.longestWait / 60).toBeGreaterThan(24)
    expect(honest.longestWait / 60).toBeLessThan(30)
  })

  it.each(["replaces", "baits"])("%s copes with blocks that come more slowly than L1's", async (player) => {
    const rare = withRelay(settingOf(10, {}, { market, blockTime: "40 seconds" }, builtInSystems.ultrahonk))
    const { honest } = await Effect.runPromise(
      seatIn(rare, { hours: 3, baseFee: 10, others: [provers(rare, 1, { player })] })
    )
    expect(honest.updates).toBeGreaterThan(2)
  })

  it("a node rests after two misses, and a player that only books does not", async () => {
    // Its updates are too small to end a run in time.
    const settling = {
      ...provers(setting, 1).settling,
      maxBlocks: 1,
      maxFeePerGas: 10n ** 11n,
      patience: Duration.hours(1)
    }
    const unable = await seatWith({ hours: 5, others: [provers(setting, 1, { settling })] })
    const booker = await seatWith({ hours: 5, others: [provers(setting, 1, { player: "only-books" })] })
    expect(unable.honest.missedRuns).toBe(3)
    expect(booker.honest.missedRuns).toBe(5)
    expect(booker.honest.provers[2]).toMatchObject({ earned: 0n, proving: 0n })
  })

  it("a visitor earns while it is registered, and its deputy settles its last run without a wait", async () => {
    const stay = { startsAt: Duration.hours(1), stopsAt: Duration.hours(3) }
    const { honest } = await seatWith({ others: [provers(setting, 1, { player: "visits", ...stay })] })
    expect([honest.bookings, honest.missedRuns]).toEqual([4, 1])
    expect(honest.provers[2].profitPerDay).toBeGreaterThan(0n)
    expect(honest.longestWait / 60).toBeLessThan(16)
  })
})

describe("players", () => {
  it.each(["withholds", "grabs", "settles-late"] as const)(
    "%s gains under 10 percent beside dead and slow provers",
    async (player) => {
      const { play } = await seatWith({ hours: 12, others: [dead(setting, 1), slow(setting)] })
      const { gain, kept } = await Effect.runPromise(play(player))
      expect(gain).toBeLessThan(10)
      expect(kept).toBeGreaterThan(90)
    }
  )

  it("one that outbids takes the run whose lead has ended in a spike, and its leader books again", async () => {
    const { play } = await seatWith({ shocks: [{ at: "73 minutes", for: "2 hours", baseFee: 25 }] })
    const { outcome } = await Effect.runPromise(play("grabs"))
    expect([outcome.missedRuns, outcome.bookings]).toEqual([1, 4])
  })

  it("one that only settles keeps its runs, and leaves their fees to its helpers", async () => {
    const { gain, kept, outcome } = await Effect.runPromise((await seatWith({})).play("only-settles"))
    expect(outcome.missedRuns).toBe(0)
    expect(gain).toBeLessThan(-50)
    expect(kept).toBeGreaterThan(120)
  })

  it("one that settles late delays users, but misses no run", async () => {
    const { honest, play } = await seatWith({})
    const { outcome } = await Effect.runPromise(play("settles-late"))
    expect(outcome.missedRuns).toBe(0)
    expect(outcome.meanWait).toBeGreaterThan(honest.meanWait + 120)
  })
})
