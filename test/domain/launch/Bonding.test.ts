import { expect, it } from "vitest"
import { judgePast, nextBondStep, transferDue } from "../../../src/domain/launch/Bonding.ts"

it.for([
  [{}, "New"],
  [{ wasBonded: true }, "Left"],
  [{ departure: "found" }, "Left"],
  [{ departure: "unknown" }, "New"],
  [{ departure: "unknown", hasRunUnrecorded: true }, "Left"],
  [{ hasRunUnrecorded: true }, "New"]
])("an account without a bond and the past %j counts as %s", ([past, standing]) => {
  expect(judgePast({ wasBonded: false, departure: "none", hasRunUnrecorded: false, ...past })).toBe(standing)
})

/** Gas costs 40 wei. So the registration needs 35 million wei, half of the starting gas 60, and all of it 120. */
const million = 1_000_000n
const bond = 7_000n * million
const newcomer = { bond, nonce: 0, market: { baseFee: 30n, priorityFee: 10n }, startingGas: 3n * million }
const register = { _tag: "Register" }
const waitFor = (millions) => ({ _tag: "WaitForEther", amount: millions * million })

it.for([
  ["registers with half of its starting gas", 60n, {}, register],
  ["asks for all of its starting gas if it has less", 59n, {}, waitFor(61n)],
  ["asks for the bond too, rounded up", -7_000n, {}, waitFor(7_200n)],
  ["asks for no more when gas has risen since the consent", 50n, { enough: bond + 50n * million }, register],
  ["asks for less when gas has fallen", 60n, { enough: 2n * bond }, register],
  ["registers with just the registration's gas", 35n, { enough: bond }, register],
  ["asks for more if the registration needs it", 34n, { enough: bond }, waitFor(86n)],
  ["asks at least for the registration's gas", 0n, { startingGas: 100_000n }, waitFor(35n)],
  ["registers at its limit for gas", 20n, { enough: bond, maxFeePerGas: 40n }, register],
  ["waits above its limit for gas", 0n, { maxFeePerGas: 39n }, { _tag: "AboveFeeLimit", price: 40n, cap: 39n }],
  ["asks for no ether at a price that it refuses", -100n, { maxFeePerGas: 20n }, waitFor(160n)],
  ["locks no bond above the consent", 500n, { maxBond: bond - 1n }, { _tag: "AboveBound" }]
])("a new prover %s", ([, aboveBond, changes, step]) => {
  const state = { ...newcomer, balance: bond + aboveBond * million, ...changes }
  expect(nextBondStep(state, { maxBond: bond, maxFeePerGas: 90n, ...changes })).toEqual(step)
})

it.for([
  ["gets the agreed amount", {}, {}, 15n],
  ["gets what a reorg has dropped", { recipient: { account: "a", nonce: 0 } }, { balance: 5n }, 10n],
  ["gets nothing twice", {}, { balance: 15n }, 0n],
  ["pays nothing back", {}, { balance: 16n }, 0n],
  ["gets nothing once it has sent ether away", { recipient: { account: "a", nonce: 0 } }, { nonce: 1 }, 0n],
  ["gets nothing under another key", { recipient: { account: "b", nonce: 0 } }, {}, 0n],
  ["gets nothing for a higher bond", {}, { bond: 11n }, 0n],
  ["gets only the real bond under a generous bound", { amount: 105n, maxBond: 100n }, {}, 15n]
])("the team's prover %s", ([, consent, prover, due]) => {
  const state = { account: "a", balance: 0n, bond: 10n, nonce: 0, ...prover }
  expect(transferDue({ amount: 15n, maxBond: 10n, recipient: undefined, ...consent }, state)).toBe(due)
})
