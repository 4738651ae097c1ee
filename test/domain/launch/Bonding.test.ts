import { parseEther, parseGwei } from "viem"
import { expect, it } from "vitest"
import { enoughBalance, judgePast, nextBondStep, transferDue } from "../../../src/domain/launch/Bonding.ts"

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

const at = (gwei: string) => ({ baseFee: parseGwei(gwei), priorityFee: 0n })
const bond = parseEther("1")
const newcomer = { bond, balance: parseEther("1.01"), nonce: 0, market: at("1"), startingGas: 10_000_000n }
const limits = { maxBond: bond, maxFeePerGas: parseGwei("20"), enough: enoughBalance(newcomer) }

it.for([
  ["registers with the named amount", {}, { _tag: "Register" }],
  ["asks for the bond and gas", { balance: 0n }, { _tag: "WaitForEther", amount: parseEther("1.1") }],
  ["asks only for the rest", { balance: bond }, { _tag: "WaitForEther", amount: parseEther("0.01") }],
  ["asks for no more when gas has risen", { market: at("8") }, { _tag: "Register" }],
  ["asks for more if the registration needs it", { market: at("15"), balance: bond + 1n }, { _tag: "WaitForEther" }],
  ["waits above its limit for gas", { market: at("30") }, { _tag: "AboveFeeLimit" }],
  ["locks no bond above the consent", { bond: bond + 1n }, { _tag: "AboveBound" }]
])("a new prover %s", ([, changes, step]) => {
  expect(nextBondStep({ ...newcomer, ...changes }, limits)).toMatchObject(step)
})

it.for([
  ["gets the agreed amount", {}, {}, 15n],
  ["gets what a reorg has dropped", { recipient: { account: "a", nonce: 0 } }, { balance: 5n }, 10n],
  ["gets nothing twice", {}, { balance: 15n }, 0n],
  ["gets nothing once it has sent ether away", { recipient: { account: "a", nonce: 0 } }, { nonce: 1 }, 0n],
  ["gets nothing under another key", { recipient: { account: "b", nonce: 0 } }, {}, 0n],
  ["gets nothing for a higher bond", {}, { bond: 11n }, 0n],
  ["gets only the real bond under a generous bound", { amount: 105n, maxBond: 100n }, {}, 15n]
])("the team's prover %s", ([, consent, prover, due]) => {
  const state = { account: "a", balance: 0n, bond: 10n, nonce: 0, ...prover }
  expect(transferDue({ amount: 15n, maxBond: 10n, recipient: undefined, ...consent }, state)).toBe(due)
})
