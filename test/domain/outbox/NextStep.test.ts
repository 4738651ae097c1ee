/** The life of a transaction as a table: what L1 says, and what to do. */
import { assert, describe, expect, it } from "@effect/vitest"
import { Result } from "effect"
import { day, Spending } from "../../../src/domain/outbox/Budget.ts"
import { gasLimit, maxCallBytes } from "../../../src/domain/outbox/TransactionSize.ts"
import {
  type AccountFacts,
  explainsRefusal,
  firstOffer,
  type TransactionStatus,
  nextStep,
  type OutboxPolicy,
  type Step
} from "../../../src/domain/outbox/NextStep.ts"
import { Outgoing, type OutgoingKind, Variant } from "../../../src/domain/outbox/Outgoing.ts"
import { TransactionHash } from "../../../src/domain/Hash.ts"

const gwei = 10n ** 9n
const hashOf = (n: number) => TransactionHash.make(`0x${n.toString(16).padStart(64, "0")}`)
const variant = (n: number, cancels = false) =>
  new Variant({ raw: `0x${n.toString(16).padStart(2, "0")}`, hash: hashOf(n), cancels })

const policy: OutboxPolicy = {
  maxFeePerGas: 50n * gwei,
  maxPriorityFeePerGas: 4n * gwei,
  profitableOnly: true,
  dailyBudget: 10n ** 17n,
  replaceAfter: 60_000,
  confirmations: 3
}

/** An account whose next nonce is 7, long after 1970. */
const account: AccountFacts = {
  now: 10 * day,
  block: { number: 100, timestamp: 864_000n },
  nextNonce: 7,
  pendingNonce: 7,
  market: { baseFee: 10n * gwei, priorityFee: gwei },
  balance: 10n ** 18n,
  spendings: []
}

const outgoing = (change: Partial<typeof Outgoing.Type> = {}) =>
  new Outgoing({
    kind: "update",
    key: "k",
    subject: "the update to block 3",
    block: null,
    nonce: 7,
    state: "pending",
    worth: null,
    expiresAt: null,
    variants: [variant(1)],
    ...change
  })

/** It was stored, and L1 never heard of it. */
const flight: TransactionStatus = {
  outgoing: outgoing(),
  fees: { maxFeePerGas: 21n * gwei, maxPriorityFeePerGas: gwei },
  needed: 10n ** 16n,
  worst: 10n ** 16n,
  since: account.now,
  included: undefined,
  foreignIn: undefined,
  usedBy: undefined,
  waiting: undefined,
  call: Result.succeed(400_000n),
  refused: undefined
}

/** A step in a few words. */
const wordsFor = (step: Step): string => {
  switch (step._tag) {
    case "Wait":
      return step.activity._tag === "Confirming"
        ? `confirming ${step.activity.depth}`
        : step.activity.held === null
        ? "wait"
        : `wait: ${step.activity.held._tag}`
    case "Sign":
      return `${step.undo ? "undo" : "again"} at ${step.fees.maxFeePerGas / gwei}`
    case "Conclude":
      return `${step.outcome} for ${step.cost}`
    case "Send":
      return "send"
  }
}

const included = { hash: hashOf(1), block: 98, succeeded: true, cost: 10n ** 16n, cancels: false }
const waits = { waiting: hashOf(1), since: account.now - 1_000 }
const late = { waiting: hashOf(1), since: account.now - 60_000 }
const refused = { reason: "…", since: account.now }
const refusedForLong = { reason: "…", since: account.now - 180_000 }
const undone = { outgoing: outgoing({ variants: [variant(1), variant(2, true)] }) }

const life: ReadonlyArray<
  readonly [story: string, flight: Partial<TransactionStatus>, account: Partial<AccountFacts>, expected: string]
> = [
  ["a crash came between storing and sending", {}, {}, "send"],
  ["it waits at L1", waits, { pendingNonce: 8 }, "wait"],
  ["it waits for too long", late, { pendingNonce: 8 }, "again at 23"],
  ["it waits for too long, and gas has become dearer", late, {
    pendingNonce: 8,
    market: { baseFee: 20n * gwei, priorityFee: gwei }
  }, "again at 41"],
  ["it waits for too long, and gas is above the stop-loss", late, {
    pendingNonce: 8,
    market: { baseFee: 60n * gwei, priorityFee: gwei }
  }, "wait: GasTooDear"],
  ["it waits for too long, and the budget is spent", late, {
    pendingNonce: 8,
    spendings: [
      new Spending({ nonce: 6, kind: "update", outcome: "done", cost: 95n * 10n ** 15n, at: account.now - 1 })
    ]
  }, "wait: BudgetSpent"],
  [
    "it would lose too much at the new base fee, by its earnings at the old one",
    { ...late, outgoing: outgoing({ worth: 10n ** 15n }) },
    { pendingNonce: 8, market: { baseFee: 40n * gwei, priorityFee: gwei } },
    "undo at 50"
  ],
  [
    "a replacement would lose too much, and its own fees still cover the base fee",
    { ...late, outgoing: outgoing({ worth: 10n ** 15n }), call: Result.succeed(500_000n) },
    { pendingNonce: 8 },
    "wait: GasTooDear"
  ],
  [
    "the same replacement may lose what its new payees cost",
    { ...late, outgoing: outgoing({ worth: 10n ** 15n, firstPay: 10n ** 16n }), call: Result.succeed(500_000n) },
    { pendingNonce: 8 },
    "again at 23"
  ],
  [
    "a replacement of an overdue update may make a loss",
    { ...late, outgoing: outgoing({ worth: 400_000n * 22n * gwei }) },
    { pendingNonce: 8 },
    "again at 23"
  ],
  [
    "a replacement of a small update may not",
    { ...late, outgoing: outgoing({ worth: 400_000n * 22n * gwei, mustPay: true }) },
    { pendingNonce: 8 },
    "wait: GasTooDear"
  ],
  [
    "a small update gives way once the base fee has passed its fees",
    { ...late, outgoing: outgoing({ worth: 400_000n * 22n * gwei, mustPay: true }) },
    { pendingNonce: 8, market: { baseFee: 40n * gwei, priorityFee: gwei } },
    "undo at 50"
  ],
  ["L1 lost it", { since: account.now - 1_000 }, {}, "send"],
  ["L1 loses it again and again", { since: account.now - 60_000 }, {}, "again at 23"],
  [
    "a dearer one was stored and not sent",
    { outgoing: outgoing({ variants: [variant(1), variant(2)] }), ...waits },
    { pendingNonce: 8 },
    "send"
  ],
  [
    "L1 refuses it for the one with its nonce that waits",
    { outgoing: outgoing({ variants: [variant(1), variant(2)] }), ...waits, refused },
    { pendingNonce: 8 },
    "again at 23"
  ],
  [
    "L1 refuses a replacement, and no higher one is allowed",
    {
      outgoing: outgoing({ variants: [variant(1), variant(2)] }),
      ...waits,
      refused,
      fees: { ...flight.fees, maxFeePerGas: 50n * gwei }
    },
    { pendingNonce: 8 },
    "wait: TransactionRefused"
  ],
  [
    "L1 refuses it, and its fee is below the base fee",
    { refused },
    { market: { baseFee: 22n * gwei, priorityFee: gwei } },
    "again at 45"
  ],
  ["L1 refuses it, and the account is empty", { refused }, { balance: 1n }, "wait: AccountEmpty"],
  ["L1 refuses it, and nothing tells why", { refused }, {}, "wait: TransactionRefused"],
  ["L1 has refused it for three rounds", { refused: refusedForLong }, {}, "undo at 21"],
  ["the same, because the account is empty", { refused: refusedForLong }, { balance: 1n }, "wait: AccountEmpty"],
  ["L1 refuses what undoes it, too", { ...undone, refused: refusedForLong }, {}, "wait: TransactionRefused"],
  [
    "it is late, and its last replacements are saved",
    { ...late, fees: { maxFeePerGas: 21n * gwei, maxPriorityFeePerGas: 3n * gwei } },
    { pendingNonce: 8 },
    "wait: GasTooDear"
  ],
  [
    "the same, and the base fee has jumped",
    { ...late, fees: { maxFeePerGas: 21n * gwei, maxPriorityFeePerGas: 3n * gwei } },
    { pendingNonce: 8, market: { baseFee: 22n * gwei, priorityFee: gwei } },
    "again at 45"
  ],
  [
    "L1 says that undoing it cost nothing",
    { ...undone, included: { ...included, cost: 0n, cancels: true } },
    { nextNonce: 8 },
    "undone for 5000000000000000"
  ],
  ["somebody else was faster", { ...waits, call: Result.fail("AlreadyProven") }, { pendingNonce: 8 }, "undo at 23"],
  ["L1 lost it, and would refuse it now", { call: Result.fail("CheckpointUnknown") }, {}, "wait: TransactionRefused"],
  ["the same, for too long", { since: account.now - 60_000, call: Result.fail("CheckpointUnknown") }, {}, "undo at 21"],
  ["its time ran out", { outgoing: outgoing({ expiresAt: 863_999n }), ...waits }, { pendingNonce: 8 }, "undo at 23"],
  [
    "its time runs out with this block",
    { outgoing: outgoing({ expiresAt: 864_000n }), ...waits },
    { pendingNonce: 8 },
    "wait"
  ],
  ["what undoes it was stored and not sent", { ...undone, ...waits }, { pendingNonce: 8 }, "send"],
  ["what undoes it waits for too long", { ...undone, ...late, waiting: hashOf(2) }, { pendingNonce: 8 }, "undo at 23"],
  ["L1 included it", { included }, { nextNonce: 8 }, "done for 10000000000000000"],
  ["L1 included it, not deep enough", { included: { ...included, block: 99 } }, { nextNonce: 8 }, "confirming 2"],
  [
    "L1 reverted it",
    { included: { ...included, succeeded: false } },
    { nextNonce: 8 },
    "reverted for 10000000000000000"
  ],
  [
    "L1 included what undoes it",
    { ...undone, included: { ...included, cancels: true } },
    { nextNonce: 8 },
    "undone for 10000000000000000"
  ],
  [
    "L1 says that it cost nothing",
    { included: { ...included, cost: 0n } },
    { nextNonce: 8 },
    "done for 2500000000000000"
  ],
  ["the operator's own transaction waits with its nonce", {}, { pendingNonce: 8 }, "wait: ForeignTransaction"],
  ["the same, for a long time", { since: 0 }, { pendingNonce: 8 }, "wait: ForeignTransaction"],
  [
    "the same, and it has become useless",
    { call: Result.fail("AlreadyProven") },
    { pendingNonce: 8 },
    "wait: ForeignTransaction"
  ],
  [
    "the operator's own transaction used its nonce",
    { foreignIn: 98 },
    { nextNonce: 8 },
    "foreign for 5000000000000000"
  ],
  ["the same, not deep enough", { foreignIn: 99 }, { nextNonce: 8 }, "wait: ForeignTransaction"],
  ["L1 says that its nonce is used, and shows nothing", {}, { nextNonce: 8 }, "wait: NonceUnexplained"],
  [
    "the same, for ten minutes: it counts as spent",
    { since: account.now - 600_000 },
    { nextNonce: 8 },
    "foreign for 10000000000000000"
  ],
  [
    "its nonce was used before L1's oldest state: it counts as spent",
    { usedBy: 98 },
    { nextNonce: 8 },
    "foreign for 10000000000000000"
  ],
  ["the same, and that state is too young to be final", { usedBy: 99 }, { nextNonce: 8 }, "wait: NonceUnexplained"],
  ["L1 took back a transaction before it", {}, { nextNonce: 6, pendingNonce: 6 }, "wait: NonceMissing"],
  [
    "the same, and nobody sends that one again",
    { since: 0 },
    { nextNonce: 6, pendingNonce: 6 },
    "foreign for 10000000000000000"
  ],
  ["the same, and it waits at L1", { since: 0 }, { nextNonce: 6, pendingNonce: 7 }, "wait: NonceMissing"]
]

describe("ND-3: a transaction on its way", () => {
  for (const [story, flown, seen, expected] of life) {
    it(
      story,
      () =>
        assert.strictEqual(wordsFor(nextStep(policy, { ...account, ...seen }, { ...flight, ...flown }, true)), expected)
    )
  }

  it("is undone where gas became too dear for a claim or a flag, and waits where it is anything else", () => {
    const dear = (kind: OutgoingKind) => {
      const facts = { ...flight, ...late, outgoing: outgoing({ kind, worth: 400_000n * 20n * gwei }) }
      return wordsFor(nextStep(policy, { ...account, pendingNonce: 8 }, facts, false))
    }
    assert.deepStrictEqual((["update", "redundant", "claim", "flag"] as const).map(dear), [
      "wait: GasTooDear",
      "wait: GasTooDear",
      "undo at 23",
      "undo at 23"
    ])
  })
})

describe("ND-3: a new transaction", () => {
  const wanted = { kind: "update", gas: 400_000n, worth: null } as const
  const held = (seen: Partial<AccountFacts>, change: Partial<OutboxPolicy> = {}) => {
    const offered = firstOffer({ ...policy, ...change }, { ...account, ...seen }, wanted, true)
    return Result.isFailure(offered) ? offered.failure._tag : undefined
  }

  it("fits into the budget and the balance at its worst price, or is not signed", () => {
    const worst = gasLimit(400_000n) * 21n * gwei
    assert.isUndefined(held({}))
    assert.isUndefined(held({ balance: worst }, { dailyBudget: worst }))
    assert.strictEqual(held({}, { dailyBudget: worst - 1n }), "BudgetSpent")
    assert.strictEqual(held({ balance: worst - 1n }), "AccountEmpty")
  })

  it("is not signed with more bytes than a mempool takes", () => {
    const holdAt = (bytes: number) =>
      Result.getOrUndefined(Result.flip(firstOffer(policy, account, { ...wanted, bytes }, true)))?._tag
    assert.deepStrictEqual([holdAt(maxCallBytes), holdAt(maxCallBytes + 1)], [undefined, "TransactionTooLarge"])
  })

  it("waits while the operator's own one is on its way, and while its kind rests", () => {
    assert.strictEqual(held({ pendingNonce: 9 }), "ForeignTransaction")
    const spendings = [1, 2, 3].map((nonce) =>
      new Spending({ nonce, kind: "update", outcome: "reverted", cost: 1n, at: account.now })
    )
    assert.strictEqual(held({ spendings }), "RepeatedReverts")
    assert.isTrue(Result.isSuccess(firstOffer(policy, { ...account, spendings }, { ...wanted, kind: "claim" }, true)))
  })
})

describe("ND-3: a low offer", () => {
  const gas = 1_000_000n
  const maxLoss = 10n ** 16n
  const offerAt = (market, worth) =>
    Result.getOrUndefined(firstOffer(policy, { ...account, market }, { kind: "update", gas, worth }, false))
  const stepAfter = ({ fees }, market, worth, call = Result.succeed(gas)) => {
    const late = { ...flight, outgoing: outgoing({ worth }), fees, since: 0, waiting: hashOf(1), call }
    return nextStep(policy, { ...account, market }, late, false)
  }

  it("can always be cancelled, and replaced at the suggested tip within `maxLoss`", () => {
    const prices = [1n, 50n, 1_000n, 2_000n, 15_000n].map((thousandths) => thousandths * gwei / 1_000n)
    const markets = prices.flatMap((baseFee) => prices.slice(1, 4).map((priorityFee) => ({ baseFee, priorityFee })))
    const offers = markets.map((market) => ({ market, worth: gas * (market.baseFee * 9n / 8n + 1_000_000n) }))
      .map((each) => ({ ...each, bid: offerAt(each.market, each.worth) }))
      .filter(({ bid, market }) => bid.fees.maxPriorityFeePerGas < market.priorityFee)
    assert.lengthOf(offers, 11)
    for (const { bid, market, worth } of offers) {
      const { fees, undo } = stepAfter(bid, market, worth)
      assert.isTrue(
        !undo && fees.maxPriorityFeePerGas >= market.priorityFee && gas * fees.maxFeePerGas <= worth + maxLoss
      )
      assert.isTrue(stepAfter(bid, market, worth, Result.fail("AlreadyProven")).undo)
    }
  })

  it("is replaced after a small rise of the base fee, and waits out a spike", () => {
    const worth = gas * gwei * 9n / 8n
    const bid = offerAt({ baseFee: gwei, priorityFee: 2n * gwei }, worth)
    const stepAt = (times) => stepAfter(bid, { baseFee: times * gwei, priorityFee: 2n * gwei }, worth)._tag
    assert.deepStrictEqual([2n, 8n].map(stepAt), ["Sign", "Wait"])
  })
})

describe("whole steps at their boundaries", () => {
  const subject = "the update to block 3"
  const waitFor = (held) => ({ _tag: "Wait", activity: { _tag: "Waiting", subject, undone: false, held } })
  const at = (baseFee) => ({ market: { baseFee, priorityFee: gwei } })
  const cheap = { worth: 10n ** 15n, mustPay: true }
  const secondOffer = { ...waits, outgoing: outgoing({ variants: [variant(1), variant(2)] }), refused }
  const spentBudget = { spendings: [{ cost: policy.dailyBudget, at: account.now }] }
  const lateWith = (change) => ({ ...late, outgoing: outgoing(change) })

  it.each([
    ["a foreign transaction", { foreignIn: 98 }, { nextNonce: 8 }, { outcome: "foreign", cost: 5n * 10n ** 15n }],
    [
      "an unexplained nonce",
      {},
      { nextNonce: 8 },
      waitFor({ _tag: "NonceUnexplained", nonce: 7, resumesAt: account.now + 600_000 })
    ],
    ["a late offer", late, {}, { undo: false, because: "L1 did not include it for less" }],
    ["an expired one", lateWith({ expiresAt: 5n }), {}, { undo: true, because: "its time ran out at 5" }],
    ["a refused replacement", secondOffer, {}, { undo: false, because: "L1 has refused the last offer: …" }],
    [
      "one that the budget holds",
      secondOffer,
      { ...spentBudget, balance: flight.needed },
      waitFor({ _tag: "TransactionRefused", reason: "…" })
    ],
    ["one that the account cannot pay", secondOffer, { balance: 1n }, waitFor({ _tag: "AccountEmpty" })],
    ["a refusal at its own price", { refused }, at(21n * gwei), waitFor({ _tag: "TransactionRefused", reason: "…" })],
    [
      "a refusal with just enough ether",
      { refused },
      { balance: flight.needed },
      waitFor({ _tag: "TransactionRefused" })
    ],
    [
      "a refusal of almost three rounds",
      { refused: { ...refused, since: account.now - 179_999 } },
      {},
      waitFor({ _tag: "TransactionRefused" })
    ],
    ["one of three rounds", { refused: refusedForLong }, {}, { undo: true, because: "L1 keeps refusing it: …" }],
    [
      "a cancellation of a useless call",
      { ...undone, waiting: hashOf(2), call: Result.fail("useless") },
      {},
      { _tag: "Wait" }
    ],
    [
      "a cancellation that the budget holds",
      { ...late, worst: 1n, call: Result.fail("useless") },
      spentBudget,
      waitFor({ _tag: "BudgetSpent" })
    ],
    [
      "a booking that is not worth its gas",
      lateWith({ kind: "book", worth: 1n }),
      {},
      { undo: true, because: "gas has become too expensive for it" }
    ],
    ["an overdue update that must pay, below the base fee", lateWith(cheap), at(22n * gwei), { undo: true }, true],
    ["the same at the base fee", lateWith(cheap), at(21n * gwei), waitFor({ _tag: "GasTooDear" }), true],
    ["the same before it is overdue", lateWith(cheap), at(22n * gwei), waitFor({ _tag: "GasTooDear" })],
    [
      "the same at the stop-loss",
      lateWith({ ...cheap, worth: 10n ** 18n }),
      at(60n * gwei),
      waitFor({ bound: { _tag: "StopLoss" } }),
      true
    ],
    [
      "an overdue redundant proof",
      lateWith({ kind: "redundant", worth: 10n ** 15n }),
      at(22n * gwei),
      waitFor({ bound: { _tag: "Worth" } }),
      true
    ]
  ])("%s", (_, ofFlight, ofAccount, step, overdue = false) => {
    expect(nextStep(policy, { ...account, ...ofAccount }, { ...flight, ...ofFlight }, overdue)).toMatchObject(step)
  })

  it.each([
    [{}, at(21n * gwei), false],
    [{}, at(21n * gwei + 1n), true],
    [{}, { balance: flight.needed }, false],
    [{}, { balance: flight.needed - 1n }, true],
    [waits, {}, true]
  ])("whether the flight %o and the account %o explain a refusal", (ofFlight, ofAccount, explains) => {
    expect(explainsRefusal({ ...account, ...ofAccount }, { ...flight, ...ofFlight })).toBe(explains)
  })

  it("a pause names the last revert", () => {
    const spendings = [1, 2, 3].map((nonce) => ({
      nonce,
      kind: "claim",
      outcome: "reverted",
      cost: 1n,
      at: account.now
    }))
    const lessons = { claim: { transaction: hashOf(3), outOfGas: true, margin: 360, at: account.now } }
    const { failure } = firstOffer(
      policy,
      { ...account, spendings, lessons },
      { kind: "claim", gas: 1n, worth: null },
      false
    )
    const pause = { _tag: "RepeatedReverts", kind: "claim", reverts: 3, resumesAt: account.now + 600_000 }
    expect(failure).toEqual({ ...pause, transaction: hashOf(3), outOfGas: true })
  })

  // The suggested tip is 2 gwei, and the low one 1 gwei. So 400,000 gas cost 4 or 3.6 thousandths of an ether.
  const market = { baseFee: 8n * gwei, priorityFee: 2n * gwei }

  it.each([
    ["an update that would make a loss", {}, {}, gwei],
    ["one that just pays", { worth: 4n * 10n ** 15n }, {}, 2n * gwei],
    ["one without a bound", { worth: null }, {}, 2n * gwei],
    ["one whose replacement would lose too much", {}, { maxLoss: 0n }, undefined],
    ["a claim", { kind: "claim" }, {}, undefined]
  ])("the first tip of %s", (_, weight, limits, tip) => {
    const offered = firstOffer(
      { ...policy, ...limits },
      { ...account, market },
      { kind: "update", gas: 400_000n, worth: 38n * 10n ** 14n, ...weight },
      false
    )
    expect(offered.success?.fees.maxPriorityFeePerGas).toBe(tip)
  })

  it.each([
    ["a low tip", 9n * gwei, gwei, market, "Sign"],
    ["a tip above an eighth of its base fee", 9n * gwei, gwei + 1n, market, "Wait"],
    ["a low tip in a spike of the base fee", 9n * gwei, gwei, { ...market, baseFee: 11n * gwei }, "Wait"],
    ["a low tip that L1 now suggests", 9n * gwei, gwei, { baseFee: 7n * gwei, priorityFee: gwei }, "Wait"],
    ["a low tip, now that the suggested one is low", 15n * gwei, gwei, { ...market, baseFee: 16n * gwei }, "Wait"]
  ])(
    "only a low offer is replaced at a loss before patience runs out: %s",
    (_, maxFeePerGas, maxPriorityFeePerGas, prices, step) => {
      const offer = { ...lateWith({ worth: 38n * 10n ** 14n }), fees: { maxFeePerGas, maxPriorityFeePerGas } }
      expect(nextStep(policy, { ...account, market: prices }, { ...flight, ...offer }, false)._tag).toBe(step)
    }
  )
})
