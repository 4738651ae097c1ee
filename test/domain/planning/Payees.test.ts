import { describe, expect, it } from "vitest"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { sharingOf } from "../../../src/domain/planning/sharing/Sharing.ts"
import { Leaf, Proof, Statement } from "../../../src/domain/Proof.ts"
import { prover, range, ref, termsAt } from "../builders.ts"
import { plannerWith } from "./plannerWith.ts"

const strangers = [11, 12, 13, 14, 15, 16].map(prover)
const bonded = prover(2)
const mergers = new Map()

const proofBy = (from, provers, merged = []) => {
  const { bytes, statement, system } = range(from, from + provers.length)
  const leaves = statement.leaves.map((leaf, i) => new Leaf({ ...leaf, prover: provers[i] }))
  const proof = new Proof({ bytes, system, statement: new Statement({ from: statement.from, leaves }) })
  mergers.set(proof, merged)
  return proof
}

const singles = strangers.map((stranger, i) => proofBy(i, [stranger]))

const given = (proofs, stored = []) => {
  const planner = plannerWith({}, (proof) => mergers.get(proof))
  planner.startOver(ref(0), stored)
  for (let number = 1; number <= 6; number++) planner.grow({ ref: ref(number), proverFees: 1n, proverGasUsed: 1n }, 0)
  planner.assign({ among: 0, order: [bonded] }, 0)
  for (const proof of proofs) planner.add(proof, 0)
  return planner
}

const provenTo = (planner) => {
  planner.decide(0, termsAt(0n))
  return planner.look(0).view.provenTo.number
}

describe("OC-2: the proofs beyond the tip have at most four new payees", () => {
  it.each([
    ["in one merged proof", [proofBy(0, strangers)], 0],
    ["in single leaves", singles, 4],
    ["as mergers of a registered prover's leaves", [proofBy(0, Array(6).fill(bonded), strangers.slice(1))], 0],
    ["a merge alone brings none", [proofBy(0, [bonded, bonded], [strangers[0]])], 0],
    ["a prover in use may also merge", [singles[0], proofBy(1, [bonded, bonded], [strangers[0]])], 3],
    ["who may each have many leaves", [
      proofBy(0, [...strangers.slice(0, 4), bonded, strangers[0]], strangers.slice(0, 4))
    ], 6]
  ])("%s, also after a restart", (_, proofs, reach) => {
    expect([given(proofs), given([], proofs)].map(provenTo)).toEqual([reach, reach])
  })

  const paid = { from: 0, to: 0, provers: [strangers[4]] }

  it.each([
    ["its prover registers", (planner) => planner.assign({ among: 0, order: [strangers[4]] }, 0), 5],
    ["L1 pays its prover", (planner) => planner.hearPayments([paid], 0), 5],
    [
      "that pay leaves no reputation",
      (planner) => planner.hearPayments([{ ...paid, withoutReputation: paid.provers }], 0),
      4
    ],
    ["another new payee's block settles", (planner) => planner.settle(ref(1)), 5]
  ])("a refused proof is judged again when %s", (_, change, reach) => {
    const planner = given(singles)
    change(planner)
    expect(provenTo(planner)).toBe(reach)
  })
})

describe("OC-2: with a settlement fund, a new payee's proofs must be worth its storage", () => {
  const ownBlocks = [0, 1, 2].map((from) => proofBy(from, [strangers[0]]))

  /** At a base fee of 1 wei, a payee's storage costs more than the proof of one block earns, and less than two. */
  const funded = (proofs, baseFee = 1n) => {
    const sharing = { ...sharingOf(defaultParameters, true), fullUpdate: 8 }
    const planner = plannerWith(
      { sharing, bonus: { ...defaultParameters, bonusCap: 0n } },
      (proof) => mergers.get(proof)
    )
    for (const number of [1, 2, 3]) planner.grow({ ref: ref(number), proverFees: 100_000n, proverGasUsed: 1n }, 0)
    planner.assign({ among: 0, order: [bonded] }, 0)
    planner.setBaseFee(baseFee)
    for (const proof of proofs) planner.add(proof, 0)
    return planner
  }

  it.each([
    ["one block is too little", ownBlocks.slice(0, 1), 0],
    ["single blocks count together", ownBlocks.slice(0, 2), 2],
    ["blocks under other names do not", singles.slice(0, 3), 0],
    ["nor do blocks that have a proof", [proofBy(0, [bonded]), ...ownBlocks.slice(0, 2)], 1]
  ])("%s", (_, proofs, reach) => expect(provenTo(funded(proofs))).toBe(reach))

  it("a refused proof is judged again when gas gets cheaper", () => {
    const planner = funded(ownBlocks, 10n)
    expect([provenTo(planner), planner.needsBaseFee()]).toEqual([0, true])
    planner.setBaseFee(1n)
    expect([provenTo(planner), planner.needsBaseFee()]).toEqual([3, false])
  })

  it.each([
    ["this node cannot prove", (planner) => planner.quarantine({ from: 0, to: 1 })],
    ["is late", (planner) => planner.register([{ number: 3, registeredAt: -BigInt(defaultParameters.targetLag) }])]
  ])("one proof is enough for a block that %s", (_, change) => {
    const planner = funded(ownBlocks.slice(0, 1), 100n)
    change(planner)
    expect(provenTo(planner)).toBe(1)
  })

  it("one proof is too little for a block that is late only in a second", () => {
    const planner = funded(ownBlocks.slice(0, 1), 100n)
    planner.register([{ number: 3, registeredAt: 1n - BigInt(defaultParameters.targetLag) }])
    expect(provenTo(planner)).toBe(0)
  })

  it("one proof is enough for a block that pays less than this node asks", () => {
    const planner = funded(ownBlocks.slice(0, 1), 100n)
    planner.decide(0, termsAt(100_001n))
    expect(planner.look(0).view.provenTo.number).toBe(1)
  })
})
