import { expect, it } from "vitest"
import { allowanceAt, draw, nothingDrawn, defaultAllowance } from "../../../src/domain/planning/pay/LossAllowance.ts"
import { ref } from "../builders.ts"
import { plannerWith } from "./plannerWith.ts"

const hour = 3_600_000

it("OC-3: the allowance refills evenly, up to its size, and repays an overdraft first", () => {
  const leftAfter = (loss) =>
    [0, 6, 48].map((hours) => allowanceAt(draw(nothingDrawn, 120n, 0, loss), 120n, hours * hour).left)
  expect(leftAfter(100n)).toEqual([20n, 50n, 120n])
  expect(leftAfter(140n)).toEqual([0n, 10n, 120n])
  expect(leftAfter(9_000n)).toEqual([0n, 0n, 120n])
})

it("OC-3: the default is four hours of work, at the reservation price or else at the floor", () => {
  expect([7n, 0n].map((price) => defaultAllowance({ floor: 2n, target: 10n }, hour, price))).toEqual([280n, 80n])
})

/** Blocks without fees, so each loses its prover gas. */
const losing = (...gases) => {
  const planner = plannerWith({ unblockAtLoss: true })
  planner.resize({ capacity: 8 })
  for (const [i, proverGasUsed] of gases.entries()) planner.grow({ ref: ref(i + 1), proverFees: 0n, proverGasUsed }, 0)
  const decide = (left) => {
    const terms = { reservationPrice: 1n, priceAhead: 9n, lossAllowance: { left, daily: 99n }, skew: 0 }
    const { loss, start } = planner.decide(0, terms)
    return [start.map(({ atom }) => atom.to), loss]
  }
  return { planner, decide }
}

it("OC-3: small losses do not take the refill that the oldest block waits for", () => {
  const { decide } = losing(50n, 10n, 10n)
  expect([49n, 65n, 10n].map(decide)).toEqual([[[], 0n], [[1, 2], 60n], [[3], 10n]])
})

it("OC-3: a block that begins again draws nothing more", () => {
  const { decide, planner } = losing(50n)
  expect(decide(50n)).toEqual([[1], 50n])
  planner.ended({ from: 0, to: 1 })
  expect(decide(0n)).toEqual([[1], 0n])
})

it("OC-3: a block that is read again draws nothing more, but its replacement does", () => {
  const { decide, planner } = losing(50n)
  decide(50n)
  const readAgain = (block) => {
    planner.startOver(ref(0), [])
    planner.grow({ ref: block, proverFees: 0n, proverGasUsed: 50n }, 0)
    return decide(50n)
  }
  expect([ref(1), { ...ref(1), hash: ref(2).hash }].map(readAgain)).toEqual([[[1], 0n], [[1], 50n]])
  planner.settle(ref(1))
  expect(planner.charges).toEqual([])
})

it.each([
  ["proves the next update once its patience has passed", {}, [1, 2]],
  ["leaves those blocks to others until then", { now: 59_000 }, []],
  ["first lets the voters raise the price", { missingVote: { price: 9n, othersNeed: 61 } }, []],
  ["keeps within its allowance", { left: 15n }, [1]],
  ["keeps within its allowance while the price ahead is unknown", { left: 15n, priceAhead: undefined }, [1]],
  ["accepts no loss if even the ceiling is too low", { missingVote: { price: 1n, othersNeed: 0 } }, []],
  ["accepts no loss once it may vote", { missingVote: undefined }, []],
  ["accepts no loss without its operator's consent", { unblockAtLoss: false }, []]
])("OC-3, FM-3: a node that must earn its vote %s", (_, change, begun) => {
  const { left, now, missingVote, priceAhead, unblockAtLoss } = {
    now: 60_000,
    priceAhead: 0n,
    left: 99n,
    missingVote: { price: 9n, othersNeed: 0 },
    unblockAtLoss: true,
    ...change
  }
  const planner = plannerWith({ unblockAtLoss, blocksPerUpdate: 2, patience: 60_000 })
  planner.resize({ capacity: 8 })
  for (const number of [1, 2, 3]) planner.grow({ ref: ref(number), proverFees: 0n, proverGasUsed: 10n }, 0)
  planner.register([{ number: 3, registeredAt: 0n }])
  const terms = { reservationPrice: 1n, priceAhead, missingVote, lossAllowance: { left, daily: 99n }, skew: 0 }
  expect(planner.decide(now, terms).start.map(({ atom }) => atom.to)).toEqual(begun)
})
