import { assert, describe, expect, it } from "@effect/vitest"
import { drawBacklog, playBacklog } from "../../../bench/Backlogs.ts"
import {
  allKnowing,
  blockStream,
  earliestProven,
  harshKillers,
  lagsOf,
  measuredKillers,
  quantile,
  type StreamOptions
} from "../../../bench/BlockStream.ts"
import { drawFleet, playFleet } from "../../../bench/Fleets.ts"
import { marketFor, playLedFleet } from "../../../bench/LedFleets.ts"
import { sampleChain } from "../../../bench/market/configured.ts"
import { backlog, necessaryRanges, race, type RaceOptions } from "../../../bench/RaceModel.ts"

const run = (options: Partial<RaceOptions>) =>
  race({
    seed: "test",
    strategy: "rendezvous",
    capacities: Array.from({ length: 10 }, () => 1),
    blocks: backlog(100),
    mergeUpTo: 0,
    ...options
  })

describe("OC-3: the race of provers that do not talk first", () => {
  it("needs every block, and every merge of aligned pairs", () => {
    assert.strictEqual(necessaryRanges(100, 0).length, 100)
    assert.strictEqual(necessaryRanges(100, 16).length, 100 + 50 + 25 + 12 + 6)
  })

  it("by rendezvous wastes nothing where all know each other, and takes no longer than it must", () => {
    for (const seed of ["a", "b", "c"]) {
      const { ratio, shares, waste } = run({ seed })
      assert.deepStrictEqual([ratio, waste], [1, 0])
      assert.deepStrictEqual(shares, Array.from({ length: 10 }, () => 10))
    }
    assert.deepStrictEqual([run({ capacities: [1] }).ratio, run({ capacities: [1], mergeUpTo: 16 }).waste], [1, 0])
  })

  it("takes slow blocks in their order, so that none waits behind a long proof", () => {
    const blocks = backlog(30).map((block, i) => ({ ...block, work: i === 7 ? 300_000 : 50_000 + 1_777 * (i % 11) }))
    const { provenAt, waste } = run({ capacities: [1, 1, 1], blocks })
    const begunAt = provenAt.map((at, i) => 1_000 * at - blocks[i].work)
    // A holder that is expected to finish about now keeps its block.
    for (let i = 1; i < blocks.length; i++) assert.isAtLeast(begunAt[i], begunAt[i - 1] - 10_000, `block ${i + 1}`)
    assert.isBelow(waste, 0.01)
  })

  it("the naive race wastes what all but one do", () => {
    const { ratio, waste } = run({ strategy: "greedy", blocks: backlog(20) })
    assert.deepStrictEqual([ratio, waste], [10, 0.9])
  })

  it("merges fit together", () => {
    const { ratio, waste } = run({ mergeUpTo: 16, blocks: backlog(160) })
    assert.isAtMost(waste, 0.02)
    assert.isAtMost(ratio, 1.15)
  })

  it("lost messages, unequal provers, deaths and liars cost time and a little work, and never the end", () => {
    const faults: ReadonlyArray<Partial<RaceOptions>> = [
      { loss: 50 },
      { capacities: [1, 2, 3, 4, 1, 2, 3, 4], blocks: backlog(200) },
      { deaths: { count: 3, at: 35_000 } },
      { liars: 2 },
      { loss: 50, deaths: { count: 1, at: 15_000 }, liars: 1, mergeUpTo: 8 }
    ]
    for (const fault of faults) {
      const { ratio, waste } = run(fault)
      assert.isAtMost(waste, 0.1)
      assert.isAtMost(ratio, 2.5)
    }
  })

  it("is the same for the same seed", () => {
    const options = { seed: "same", loss: 100, liars: 1, blocks: backlog(60) }
    assert.deepStrictEqual(run(options), run(options))
  })
})

describe("OC-3: blocks of unequal cost that arrive one by one", () => {
  const equal = (provers: number) => Array.from({ length: provers }, () => 1)

  /** One block in 20 is a prover killer, and honest provers are busy for three quarters of the time. */
  const streamFor = (provers: number, options: Partial<StreamOptions> = {}) =>
    blockStream({ seed: "test", blocks: 200, killers: measuredKillers, pace: { load: 0.75, provers }, ...options })

  /**
   * How many times the reference's lag the planner has at worst: median and 99th percentile, until blocks can be
   * settled and until each is proven.
   */
  const compare = (provers: number, blocks: ReturnType<typeof blockStream>, options: Partial<RaceOptions> = {}) => {
    const result = run({ capacities: equal(provers), blocks, ...options })
    const planner = lagsOf(blocks, result.provenAt)
    const least = lagsOf(blocks, earliestProven(blocks, equal(provers)))
    const schedules = allKnowing(blocks, equal(provers)).map((provenAt) => lagsOf(blocks, provenAt))
    const ratios = [0.5, 0.99].flatMap((part) => [
      quantile(planner.settleable, part) / quantile(least.settleable, part),
      quantile(planner.proven, part) / Math.min(...schedules.map(({ proven }) => quantile(proven, part)))
    ])
    return { ...result, worst: Math.max(...ratios) }
  }

  it("the stream has the load and the killers that were asked for", () => {
    const blocks = streamFor(10, { blocks: 5_000 })
    const work = blocks.reduce((sum, block) => sum + block.work, 0)
    assert.closeTo(work / (10 * blocks.at(-1)!.arrivesAt), 0.75, 0.05)
    assert.strictEqual(blocks.filter(({ isKiller }) => isKiller).length, 5_000 / 20)
    const [usual, killers] = [false, true].map((kind) =>
      quantile(blocks.filter(({ isKiller }) => isKiller === kind).map(({ work }) => work), 0.5)
    )
    assert.closeTo(killers! / usual!, Math.sqrt(measuredKillers.least * measuredKillers.most), 1)
  })

  it("no schedule beats the bound, and a good one comes near to it", () => {
    for (const speeds of [[1], [1, 1, 1], [1, 0.5, 0.25], equal(10)]) {
      const blocks = streamFor(speeds.length)
      const bound = earliestProven(blocks, speeds)
      const schedules = allKnowing(blocks, speeds)
      for (const schedule of schedules) {
        let allProvenAt = 0
        schedule.forEach((provenAt, i) =>
          assert.isAtLeast(allProvenAt = Math.max(allProvenAt, provenAt), bound[i]! - 1e-6)
        )
      }
      if (speeds.length === 10) {
        assert.isAtMost(
          quantile(lagsOf(blocks, schedules[0]!).settleable, 0.5),
          1.05 * quantile(lagsOf(blocks, bound).settleable, 0.5)
        )
      }
    }
  })

  it("provers that share keep up almost as well as if one scheduler knew everything, and with one liar for every three of them", () => {
    for (const provers of [3, 10]) {
      const blocks = streamFor(provers)
      assert.isAtMost(compare(provers, blocks).worst, 1.25)
      assert.isAtMost(compare(provers, blocks, { liars: Math.floor(provers / 3) }).worst, 1.5)
    }
  })

  it("a prover killer is left to its prover, and to few others that have time", () => {
    const { crowd, waste } = run({ blocks: streamFor(10) })
    assert.isAtMost(crowd, 4)
    assert.isAtMost(waste, 0.15)
    assert.isAtMost(run({ blocks: streamFor(10, { killers: harshKillers }) }).crowd, 5)
  })

  it("killers of up to 100 times do not make the usual blocks wait", () => {
    const blocks = blockStream({ seed: "1/0", blocks: 500, killers: harshKillers, pace: { load: 0.75, provers: 10 } })
    assert.isAtMost(quantile(lagsOf(blocks, run({ seed: "1/0", blocks }).provenAt).proven, 0.5), 22)
  })

  it("three provers that race fall behind like one, and keep up when they share", () => {
    const blocks = streamFor(3, { killers: undefined, pace: 12_000 })
    const lag = (options: Partial<RaceOptions>) =>
      quantile(lagsOf(blocks, run({ blocks, ...options }).provenAt).settleable, 0.99)
    const alone = lag({ capacities: [1] })
    assert.isAtLeast(alone, 600)
    assert.strictEqual(lag({ capacities: equal(3), strategy: "greedy" }), alone)
    assert.isAtMost(lag({ capacities: equal(3) }), 35)
  })

  it("provers that hang or lie delay a block by no more than a few minutes", () => {
    const blocks = streamFor(10, { killers: undefined })
    const faults: ReadonlyArray<Partial<RaceOptions>> = [
      { deaths: { count: 1, at: 60_000, hangs: true } },
      { liars: 3, lie: "trusted" },
      { liars: 3, lie: "oldest" },
      { liars: 3, lie: "accomplices" },
      { liars: 3, lie: "changing" },
      { liars: 3, lie: "stalling" },
      { liars: 3, lie: "boasting" },
      { liars: 3, lie: "withdrawing" }
    ]
    for (const fault of faults)
      assert.isAtMost(
        Math.max(...lagsOf(blocks, run({ capacities: equal(10), blocks, ...fault }).provenAt).settleable),
        180
      )
  })
})

describe("OC-3: provers of unequal speed", () => {
  const every = (pace, blocks = 240) => blockStream({ seed: "unequal", blocks, pace })

  const expectNearQueue = (fleet, stated?) => {
    const { fallsBehind, median, p99, waste } = playFleet(fleet, stated)
    assert.isFalse(fallsBehind)
    assert.isAtMost(median, 1.25)
    assert.isAtMost(p99, 1.5)
    assert.isAtMost(waste, 0.1)
  }

  it("a rig and a farm of slow workers keep up together, and both prove", () => {
    const blocks = every(12_000)
    expectNearQueue({ seed: "farm", blocks, provers: [{ speed: 1, capacity: 1 }, { speed: 1 / 8, capacity: 8 }] })
    assert.isAtLeast(Math.min(...run({ blocks, speeds: [1, 1 / 8], capacities: [1, 8] }).shares), blocks.length / 5)
  })

  it("three CPUs do not hold up three rigs, whatever the manifest states", () => {
    const provers = [1, 1, 1, 1 / 500, 1 / 500, 1 / 500].map((speed) => ({ speed, capacity: 1 }))
    for (const stated of [undefined, 1_500_000])
      expectNearQueue({ seed: "cpus", blocks: every(12_000), provers }, stated)
  })

  it.each(["22", "25"])(
    "the random fleet %s is as fast as a central queue",
    (seed) => expectNearQueue(drawFleet(seed, 450))
  )

  it.each(["1/2", "1/6"])("the random fleet %s catches up after an outage like a central queue", (seed) => {
    const { first, mean } = playBacklog(drawBacklog(seed, 3))
    assert.isAtMost(first, 1.5)
    assert.isAtMost(mean, 1.15)
  })

  it("near equals share at light load", () => {
    const blocks = every(40_000, 150)
    assert.isAtLeast(
      Math.min(...run({ blocks, speeds: [1, 0.85, 0.7], capacities: [1, 1, 1] }).shares),
      blocks.length / 5
    )
  })

  /** Two rigs keep up with ease. A third prover has another speed from the 60th block on. */
  const changing = (from, to, length) => {
    const blocks = every(20_000, length)
    const result = run({
      blocks,
      speeds: [1, 1, from],
      capacities: [1, 1, 1],
      changes: [{ at: blocks[60].arrivesAt, prover: 2, speed: to }]
    })
    return { share: result.shares[2], lags: lagsOf(blocks, result.provenAt).settleable }
  }

  it("a fast newcomer gets its share within the time of 20 of its proofs", () => {
    assert.isAtLeast(changing(0, 1, 76).share, 4)
  })

  it("a prover that has become fast is measured again", () => {
    assert.isAtMost(changing(1 / 50, 1 / 50, 300).share, 0)
    assert.isAtLeast(changing(1 / 50, 1, 300).share, 40)
  })

  it("a prover that has become slow soon holds up no more blocks", () => {
    assert.isAtMost(Math.max(...changing(1, 1 / 50, 150).lags.slice(90)), 35)
  })

  const three = { capacities: [1, 1, 1] }
  const lagsWith = (blocks, options) => lagsOf(blocks, run({ ...three, blocks, ...options }).provenAt).settleable

  it("a prover that becomes 50 times as slow does not hold the tip while all others are busy", () => {
    assert.isAtMost(
      Math.max(...lagsWith(every(8_500, 200), { changes: [{ at: 400_000, prover: 2, speed: 1 / 50 }] })),
      300
    )
  })

  it("a false speed, shown by one proof, delays no later block", () => {
    assert.isAtMost(quantile(lagsWith(every(20_000, 100), { liars: 1, lie: "ghost" }), 0.5), 20)
    assert.isAtMost(Math.max(...lagsWith(every(20_000, 130), { liars: 1, lie: "patient" })), 60)
  })

  it("empty claims on merges do not make merges seem slow", () => {
    const blocks = every(20_000, 160)
    const { wholeAt } = run({ ...three, blocks, mergeUpTo: 16, liars: 1, lie: "merging" })
    assert.isAtMost(wholeAt.at(-1) - blocks.at(-1).arrivesAt / 1_000, 200)
  })

  it("equals share although their proofs travel for longer than they take", () => {
    assert.isAtLeast(Math.min(...run({ ...three, blocks: every(20_000, 150), transit: 20_000 }).shares), 30)
  })

  it("a slow prover delays no merge", () => {
    const race = (speeds) =>
      run({ blocks: backlog(128), mergeUpTo: 16, speeds, capacities: speeds.map(() => 1) }).makespan
    assert.isAtMost(race([1, 1, 1, 1 / 100, 1 / 100]), 1.1 * race([1, 1, 1]))
  })
})

it("OC-7: with led runs, slow provers delay settlement only if they may book", () => {
  const fleet = [{ capacity: 2, speed: 1 }, { capacity: 1, speed: 0.125 }, { capacity: 1, speed: 0.125 }]
  const market = marketFor(fleet, 2, 1, { ...sampleChain, traffic: { blockTime: 2_000, gas: [1e6] } })
  const bounded = playLedFleet(fleet, market)
  const unbounded = playLedFleet(fleet, { ...market, rollup: { ...market.rollup, leaderProofTime: undefined } })
  expect([bounded.bookings, bounded.missedRuns]).toEqual([1, 0])
  // All three book. One slow leader overruns the short lead, and books again.
  expect([unbounded.bookings, unbounded.missedRuns]).toEqual([4, 1])
  expect(bounded.median).toBeLessThan(1.1)
  expect(unbounded.median).toBeGreaterThan(1.35)
})
