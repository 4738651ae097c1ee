/** A statement at the edges of its rules: the deployment, rounding, and states or receipts that are missing. */
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { readStatement } from "../../../../src/chains/l1/accounting/Statement.ts"
import { account as me, rival } from "../logs/standInL1.ts"
import { bond, pruned, withHistory } from "./modelHistory.ts"

const credited = (amount) => ["Credited", { number: 2, account: me, kind: 0, amount }]
const vote = ["Flagged", { prover: me }]
const mine = (at, gas, ...events) => ({ at, from: me, gas, events })
const foreign = (at, ...events) => ({ at, from: rival, events })

const lineOf = ({ change, kind, l1Block, type }) => {
  const changes = Object.entries(change).filter(([, wei]) => wei !== 0n).map((each) => each.join(" "))
  return `${l1Block} ${type} ${kind}: ${changes.join(", ")}`
}

/** Returns a statement's entries, balances and gaps, and the blocks of its requests by their kind. */
const read = Effect.fnUntraced(function*(story, from, to, fault = () => {}) {
  const lines = []
  const requests = {}
  const record = (kind, block) => {
    requests[kind] = [...requests[kind] ?? [], block]
    return fault(kind, block, requests)
  }
  const sink = { open: () => Effect.void, add: (entries) => Effect.sync(() => lines.push(...entries.map(lineOf))) }
  const { closing, missing, opening } = yield* withHistory(story, { fault: record, head: 400 }, (history) => {
    return readStatement(history, { prover: me, payer: me }, { from, to }, sink)
  })
  return { lines, missing, opening, closing, requests }
})

describe("a statement has each entry once", () => {
  const aroundDeployment = [{ ...foreign(99), to: me, value: 70n }, mine(100, 3n, vote)]
  const received = "99 transfer received: account 70"
  const voted = "100 gas price vote: account -6"
  const revert = { ...mine(205, 4n), reverts: true }

  it.effect.each([
    ["in the last block before the deployment", aroundDeployment, 99, 99, [received]],
    ["across the deployment", aroundDeployment, 99, 103, [received, voted]],
    ["for a vote in the block of a revert", [mine(205, 3n, vote), revert], 205, 205, [
      "205 gas price vote: account -6",
      "205 gas reverted: account -8"
    ]],
    ["for a lost race that also sends ether", [{ ...mine(205, 3n, ["AlreadyProven", {}]), value: 9n }], 205, 205, [
      "205 gas lost race: account -6",
      "205 transfer sent: account -9"
    ]],
    [
      "for gas and a transfer that cancel out",
      [
        foreign(202, credited(5n)),
        revert,
        { ...foreign(205), to: me, value: 8n }
      ],
      202,
      205,
      ["202 credit leaf: vault 5", "205 gas reverted: account -8", "205 transfer received: account 8"]
    ]
  ])(
    "%s",
    ([, story, from, to, expected]) =>
      Effect.map(read(story, from, to), ({ lines, missing }) => expect([lines, missing]).toEqual([expected, []]))
  )

  it.effect("if the receipt of a logged transaction comes only at the second request", () =>
    Effect.gen(function*() {
      const hidesOnce = (kind, _, requests) =>
        kind === "receipt" && requests.receipt.length === 1 ? "hidden" : undefined
      const { lines, missing } = yield* read([mine(205, 3n, credited(5n))], 205, 205, hidesOnce)
      expect([lines, missing]).toEqual([["205 credit leaf: vault 5", "205 gas other: account -6"], []])
    }))
})

describe("a statement asks", () => {
  it.effect("only for the first and last balances, and for no payee of a credit, if the logs explain all", () =>
    Effect.map(read([mine(205, 3n, credited(5n), credited(6n))], 201, 210), ({ requests }) => {
      expect([new Set(requests.balance), requests.payoutOf]).toEqual([new Set([200, 210]), [400]])
    }))

  it.effect("for no receipt of a transaction that moves none of the prover's ether", () =>
    Effect.gen(function*() {
      const story = [{ ...foreign(205), to: me }, { ...foreign(205), value: 8n }, { ...mine(205, 4n), reverts: true }]
      const { lines, requests } = yield* read(story, 205, 205)
      expect([lines, requests.receipt]).toEqual([["205 gas reverted: account -8"], [205]])
    }))

  it.effect("for the closing balances before the logs, because the provider may prune them meanwhile", () =>
    Effect.gen(function*() {
      const prunesLater = (kind, _, requests) => kind === "balance" && requests.logs ? pruned : undefined
      const { lines, missing } = yield* read([{ ...mine(205, 4n), reverts: true }], 205, 205, prunesLater)
      expect([lines, missing]).toEqual([["205 gas reverted: account -8"], []])
    }))
})

it.effect("a statement has the contracts' balances even if the provider lacks the account's", () =>
  Effect.gen(function*() {
    const story = [foreign(150, ["ProverRegistered", { prover: me }], credited(9n))]
    // The period has no block, so no log can give the credit.
    const { closing, opening } = yield* read(story, 201, 200, (kind) => kind === "balance" ? pruned : undefined)
    const balances = { account: null, vault: 9n, bond, owed: 0n }
    expect([opening, closing]).toEqual([balances, balances])
  }))

it.effect("without an archive, a statement of the time before the deployment lacks only the account's ether", () =>
  Effect.map(read([], 90, 99, (kind) => kind === "balance" ? pruned : undefined), ({ lines, missing }) => {
    expect([lines, missing.map((sentence) => sentence.split(":")[0])]).toEqual([
      [],
      [
        "transfers, and the gas of reverts, lost races and cancellations",
        "the opening balance of account",
        "the closing balance of account"
      ]
    ])
  }))

describe("two payments of a debt explain a rounding of at most two wei", () => {
  const debt = (number) => ["PotShort", { number, proverFees: 150n, pot: 50n, creditor: me }]
  const paid = ["DebtPaid", { number: 2, prover: me, amount: 10n }]
  const unexplained = (wei) => `entries that explain a change of ${wei} wei in the balance of owed`

  // The payments leave 80 wei of the first debt. The prover's share is 80 %, rounded down, so that is worth 64 wei.
  it.effect.each([
    ["77 wei are left, worth 61", -3n, [], [unexplained(-3)]],
    ["78 wei are left, worth 62", -2n, ["210 debt rounding: owed -2"], []],
    ["83 wei are left, worth 66", 3n, ["210 debt rounding: owed 2"], []],
    ["84 wei are left, worth 67", 4n, [], [unexplained(3)]]
  ])("%s", ([, amount, rounding, gaps]) =>
    Effect.gen(function*() {
      const silently = ["debt 2", "owed"].map((key) => ["Unlogged", { key, amount }])
      const payments = [paid, credited(8n), paid, credited(8n)]
      const story = [foreign(150, debt(2)), foreign(205, debt(3), credited(1n), ...payments, ...silently)]
      const { lines, missing } = yield* read(story, 201, 210)
      expect([lines.filter((line) => line.includes("rounding")), missing]).toEqual([rounding, gaps])
    }))
})
