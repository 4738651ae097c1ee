// @module-tag realtime
/** What the rollup's account transfers to the prover of `up`. */
import { Effect } from "effect"
import { parseEther } from "viem/utils"
import { expect, it } from "vitest"
import { bondOwnProver } from "../../../src/cli/up/ownProver.ts"
import { useFolder } from "../../support/files.ts"
import {
  account,
  join,
  modelL1,
  payer,
  proverWith,
  registers,
  stopAtWait,
  storedFile,
  url
} from "../launch/newProver.ts"

const { at } = useFolder()

const rollup = { account: payer, url, deployment: join, parameters: { bond: parseEther("0.7") } }

/** The team has agreed to a bond of 0.7 ETH, and to 0.01 ETH for gas. That is less than `join` would ask for. */
const agreed = { prover: parseEther("0.71"), maxBond: parseEther("0.7") }
const recipient = { account: account.address, nonce: 1 }
const begun = { ...agreed, recipient }

const bond = async (record, onL1, flags = {}, bondRecord = undefined) => {
  const { outcomeOf, sent } = modelL1(onL1)
  const prover = proverWith(at("data"), bondRecord)
  const outcome = await outcomeOf(bondOwnProver({ record }, rollup, prover, flags, stopAtWait))
  return { outcome, sent, stored: record.value, bondRecord: prover.bondFile.value }
}

const transferOf = (ether) => [{ to: account.address.toLowerCase(), value: parseEther(ether) }]
const own = { account: account.address, provers: join.provers }

it("a new prover gets what it lacks of the agreed amount once, and then registers", async () => {
  expect(await bond(storedFile(agreed), { balance: parseEther("0.2") })).toEqual({
    outcome: registers,
    sent: transferOf("0.51"),
    stored: begun,
    bondRecord: { ...own, maxBond: parseEther("0.7"), enough: 0n, nonce: 1 }
  })
})

it("`--max-bond` raises the amount once, and the transfer covers only L1's bond and the agreed gas", async () => {
  const record = storedFile(agreed)
  const { sent, stored } = await bond(record, { bond: parseEther("0.9") }, { maxBond: parseEther("2") })
  expect([sent, stored]).toEqual([
    transferOf("0.91"),
    { prover: parseEther("2.01"), maxBond: parseEther("2"), recipient }
  ])
})

const asksForEther = `ETH to ${account.address}.`
const aboveBound = "the bond is above the agreed amount"

it.each([
  ["has sent a transaction since the transfer", begun, { nonce: 2 }, asksForEther],
  [
    "has another key than the recipient",
    { ...agreed, recipient: { account: payer.address, nonce: 1 } },
    {},
    asksForEther
  ],
  ["has the agreed amount", agreed, { balance: parseEther("0.71") }, registers],
  ["would need a wei more than the agreed bond", agreed, { bond: parseEther("0.7") + 1n }, aboveBound]
])("a prover that %s gets nothing, and up.json stays", async (_, record, onL1, expected) => {
  const { outcome, sent, stored } = await bond(storedFile(record), onL1)
  expect([outcome, sent, stored]).toEqual([expect.stringContaining(expected), [], record])
})

it.each([
  ["is limited by the deployed bond if up.json has no bound", { prover: parseEther("0.71") }, undefined, "0.71", "0.7"],
  ["is limited by a lower `--max-bond`", agreed, parseEther("0.6"), "0.61", "0.6"]
])("the consent %s", async (_, record, maxBond, amount, bound) => {
  const { outcome, sent, stored } = await bond(storedFile(record), { bond: parseEther("0.7") + 1n }, { maxBond })
  expect([outcome, sent, stored]).toEqual([
    expect.stringContaining(aboveBound),
    [],
    { prover: parseEther(amount), maxBond: parseEther(bound) }
  ])
})

it("bond.json keeps the nonce of the first consent, from which a departure is searched", async () => {
  const first = { ...own, maxBond: parseEther("0.7"), nonce: 1 }
  expect((await bond(storedFile(begun), { nonce: 2 }, {}, first)).bondRecord).toEqual({ ...first, enough: 0n })
})

it("nothing is transferred unless up.json has the recipient", async () => {
  const record = { value: agreed, set: (next) => next.recipient ? Effect.fail("the disk is full") : Effect.void }
  expect(await bond(record, {})).toMatchObject({ outcome: "the disk is full", sent: [] })
})

it.each([
  ["its bond", { isRegistered: true }],
  ["a transaction of the prover", { nonce: 2 }],
  ["an earlier transfer", { balance: parseEther("0.71") }]
])("nothing is transferred if %s is included after the decision", async (_, later) => {
  const record = storedFile(agreed)
  const onBlockNumber = (state) => record.value.recipient && Object.assign(state, later)
  const { sent, stored } = await bond(record, { onBlockNumber })
  expect([sent, stored]).toEqual([[], begun])
})
