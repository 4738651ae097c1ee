import { assert, describe, it } from "@effect/vitest"
import { BlockNumber, ProverGas, ProverPrice, Wei } from "../../../src/domain/Amount.ts"
import { blockAtom } from "../../../src/domain/planning/Atom.ts"
import type { LedgerPlannerSettings, PlannedBlock } from "../../../src/domain/planning/LedgerPlan.ts"
import { LedgerPlanner } from "../../../src/domain/planning/LedgerPlanner.ts"
import { defaultHintRules } from "../../../src/domain/planning/peers/Hint.ts"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { prover, range, ref } from "../builders.ts"

const me = prover(1)
const free = { reservationPrice: ProverPrice.make(0n), skew: 0 }

/** A block that pays 1,000 wei for 100 prover gas. */
const block = (number: number, fork = 0): PlannedBlock => ({
  ref: ref(number, fork),
  proverFees: Wei.make(1_000n),
  proverGasUsed: ProverGas.make(100n)
})

const planner = (blocks: number, settings: Partial<LedgerPlannerSettings> = {}): LedgerPlanner => {
  const made = new LedgerPlanner({
    me,
    strategy: "rendezvous",
    peers: [],
    mergersOf: () => [],
    rules: defaultHintRules,
    pay: { shares: defaultParameters.shares, bonus: defaultParameters, mergeWork: false },
    maxLeaves: 8,
    mergeUpTo: 0,
    maxAppended: 0,
    ...settings
  }, 0)
  made.startOver(ref(0), [])
  made.resize({ capacity: 2 })
  for (let number = 1; number <= blocks; number++) made.grow(block(number), 0)
  return made
}

const started = (plan: ReturnType<LedgerPlanner["decide"]>) =>
  plan.start.flatMap(({ work }) =>
    work.kind === "block" ? [{ number: Number(work.block.number), hash: work.block.hash }] : []
  )
const startedNumbers = (plan: ReturnType<LedgerPlanner["decide"]>) => started(plan).map(({ number }) => number)

describe("a planner over the ledger", () => {
  it("names the ledger's own blocks in what it starts", () => {
    assert.deepStrictEqual(
      started(planner(3).decide(0, free)),
      [1, 2].map((number) => ({ number, hash: ref(number).hash }))
    )
  })

  it("CP-4: stops the work on replaced blocks, takes up those in their place, and believes no proof of the others", () => {
    const made = planner(3)
    made.decide(0, free)
    assert.isTrue(made.add(range(0, 1), 0))
    made.grow(block(2, 1), 0)
    assert.isFalse(made.add(range(1, 2), 0), "it is over a block that is gone")
    const { start, stop } = made.decide(1, free)
    assert.deepStrictEqual(stop.map(({ atom: { to }, why }) => [to, why]), [[2, "superseded"], [1, "superseded"]])
    assert.deepStrictEqual(start.map(({ work }) => work.kind === "block" && work.block.hash), [ref(2, 1).hash])
    assert.strictEqual(Number(made.look(1).view.head.number), 2)
  })

  it("CP-4: keeps the proofs of replaced blocks for when the same blocks come again", () => {
    const made = planner(3)
    for (const proof of [range(0, 1), range(1, 2), range(2, 3)]) assert.isTrue(made.add(proof, 0))
    made.grow(block(2), 0)
    assert.strictEqual(Number(made.look(0).view.provenTo.number), 2)
    made.grow(block(3), 0)
    assert.strictEqual(Number(made.look(0).view.provenTo.number), 3)
    made.grow(block(2, 1), 0)
    made.grow(block(3, 1), 0)
    assert.strictEqual(Number(made.look(0).view.provenTo.number), 1)
  })

  it("takes proofs from the store once the ledger shows their blocks", () => {
    const made = planner(0)
    made.startOver(ref(2), [range(2, 3), range(3, 4)])
    assert.strictEqual(Number(made.head.number), 2, "L1 is ahead of the ledger")
    made.grow(block(3), 0)
    assert.strictEqual(Number(made.look(0).view.provenTo.number), 3)
    made.grow(block(4, 1), 0)
    assert.strictEqual(Number(made.look(0).view.provenTo.number), 3, "the other proof is of another block 4")
  })

  it("goes on behind a later tip, and begins again at an earlier one", () => {
    const made = planner(4)
    made.settle(ref(2))
    assert.deepStrictEqual(startedNumbers(made.decide(0, free)), [3, 4])
    made.startOver(ref(0), [])
    assert.deepStrictEqual(startedNumbers(made.decide(1, free)), [], "it has no blocks yet")
    made.grow(block(1), 0)
    assert.deepStrictEqual(startedNumbers(made.decide(2, free)), [1])
  })

  it("ND-4: leaves quarantined blocks alone until it may ask again, or the ledger replaces them", () => {
    const made = planner(2)
    made.quarantine(blockAtom(1))
    made.quarantine(blockAtom(2))
    assert.deepStrictEqual(startedNumbers(made.decide(0, free)), [])
    assert.deepStrictEqual(made.look(0).view.quarantined.map(Number), [1, 2])
    made.grow(block(2, 1), 0)
    assert.deepStrictEqual(startedNumbers(made.decide(1, free)), [2])
    made.askAgain(blockAtom(1))
    assert.deepStrictEqual(startedNumbers(made.decide(2, free)), [1])
    assert.deepStrictEqual(made.look(2).view.quarantined.map(Number), [1])
    assert.strictEqual(made.quarantine(blockAtom(1)), 2)
  })

  it("ND-4: proves only so far beyond a quarantined block", () => {
    const made = planner(4, { blocksPerUpdate: 1 })
    made.quarantine(blockAtom(1))
    assert.deepStrictEqual(startedNumbers(made.decide(0, free)), [2])
  })

  it("ND-4: offers a program's function neither a quarantined block nor those far beyond it", () => {
    const made = planner(4, { blocksPerUpdate: 1, customStrategy: (jobs) => jobs.toReversed() })
    made.quarantine(blockAtom(1))
    assert.deepStrictEqual(startedNumbers(made.decide(0, free)), [2])
  })

  it("OC-3: listens for the registered provers before it starts long proofs in a backlog", () => {
    const startsAt = (now, order, firstGuess = 600_000) => {
      const made = planner(4, { rules: { ...defaultHintRules, firstGuess } })
      made.register([{ number: 4, registeredAt: 0n }])
      made.assign({ order, among: 0 }, 0)
      return made.decide(now, free).start.length
    }
    const both = [me, prover(2)]
    assert.deepStrictEqual(
      [startsAt(14_999, both), startsAt(15_000, both), startsAt(0, [me]), startsAt(0, both, 15_000)],
      [0, 2, 2, 2]
    )
  })

  it("OC-3, RW-6: passes over what does not pay, until the age bonus makes up for it", () => {
    const bonus = { targetLag: 10, bonusRamp: 60, bonusCap: Wei.make(10_000n) }
    const made = planner(1, { pay: { shares: defaultParameters.shares, bonus, mergeWork: false } })
    // The leaf's share of 1,000 wei for 100 gas is below 20 wei per gas.
    const price = { ...free, reservationPrice: ProverPrice.make(20n) }
    assert.deepStrictEqual(startedNumbers(made.decide(0, price)), [])
    const { deadline, view } = made.look(0)
    assert.strictEqual(deadline, 1_000, "time alone may change it")
    assert.deepStrictEqual(view.passedOver.map(({ asked, number }) => [Number(number), asked]), [[1, Wei.make(2_000n)]])
    made.register([{ number: BlockNumber.make(1), registeredAt: 0n }])
    assert.deepStrictEqual(startedNumbers(made.decide(11_000, price)), [])
    assert.deepStrictEqual(startedNumbers(made.decide(60_000, price)), [1])
  })

  it("ND-5: says that no host proves, and why work stops while one does", () => {
    const made = planner(0)
    assert.deepStrictEqual(made.look(0).view.idle, { _tag: "NothingWaits" })
    assert.isTrue(made.resize({ capacity: 0 }))
    assert.isFalse(made.resize({ capacity: 0 }))
    assert.deepStrictEqual(made.look(0).view.idle, { _tag: "NoHost" })
  })
})
