import { assert, describe, it } from "@effect/vitest"
import { BlockNumber, ProverGas, ProverPrice, Wei } from "../../../src/domain/Amount.ts"
import { leafPay, passesOver, type WorkPolicy } from "../../../src/domain/planning/pay/ReservationPrice.ts"
import { defaultShares } from "../../../src/domain/contracts/Rewards.ts"

const policy = (reservationPrice: bigint, mergeWork = false): WorkPolicy => ({
  reservationPrice: ProverPrice.make(reservationPrice),
  shares: defaultShares,
  mergeWork,
  bonus: { targetLag: 10, bonusRamp: 100, bonusCap: Wei.make(1_000_000n) }
})

const block = { number: BlockNumber.make(7), proverFees: Wei.make(1_000_000n), proverGas: ProverGas.make(100n) }

describe("OC-3: whether proving a block pays", () => {
  it("RW-2: the leaf's share counts, and the merge share where nothing is merged", () => {
    assert.strictEqual(leafPay(block, undefined, policy(0n)), 750_000n)
    assert.strictEqual(leafPay(block, undefined, policy(0n, true)), 600_000n)
  })

  it("RW-6: a checkpointed block pays more the longer it waits, up to the cap", () => {
    assert.deepStrictEqual([0n, 10n, 60n, 110n, 500n].map((age) => leafPay(block, age, policy(0n))), [
      750_000n,
      750_000n,
      1_125_000n,
      1_500_000n,
      1_500_000n
    ])
  })

  it("what pays exactly the reservation price is taken, and a wei less is passed over with both amounts", () => {
    assert.isUndefined(passesOver(block, undefined, policy(7_500n)))
    assert.deepStrictEqual(passesOver(block, undefined, policy(7_501n)), {
      number: block.number,
      pays: Wei.make(750_000n),
      asked: Wei.make(750_100n)
    })
  })

  it("the bonus brings back what was too cheap", () => {
    assert.isDefined(passesOver(block, 59n, policy(11_250n)))
    assert.isUndefined(passesOver(block, 60n, policy(11_250n)))
  })

  it("an idle block costs no prover gas and is never passed over", () => {
    assert.isUndefined(
      passesOver(
        { number: block.number, proverFees: Wei.make(0n), proverGas: ProverGas.make(0n) },
        undefined,
        policy(1n << 60n)
      )
    )
  })
})

describe("RW-6: the expected bonus", () => {
  const pay = (amount, before) =>
    leafPay(block, 500n, { ...policy(0n), reserve: { amount, tip: block.number - 1 - before } })

  it("is limited to the reserve", () => {
    assert.deepStrictEqual([0n, 400_000n, 5_000_000n].map((amount) => pay(amount, 0)), [
      750_000n,
      1_050_000n,
      1_500_000n
    ])
  })

  it("leaves the reserve to older blocks first", () => {
    assert.deepStrictEqual([1, 2, 3].map((before) => pay(2_400_000n, before)), [1_500_000n, 1_050_000n, 750_000n])
  })
})

describe("RW-11: the expected top-up", () => {
  const filled = { ...policy(15_000n), minPot: 2_000_000n }

  it("makes a small pot pay, and leaves a large one as it is", () => {
    assert.isDefined(passesOver(block, undefined, policy(15_000n)))
    assert.isUndefined(passesOver(block, undefined, filled))
    assert.strictEqual(leafPay(block, undefined, { ...filled, minPot: 500_000n }), 750_000n)
  })

  it("is limited to what the fund has left after older blocks", () => {
    const pay = (before) =>
      leafPay(block, undefined, { ...filled, fund: { amount: 2_400_000n, tip: block.number - 1 - before } })
    assert.deepStrictEqual([0, 1, 2].map(pay), [1_500_000n, 1_050_000n, 750_000n])
  })
})
