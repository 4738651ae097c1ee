/** What the parts of a statement read from L1, and what they do without. */
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { Gaps } from "../../../../src/chains/l1/accounting/Gaps.ts"
import { depositsAt, holdingsAt } from "../../../../src/chains/l1/accounting/Holdings.ts"
import { openLoggedEntries } from "../../../../src/chains/l1/accounting/Logged.ts"
import { openPayoutReceivers } from "../../../../src/chains/l1/accounting/PayoutReceivers.ts"
import { findPeriod } from "../../../../src/chains/l1/accounting/Period.ts"
import { readPayment, readPayments } from "../../../../src/chains/l1/accounting/Receipts.ts"
import { account as me, rival, word } from "../logs/standInL1.ts"
import { pruned, withHistory } from "./modelHistory.ts"

const payer = `0x${"78".repeat(20)}`
const owner = { prover: me, payer }
const down = new Error("it is down")

const foreign = (at, ...events) => ({ at, from: rival, events })
const credit = ["Credited", { number: 1, account: me, kind: 0, amount: 9n }]
const deployedAt = (block, history) => ({ ...history, deployment: { ...history.deployment, block } })

it.effect.each([
  ["is 0 before the deployment", 299, 0n, false],
  ["is read in the deployment's block, after the contracts' code", 300, 9n, true],
  ["is read after the code for 120 blocks", 420, 9n, true],
  ["is read without the code from then on", 421, 9n, false],
  ["is read without the code in the newest block", 310, 9n, false, 310]
])("the credit %s", ([, block, vault, readsCode, head]) =>
  Effect.gen(function*() {
    const kinds = new Set()
    const options = { head, fault: (kind) => void kinds.add(kind) }
    const deposits = yield* withHistory([foreign(200, credit)], options, (history) => {
      return depositsAt(deployedAt(300, history), me, block)
    })
    expect([deposits, kinds.has("code")]).toEqual([{ vault, bond: 0n }, readsCode])
  }))

it.effect.each([
  ["add up the ether and nonces of both accounts", undefined, { account: 88n, sent: 3, vault: 9n, bond: 0n }],
  ["are unknown without the credit", "creditOf", undefined],
  ["are unknown without the ether", "balance", undefined]
])("the holdings %s", ([, lacking, expected]) =>
  Effect.gen(function*() {
    const sent = [me, payer, payer].map((from) => ({ at: 300, from, gas: 2n }))
    const story = [{ ...foreign(200, credit), to: me, value: 100n }, ...sent]
    const fault = (kind) => kind === lacking ? pruned : undefined
    expect(yield* withHistory(story, { fault }, (history) => holdingsAt(history, owner, 300))).toEqual(expected)
  }))

describe("the logged entries", () => {
  const open = (history) => openLoggedEntries(history, owner, { from: 200, to: 300 }, new Gaps())

  it.effect("have the votes of the paying account alone", () =>
    Effect.map(withHistory([], {}, open), ({ selection }) => {
      expect([payer, me, rival].filter((prover) => selection.isWanted({ _tag: "Flagged", prover }))).toEqual([payer])
    }))

  it.effect("lack no receipt for a skipped block", () =>
    Effect.gen(function*() {
      const skipped = { _tag: "LogsSkipped", at: { block: 250, transaction: word(0) } }
      const found = yield* withHistory(
        [],
        {},
        (history) => Effect.flatMap(open(history), ({ read }) => read([skipped]))
      )
      expect(found).toEqual({ entries: [], lackingReceipts: 0 })
    }))
})

describe("RW-5: without an archive, a payout's receiver", () => {
  const claim = (at) => ({ ...foreign(at, ["Claimed", { account: me, amount: 3n }]), hash: word(at) })
  const change = (at) => foreign(at, ["PayoutChanged", { account: me, receiver: rival }])

  /** Returns the receivers of a story's claims, the last block whose logs were read, and the blocks of state reads. */
  const find = Effect.fnUntraced(function*(story, { head = 400, logsError, period = { from: 200, to: 300 } } = {}) {
    const found = { receivers: [], logsTo: 0, states: new Set() }
    const fault = (kind, block, details) => {
      if (kind === "logs") found.logsTo = Math.max(found.logsTo, details.to)
      if (kind === "payoutOf") found.states.add(block)
      return kind === "logs" ? logsError : kind === "payoutOf" && block < head ? pruned : undefined
    }
    yield* withHistory(story, { fault, head }, (history) =>
      Effect.gen(function*() {
        const receiverOf = yield* openPayoutReceivers(history, me, period)
        for (const { at, hash } of story.filter((each) => each.hash))
          found.receivers.push(yield* receiverOf({ at: { block: at, transaction: hash } }))
      }))
    return found
  })

  it.effect("ignores a later change in the claim's block, and only the first claim asks for an old state", () =>
    Effect.map(find([claim(250), change(250), claim(260)]), (found) => {
      expect(found).toEqual({ receivers: [me, rival], logsTo: 400, states: new Set([400, 249]) })
    }))

  it.effect.each([["are pruned", pruned], ["keep failing", down]])(
    "is unknown if the logs %s",
    ([, logsError]) =>
      Effect.map(find([claim(250)], { logsError }), ({ receivers }) => expect(receivers).toEqual([undefined]))
  )

  it.effect.each([
    ["the newest block if that doubles a long period", 111_000, 111_000],
    ["the period's end if the newest block is later still", 111_001, 60_000]
  ])(
    "follows from the logs up to %s",
    ([, head, logsTo]) =>
      Effect.map(find([change(59_999), claim(60_000)], { head, period: { from: 9_000, to: 60_000 } }), (found) => {
        expect([found.receivers, found.logsTo]).toEqual([[rival], logsTo])
      })
  )
})

it.effect("a receipt that the provider does not have is requested once", () =>
  Effect.gen(function*() {
    let requests = 0
    const fault = (kind) => kind === "receipt" && ++requests > 0 ? "hidden" : undefined
    const payment = yield* withHistory([foreign(200)], { fault }, (history) => readPayment(history, word(1)))
    expect([payment, requests]).toEqual([undefined, 1])
  }))

it.effect("receipts are read four at a time", () =>
  Effect.gen(function*() {
    let requests = 0
    const client = { getTransactionReceipt: () => new Promise(() => requests++) }
    yield* Effect.forkChild(readPayments({ client }, [1, 2, 3, 4, 5].map(word)))
    yield* Effect.repeat(Effect.yieldNow, { times: 5 })
    expect(requests).toBe(4)
  }))

it.effect("a day after the deployment needs no block before the deployment", () =>
  Effect.gen(function*() {
    const fault = (kind, block) => kind === "block" && block < 1_400 ? down : undefined
    const { from, to } = yield* withHistory([], { fault }, (history) => {
      return findPeriod(deployedAt(1_400, history), { from: "2027-03-02", to: "2027-03-02" })
    })
    expect([from, to]).toEqual([1_440, 2_879])
  }))
