/** A lone planner that buys its proofs. A block pays 600, and costs 100 unless a test says otherwise. */
import { describe, expect, it } from "vitest"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { reserveAssemblyCost, whyNotBuy } from "../../../src/domain/planning/pay/Buying.ts"
import { defaultHintRules } from "../../../src/domain/planning/peers/Hint.ts"
import { LedgerPlanner } from "../../../src/domain/planning/LedgerPlanner.ts"
import { Leaf, Proof, Statement } from "../../../src/domain/Proof.ts"
import { prover, range, ref, termsAt } from "../builders.ts"

const me = prover(1)
const patience = 120_000
const usual = { block: 100n, merge: 20n, submission: 30n }
const update = 4n * usual.block + 3n * usual.merge + usual.submission

const ownProof = ({ from, to }) => {
  const { bytes, statement, system } = range(from, to)
  const leaves = statement.leaves.map((leaf) => new Leaf({ ...leaf, prover: me }))
  return new Proof({ bytes, system, statement: new Statement({ from: statement.from, leaves }) })
}

/** `age` is that of the prices which it knows at first. The proof of the block `stuck` never comes. */
const buyer = (
  { age = 0, blocks = 60, budget = 10n ** 9n, dear = {}, left = 10n ** 6n, stuck = 0, ...settings } = {}
) => {
  const planner = new LedgerPlanner({
    me,
    strategy: "rendezvous",
    peers: [],
    mergersOf: () => [],
    rules: defaultHintRules,
    pay: { shares: defaultParameters.shares, bonus: { ...defaultParameters, bonusCap: 0n }, mergeWork: true },
    maxLeaves: 16,
    mergeUpTo: 4,
    maxAppended: 0,
    updates: { blocksPerUpdate: 4, patience },
    buys: true,
    ...settings
  }, 0)
  const priceOf = (kind, block) => ({
    kind,
    block,
    gas: kind === "block" ? 1n : 0n,
    cost: kind === "block" && dear[block] || usual[kind],
    age: 0
  })
  const prices = {
    atLoss: false,
    left: budget,
    asked: Object.keys(usual).map((kind) => ({ ...priceOf(kind, 0), age }))
  }
  planner.startOver(ref(0), [])
  planner.resize({ capacity: 8 })
  for (let number = 1; number <= blocks; number++)
    planner.grow({ ref: ref(number), proverFees: 1_000n, proverGasUsed: 1n }, 0)
  planner.register(Array.from({ length: blocks / 4 }, (_, i) => ({ number: 4 * i + 4, registeredAt: 0n })))
  const bought = []

  const buy = (atom, now) => {
    const allowance = planner.allowanceFor(atom, now, prices)
    const price = priceOf(atom.kind, atom.to)
    prices.asked.unshift(price)
    if (whyNotBuy(reserveAssemblyCost(prices), price.cost, allowance.worth) === undefined) {
      prices.left -= price.cost
      if (atom.kind === "block") bought.push(atom.to)
      planner.pledge(allowance)
      planner.add(ownProof(atom), now, true)
    }
    planner.ended(atom)
  }
  /** Buys until the planner starts nothing more. */
  const play = (now = 0, afterRound = () => {}) => {
    for (
      let plan;
      (plan = planner.decide(now, { ...termsAt(0n), prices, lossAllowance: { left, daily: left } })).start.length > 0;
      afterRound()
    ) {
      for (const { atom } of plan.start) if (atom.to !== stuck) buy(atom, now)
    }
    return planner.look(now).view
  }
  return { bought, planner, play, prices }
}

describe("OC-8: a buyer's budget", () => {
  it.each([0, 3_600_000])("goes to whole updates, with prices that are %i ms old", (age) => {
    const { bought, play, prices } = buyer({ age, budget: 6n * update })
    expect([play().completeTo, bought.length, prices.left]).toEqual([24, 24, 6n * usual.submission])
  })

  it("goes to a shorter update if it covers no whole one", () => {
    const { play, prices } = buyer({ budget: update - 1n })
    expect(play().heaviest.map(({ statement }) => statement.to.number)).toEqual([2, 3])
    expect(prices.left).toBeGreaterThanOrEqual(usual.merge + usual.submission)
  })

  it("goes to no short update that cannot reach its checkpoint", () => {
    expect(buyer({ budget: 2n * update - 1n, maxHeaders: 0 }).play().provenTo.number).toBe(4)
  })

  it("is not spent by all workers at once before any price is known", () => {
    const { play, prices } = buyer({ age: Infinity, budget: 5n * usual.block })
    expect(play().provenTo.number).toBeGreaterThan(0)
    expect(prices.left).toBeGreaterThanOrEqual(usual.submission)
  })
})

describe("OC-8: a buyer stops", () => {
  it.each([{ stuck: 5 }, { dear: { 5: 5_000n } }])("an update and two rounds behind a gap (%#)", (fault) => {
    const { bought, play } = buyer(fault)
    expect(play(patience).next.at(-1).reason).toEqual({ _tag: "BeyondStop", block: 5 })
    expect(Math.max(...bought)).toBeLessThanOrEqual(5 + 4 + 2 * 8)
  })

  it("at that limit in any order of jobs, and still buys the blocks that free its proofs", () => {
    const newestFirst = (jobs) => jobs.toSorted((one, other) => other.to - one.to)
    const stuck = buyer({ customStrategy: newestFirst, stuck: 1 })
    expect(stuck.play(patience).next.at(-1).reason).toEqual({ _tag: "BeyondStop", block: 1 })
    expect(stuck.bought.length).toBeLessThanOrEqual(4 + 3 * 8)
    expect(buyer({ customStrategy: newestFirst }).play().provenTo.number).toBeGreaterThanOrEqual(2 * 16)
  })

  it("while nothing settles, and goes on afterwards", () => {
    const { planner, play } = buyer()
    expect(play().provenTo.number).toBeLessThanOrEqual(2 * 16 + 2 * 8)
    planner.settle(ref(32))
    expect(play().completeTo).toBe(60)
  })
})

describe("OC-8: with consent, a block that holds up the tip", () => {
  const provenTo = (dear, now = patience, blocks = 12) =>
    buyer({ blocks, dear, unblockAtLoss: true }).play(now).provenTo.number

  it("is worth the pay behind it after the node's patience", () => {
    expect([patience - 1_000, patience].map((now) => provenTo({ 1: 5_000n }, now))).toEqual([0, 12])
  })

  it("is not worth what it still costs to settle that pay", () => {
    const most = 12n * 600n - 2n * usual.merge - 2n * usual.submission
    expect([most, most + 1n].map((cost) => provenTo({ 1: cost }))).toEqual([12, 0])
  })

  it("is worth the profit of blocks that the node has not bought yet", () => {
    expect(provenTo({ 1: 20_000n }, patience, 60)).toBeGreaterThan(0)
  })

  it("shares that pay with the next expensive block", () => {
    expect([3_000n, 5_000n].map((cost) => provenTo({ 1: cost, 2: cost }))).toEqual([12, 0])
  })

  it("cannot use pay that has covered an earlier loss", () => {
    const dear = { 1: 5_000n, 2: 700n }
    const { bought, play } = buyer({ blocks: 12, dear, unblockAtLoss: true })
    expect(play(patience, () => dear[2] = bought.includes(1) ? 5_000n : 700n).provenTo.number).toBe(1)
  })

  it("is not worth the pay behind a quarantined block", () => {
    const { planner, play } = buyer({ dear: { 1: 5_000n }, unblockAtLoss: true })
    planner.quarantine({ from: 2, to: 3 })
    expect(play(patience).provenTo.number).toBe(0)
  })

  it("is not bought again while it is quarantined", () => {
    const { planner, play } = buyer({ dear: { 1: 5_000n }, unblockAtLoss: true })
    planner.quarantine({ from: 0, to: 1 })
    planner.askAgain({ from: 0, to: 1 })
    expect(play(patience).provenTo.number).toBe(0)
  })

  it("stays within the allowance for losses", () => {
    const withLeft = (left) => buyer({ blocks: 12, dear: { 1: 5_000n }, left, unblockAtLoss: true }).play(patience)
    expect([4_399n, 4_400n].map((left) => withLeft(left).provenTo.number)).toEqual([0, 12])
  })

  it("stays within the budget", () => {
    expect(buyer({ budget: 5_000n, dear: { 1: 5_000n }, unblockAtLoss: true }).play(patience).provenTo.number).toBe(0)
  })
})

describe("OC-8: a program's function that takes every job, the newest first", () => {
  const customStrategy = (jobs) => jobs.toReversed()

  it("stays within the budget", () => {
    const { play, prices } = buyer({ customStrategy, budget: 6n * update })
    expect([play().completeTo, prices.left]).toEqual([24, 6n * usual.submission])
  })

  it("stops behind a gap only after the whole list of jobs, an update and two rounds", () => {
    const { bought, play } = buyer({ customStrategy, blocks: 400, stuck: 5 })
    play(patience)
    expect(bought.length).toBeLessThanOrEqual(5 + 72 + 4 + 2 * 8)
  })

  it("stays within the allowance for losses", () => {
    const withLeft = (left) =>
      buyer({ customStrategy, blocks: 12, dear: { 1: 5_000n }, left, unblockAtLoss: true }).play(patience)
    expect([4_399n, 4_400n].map((left) => withLeft(left).provenTo.number)).toEqual([0, 12])
  })
})
