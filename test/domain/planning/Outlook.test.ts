import { assert, describe, it } from "@effect/vitest"
import { BlockNumber, ProverGas, ProverPrice, Wei } from "../../../src/domain/Amount.ts"
import { outlookOf, paceOf } from "../../../src/domain/planning/pay/Outlook.ts"
import { passesOver } from "../../../src/domain/planning/pay/ReservationPrice.ts"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"

const pay = { shares: defaultParameters.shares, mergeWork: false, bonus: defaultParameters }
const header = (gas: bigint) => ({
  number: BlockNumber.make(7),
  proverGasUsed: ProverGas.make(gas),
  proverPrice: ProverPrice.make(1_000n)
})
const options = {
  blockGas: ProverGas.make(20_000n),
  blockTime: 12_000,
  proofTime: 3_000,
  costPerHour: 12_000_000_000n,
  pay
}

describe("OC-3: the outlook of an operator", () => {
  it("names the lowest price that pays for a proof", () => {
    const outlook = outlookOf({ ...options, headers: [header(5_000n), header(15_000n)] })
    assert.deepStrictEqual(
      [outlook.proofsPerHour, outlook.costPerProof, outlook.reservationPrice],
      [1_200, 10_000_000n, 1_000n]
    )
    // A proof earns 75 % of the pot, and the update another 10 %, for each of the 300 blocks of an hour.
    assert.deepStrictEqual([outlook.earnedPerProof, outlook.earnedPerHour], [7_500_000n, 2_550_000_000n])
    const block = (fees: bigint) => ({
      number: BlockNumber.make(8),
      proverGas: ProverGas.make(10_000n),
      proverFees: Wei.make(fees)
    })
    const policy = { ...pay, reservationPrice: ProverPrice.make(outlook.reservationPrice) }
    assert.isUndefined(passesOver(block(13_333_334n), undefined, policy), "it pays for the proof")
    assert.isDefined(passesOver(block(13_333_332n), undefined, policy))
  })

  const dear = { blocks: 10, gasCost: 50_000_000n, refund: 0n, cover: { gas: 0, baseFee: 0n } }

  it("pays the low tip exactly where a node offers it: if an update would lose money at the suggested one", () => {
    const dayWith = (gasCost) =>
      outlookOf({ ...options, headers: [header(10_000n)], update: { ...dear, gasCost, lowGasCost: 1_000n } }).day
    // The update's ten pots pay 85,000,000 wei to this node, and a day has 720 updates.
    assert.deepInclude(dayWith(85_000_000n), { offersLowTip: false, gas: 720n * 85_000_000n })
    assert.deepInclude(dayWith(85_000_001n), { offersLowTip: true, gas: 720n * 1_000n })
  })

  it.each([
    ["alone", {}, 4_706n],
    ["with paid merges", { pay: { ...pay, mergeWork: true } }, 4_706n],
    ["beside two others, with second proofs", { otherProvers: 2 }, 13_091n],
    ["with led runs", { otherProvers: 2, hasLedRuns: true }, 12_632n],
    ["if it proves only half of the blocks", { proofTime: 24_000 }, 9_412n],
    ["with gas that no fund refunds", { update: dear }, 5_295n],
    ["with a service", {
      proofTime: 0,
      costPerHour: 0n,
      costPerProof: 8_500_000n,
      otherWork: { merge: 0, submission: 1 }
    }, 2_000n],
    ["if the least pot pays", { pay: { ...pay, minPot: 50_000_000n } }, 0n]
  ])("breaks even where a day has no profit: %s", (_, changes, expected) => {
    const at = (proverPrice) => outlookOf({ ...options, ...changes, headers: [{ ...header(10_000n), proverPrice }] })
    assert.strictEqual(at(1_000n).breakEvenPrice, expected)
    assert.isTrue(at(expected).day.profit >= 0n && (expected === 0n || at(expected - 1n).day.profit < 0n))
  })

  it("RW-4: counts only the second proofs that fit into the window, and none if those do not pay their gas", () => {
    const earned = (window, gasCost) => {
      const market = { otherProvers: 2, hasLedRuns: true, update: { ...dear, gasCost }, turn: { workers: 1, window } }
      return outlookOf({ ...options, ...market, headers: [header(10_000n)] }).day.earnings.secondProofs
    }
    // Three of the update's ten blocks fit into 10 seconds.
    assert.deepStrictEqual(
      [earned(60_000, 5_000_000n), earned(10_000, 0n), earned(10_000, 5_000_000n)],
      [2_400_000_000n, 720_000_000n, 0n]
    )
  })

  it("takes the pace of batches from their headers, if time has passed between them", () => {
    const paces = [[10n, 12n, 20n], [10n, 10n], [10n]].map((times) => paceOf(times.map((timestamp) => ({ timestamp }))))
    assert.deepStrictEqual(paces, [5_000, undefined, undefined])
  })

  it("reckons with full blocks while there is no traffic", () => {
    assert.strictEqual(outlookOf({ ...options, headers: [header(0n)] }).proverGas, 20_000n)
  })
})
