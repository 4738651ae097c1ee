/** The rule for new payees on its own. `Payees.test.ts` has it inside a planner. */
import { describe, expect, it } from "vitest"
import { Payees } from "../../../src/domain/planning/pay/Payees.ts"

/** A new payee takes 97,200 gas under Amsterdam, and the base fee is 3 wei. */
const storageCost = 291_600n

/** Returns a proof of the blocks after `from`. Each letter names one block's prover, or one merger. */
const proofBy = (from, provers, mergers = "") => ({
  statement: {
    from: { number: from },
    to: { number: from + provers.length },
    leaves: Array.from(provers, (prover) => ({ prover }))
  },
  mergers: Array.from(mergers)
})

/** Returns the payees of node M, beside the registered prover R. `unproven` has the blocks that need a proof. */
const payeesWith = (hasFund, unproven = {}) => {
  const payees = new Payees({
    me: "M",
    hasFund,
    mergersOf: ({ mergers }) => mergers,
    unprovenBlock: (at) => unproven[at]
  })
  payees.register(["R"])
  payees.baseFee = 3n
  return payees
}

const offer = (payees, proof) => {
  payees.noteOffer(proof)
  return payees.haveRoomFor(proof)
}

const paying = (pay) => ({ pay, delaysSettlement: false })
const late = { pay: 0n, delaysSettlement: true }

describe("OC-2: with a settlement fund, a proof with a new payee", () => {
  const enough = paying(storageCost)

  it.each([
    ["is used if it earns exactly the storage's cost", { 11: enough }, [proofBy(10, "a")], true],
    ["is refused if it earns a wei less", { 11: paying(storageCost - 1n) }, [proofBy(10, "a")], false],
    ["is used if two of its blocks earn that together", { 11: paying(1n), 13: paying(storageCost - 1n) }, [
      proofBy(10, "aRa")
    ], true],
    ["is used if an earlier proof earns the rest", { 11: paying(storageCost - 1n), 15: paying(1n) }, [
      proofBy(10, "a"),
      proofBy(14, "a")
    ], true],
    ["is refused if the same block is offered twice", { 11: paying(storageCost - 1n) }, [
      proofBy(10, "a"),
      proofBy(10, "a")
    ], false],
    ["is refused if only other provers' blocks earn enough", { 11: enough, 12: paying(1n), 13: enough }, [
      proofBy(10, "RaR")
    ], false],
    ["is refused if a second new payee earns too little", { 11: enough, 12: paying(1n) }, [proofBy(10, "ab")], false],
    ["is refused if its block has a proof", {}, [proofBy(10, "a")], false],
    ["is used if a later block needs it", { 12: enough }, [proofBy(10, "aa")], true],
    ["is used at any pay if its block delays settlement", { 11: late }, [proofBy(10, "a")], true],
    ["is refused if the payee has only merged in it", { 11: enough }, [proofBy(10, "a"), proofBy(11, "RR", "a")], false]
  ])("%s", (_, unproven, proofs, isUsed) => {
    const payees = payeesWith(true, unproven)
    expect(proofs.map((proof) => offer(payees, proof)).at(-1)).toBe(isUsed)
  })

  it("waits for the base fee, unless its block delays settlement", () => {
    const payees = payeesWith(true, { 11: paying(10n ** 18n), 12: late })
    payees.baseFee = undefined
    expect([offer(payees, proofBy(10, "a")), offer(payees, proofBy(11, "b"))]).toEqual([false, true])
  })

  it.each([[10, true], [11, false]])("counts block 11 when the tip is %i: %s", (tip, isUsed) => {
    const payees = payeesWith(true, { 11: paying(1n), 12: paying(storageCost - 1n) })
    payees.noteOffer(proofBy(10, "aa"))
    payees.forget(tip)
    expect(payees.haveRoomFor(proofBy(11, "a"))).toBe(isUsed)
  })
})

describe("OC-2: the base fee is needed", () => {
  it.each([
    ["for a new payee's block among known ones", true, proofBy(10, "RaM"), true],
    ["not for known provers", true, proofBy(10, "RM"), false],
    ["not for a new payee that has only merged", true, proofBy(10, "RR", "a"), false],
    ["not without a settlement fund", false, proofBy(10, "a"), false]
  ])("%s", (_, hasFund, proof, isNeeded) => {
    const payees = payeesWith(hasFund)
    const beforeOffer = [payees.needsBaseFee(proof), payees.needsBaseFee()]
    payees.noteOffer(proof)
    expect([...beforeOffer, payees.needsBaseFee()]).toEqual([isNeeded, false, isNeeded])
  })

  it.each([
    ["while a block of a refused proof is unsettled", (payees) => payees.forget(11), true],
    ["no longer when its last block is settled", (payees) => payees.forget(12), false],
    ["no longer when its payee is admitted", (payees) => payees.admit(proofBy(10, "a")), false]
  ])("%s", (_, change, isNeeded) => {
    const payees = payeesWith(true)
    payees.noteOffer(proofBy(10, "aa"))
    change(payees)
    expect(payees.needsBaseFee()).toBe(isNeeded)
  })
})

describe("OC-2: after four new payees", () => {
  const withFour = () => {
    const payees = payeesWith(false)
    for (const proof of [proofBy(19, "a"), proofBy(10, "aRM"), proofBy(20, "bcd")]) payees.admit(proof)
    return payees
  }

  it.each([
    ["a fifth is refused", () => {}, "e", false],
    ["the four and the known provers are used", () => {}, "abcdRM", true],
    ["a fifth is refused until the last block of one of them is settled", (payees) => payees.forget(19), "e", false],
    ["a fifth is used from then on", (payees) => payees.forget(20), "e", true],
    ["but no sixth", (payees) => payees.forget(20), "ef", false],
    ["a fifth is used when one of them registers", (payees) => payees.register(["b"]), "e", true],
    ["a fifth is used when L1 has paid one of them", (payees) => payees.hearPaid("b"), "e", true],
    ["a prover that has left counts as a fifth", (payees) => payees.register([]), "R", false]
  ])("%s", (_, change, provers, isUsed) => {
    const payees = withFour()
    change(payees)
    expect(offer(payees, proofBy(30, provers))).toBe(isUsed)
  })

  it("known provers are used even if the node's own proofs have exceeded the limit", () => {
    const payees = withFour()
    payees.admit(proofBy(30, "e"))
    expect(offer(payees, proofBy(31, "Re"))).toBe(true)
  })
})

it("OC-2: a node remembers the last 4,096 payees that L1 has paid", () => {
  const payees = payeesWith(false)
  for (let payee = 0; payee <= 4_096; payee++) payees.hearPaid(payee)
  expect([0, 1, 4_096].map((payee) => payees.isKnown(payee))).toEqual([false, true, true])
})
