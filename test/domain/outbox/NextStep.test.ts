/** Tests the next step for a pending transaction. `FirstOffer.test.ts` tests the offer for a new one. */
import { Result } from "effect"
import { describe, expect, it } from "vitest"
import { explainsRefusal, firstOffer, nextStep } from "../../../src/domain/outbox/NextStep.ts"
import { Outgoing, Variant } from "../../../src/domain/outbox/Outgoing.ts"
import { account, at, day, fees, gas, now, policy, tooDear } from "./account.ts"

const subject = "the update to block 3"
const hashOf = (digit) => `0x${String(digit).repeat(64)}`
const variant = (digit, cancels = false) => new Variant({ raw: `0x0${digit}`, hash: hashOf(digit), cancels })
const signed = (change) => {
  const fields = { kind: "update", key: "k", subject, block: null, nonce: 7, state: "pending" }
  return { outgoing: new Outgoing({ ...fields, worth: null, expiresAt: null, variants: [variant(1)], ...change }) }
}

const needed = 42_240_000n
const worst = 48_000_000n
/** The transaction is stored, and not sent yet. A fee bump takes its fees to 396 and 36 wei. */
const stored = { ...signed(), fees: fees(352n, 32n), needed, worst, since: now, call: Result.succeed(gas) }

const pending = { waiting: hashOf(1), since: now - 44_999 }
const late = { waiting: hashOf(1), since: now - 45_000 }
const lostAndLate = { since: now - 45_000 }
const replaced = signed({ variants: [variant(1), variant(2)] })
const cancellation = [variant(1), variant(2, true)]
const cancelled = signed({ variants: cancellation })
const useless = { call: Result.fail("AlreadyProven") }
const refusedFor = (milliseconds) => ({ refused: { reason: "pool full", since: now - milliseconds } })
const refused = refusedFor(0)
const inMempool = { pendingNonce: 8 }
const noBudget = { spendings: [{ cost: policy.dailyBudget, at: now - 5 }] }

const waiting = (held, undone) => ({ _tag: "Waiting", subject, undone, held })
const wait = (held = null, undone = false) => ({ _tag: "Wait", activity: waiting(held, undone) })
const send = (held = null, undone = false) => ({ _tag: "Send", activity: waiting(held, undone) })
const tooSlow = "L1 did not include it for less"
const tooExpensive = "gas has become too expensive for it"
const replace = (feeCap, tip, because = tooSlow) => {
  return { _tag: "Sign", undo: false, because, gas: 120_000n, fees: fees(feeCap, tip) }
}
const cancel = (feeCap, tip, because) => ({ _tag: "Sign", undo: true, because, gas: 21_000n, fees: fees(feeCap, tip) })
const conclude = (outcome, cost, paid) => ({ _tag: "Conclude", outcome, cost, paid })
const foreign = { _tag: "ForeignTransaction", nonce: 7 }
const refusal = { _tag: "TransactionRefused", reason: "pool full" }
const overBudget = (needed) => {
  return { _tag: "BudgetSpent", budget: 10n ** 9n, spent: 10n ** 9n, needed, resumesAt: now - 5 + day }
}

const expectStep = (_, { limits, overdue = false, ...status }, facts, step) => {
  const next = nextStep({ ...policy, ...limits }, { ...account, ...facts }, { ...stored, ...status }, overdue)
  expect(next).toStrictEqual(step)
}

describe("ND-3: a transaction with the next nonce", () => {
  const lessons = { update: { transaction: hashOf(9), outOfGas: true, margin: 360, at: now } }

  it.each([
    ["is sent after a crash between storing and sending", {}, {}, send()],
    ["waits in the mempool until replaceAfter", pending, inMempool, wait()],
    ["is sent again if the mempool has lost it", { since: now - 44_999 }, {}, send()],
    ["is sent if the mempool has only an older variant", { ...pending, ...replaced }, inMempool, send()],
    ["is replaced after replaceAfter", late, inMempool, replace(396n, 36n)],
    ["is replaced if the mempool keeps losing it", lostAndLate, {}, replace(396n, 36n)],
    ["is replaced at a higher base fee", late, at(300n), replace(632n, 36n)],
    [
      "is replaced with a new estimate",
      { ...late, call: Result.succeed(50_000n) },
      {},
      { ...replace(396n, 36n), gas: 60_000n }
    ],
    ["is replaced with the gas margin of its kind", late, { lessons }, { ...replace(396n, 36n), gas: 360_000n }],
    ["is not replaced above the stop-loss", late, at(869n), wait(tooDear(901n, "StopLoss", 900n))],
    ["is not replaced beyond the budget", late, noBudget, wait(overBudget(47_520_000n))],
    ["is sent again if it is lost and cannot be replaced", lostAndLate, noBudget, send(overBudget(47_520_000n))],
    ["saves its last fee bumps", { ...late, fees: fees(352n, 60n) }, {}, wait(tooDear(87n, "Tip", 80n))],
    ["uses them when the base fee jumps", { ...late, fees: fees(352n, 60n) }, at(321n), replace(674n, 68n)],
    ["waits for a foreign transaction in the mempool", {}, inMempool, wait(foreign)],
    ["never replaces a foreign transaction", { since: 0 }, inMempool, wait(foreign)],
    ["never cancels a foreign transaction", { since: 0, ...useless }, inMempool, wait(foreign)]
  ])("%s", expectStep)
})

describe("ND-3: a late transaction with a price limit of its own", () => {
  const update = (worth, more) => ({ ...late, ...signed({ worth, ...more }) })
  const overdue = (worth, more) => ({ ...update(worth, more), overdue: true })
  const worth = 36_000_000n
  const unprofitable = wait(tooDear(396n, "Earnings", 360n, { gas, earned: worth }))
  const lossTooHigh = wait(tooDear(396n, "Earnings", 390n, { gas, earned: worth, maxLoss: 3_000_000n }))
  const notWorth = wait(tooDear(396n, "Worth", 360n, { gas, worth }))
  const reduced = { mustPay: true }
  const hugeCall = { call: Result.succeed(10n ** 15n), limits: { maxLoss: undefined } }

  it.each([
    ["is replaced if it still pays", update(39_600_000n), {}, replace(396n, 36n)],
    ["makes no loss before it is overdue", update(worth), at(353n), unprofitable],
    ["may lose maxLoss once it is overdue", overdue(36_600_000n), {}, replace(396n, 36n)],
    [
      "may also lose what its new payees cost, beyond the default loss",
      { ...overdue(0n, { firstPay: 10n ** 17n }), ...hugeCall },
      {},
      wait(tooDear(396n, "Earnings", 110n, { gas: 10n ** 15n, earned: 0n, maxLoss: 11n * 10n ** 16n }))
    ],
    ["waits at its maximum loss while it covers the base fee", overdue(worth), at(352n), lossTooHigh],
    ["is cancelled at its maximum loss below the base fee", overdue(worth), at(353n), cancel(738n, 36n, tooExpensive)],
    ["makes no loss if it is a reduced update", overdue(worth, reduced), at(352n), notWorth],
    [
      "is cancelled below the base fee if it is reduced and overdue",
      overdue(worth, reduced),
      at(353n),
      cancel(738n, 36n, tooExpensive)
    ],
    ["waits below the base fee if it is reduced and not overdue", update(worth, reduced), at(353n), notWorth],
    [
      "is sent again if it is reduced and lost, and only the stop-loss holds it",
      { ...overdue(10n ** 9n, reduced), waiting: undefined },
      at(869n),
      send(tooDear(901n, "StopLoss", 900n))
    ],
    [
      "is sent again if it is reduced and lost, and only the maximum tip holds it",
      { ...overdue(10n ** 9n, reduced), waiting: undefined, fees: fees(352n, 72n) },
      at(353n),
      send(tooDear(81n, "Tip", 80n))
    ],
    ...["redundant", "announce", "revert"].map((kind) => {
      return [`waits if its kind is ${kind}`, overdue(worth, { kind }), at(353n), notWorth]
    }),
    ...["claim", "flag", "book"].map((kind) => {
      return [`is cancelled if its kind is ${kind}`, update(worth, { kind }), {}, cancel(396n, 36n, tooExpensive)]
    }),
    [
      "waits if it is a claim that the budget holds",
      update(10n ** 9n, { kind: "claim" }),
      noBudget,
      wait(overBudget(47_520_000n))
    ],
    [
      "is cancelled if it is a claim with only its last fee bumps left",
      { ...update(10n ** 9n, { kind: "claim" }), fees: fees(352n, 60n) },
      {},
      cancel(396n, 68n, tooExpensive)
    ]
  ])("%s", expectStep)
})

describe("ND-3: before it is overdue, a late update", () => {
  // The update pays up to 185 wei, and may offer 485 wei at a loss.
  const worth = 18_500_000n
  const offer = (feeCap, tip) => {
    return { ...late, ...signed({ worth }), fees: fees(feeCap, tip), limits: { maxLoss: 30_000_000n } }
  }
  const waitsAt = (price) => wait(tooDear(price, "Earnings", 185n, { gas, earned: worth }))

  it.each([
    ["is replaced at a loss if its tip was low", offer(180n, 20n), {}, replace(352n, 32n)],
    ["waits if its tip was above an eighth of the base fee", offer(179n, 20n), {}, waitsAt(202n)],
    ["is replaced if it lacks less base fee than a tip", offer(180n, 20n), at(211n), replace(454n, 32n)],
    ["waits out a higher base fee", offer(180n, 20n), at(212n), waitsAt(203n)],
    ["waits if its tip is the suggested one by now", offer(180n, 20n), at(152n, 20n), waitsAt(203n)],
    ["is replaced while the suggested tip is above the low one", offer(260n, 20n), at(255n), replace(485n, 32n)],
    ["waits once the suggested tip is the low one", offer(260n, 20n), at(256n), waitsAt(293n)]
  ])("%s", expectStep)

  it("with a low tip can always be cancelled, and replaced at the suggested tip within maxLoss", () => {
    const limits = { ...policy, maxLoss: 8_000_000n }
    for (const baseFee of [16n, 17n, 80n, 160n, 247n]) {
      for (const tip of [32n, 40n]) {
        const facts = { ...account, ...at(baseFee, tip) }
        const earned = gas * (baseFee * 9n / 8n)
        const low = Result.getOrThrow(firstOffer(limits, facts, { kind: "update", gas, worth: earned }, false))
        const status = { ...stored, ...late, ...signed({ worth: earned }), fees: low.fees }
        const { fees, undo } = nextStep(limits, facts, status, false)
        expect(low.fees.maxPriorityFeePerGas).toBeLessThan(tip)
        expect(!undo && fees.maxPriorityFeePerGas >= tip).toBe(true)
        expect(gas * fees.maxFeePerGas).toBeLessThanOrEqual(earned + limits.maxLoss)
        expect(nextStep(limits, facts, { ...status, ...useless }, false).undo).toBe(true)
      }
    }
  })
})

describe("ND-3: a useless transaction", () => {
  const expiring = (expiresAt) => ({ ...pending, ...signed({ expiresAt }) })

  it.each([
    ["is cancelled at once in the mempool", { ...pending, ...useless }, inMempool, cancel(396n, 36n, "AlreadyProven")],
    [
      "is cancelled after its last second",
      expiring(863_999n),
      inMempool,
      cancel(396n, 36n, "its time ran out at 863999")
    ],
    ["is not cancelled in its last second", expiring(864_000n), inMempool, wait()],
    [
      "waits if it is lost, because a reorg may make it useful",
      useless,
      {},
      wait({ ...refusal, reason: "AlreadyProven" })
    ],
    [
      "is cancelled at the present price if it is lost and late",
      { ...lostAndLate, ...useless },
      {},
      cancel(352n, 32n, "AlreadyProven")
    ],
    [
      "is cancelled without a budget, up to its own worst cost",
      { ...late, ...useless, worst: 8_316_000n },
      noBudget,
      cancel(396n, 36n, "AlreadyProven")
    ],
    [
      "waits for the budget beyond that cost",
      { ...late, ...useless, worst: 8_315_999n },
      noBudget,
      wait(overBudget(8_316_000n))
    ],
    ["is not cancelled above the stop-loss", { ...late, ...useless }, at(869n), wait(tooDear(901n, "StopLoss", 900n))]
  ])("%s", expectStep)
})

describe("ND-3: a cancellation", () => {
  const sent = { ...cancelled, waiting: hashOf(2) }

  it.each([
    ["is sent if the mempool has only the call", { ...pending, ...cancelled }, inMempool, send(null, true)],
    ["waits in the mempool, although the call would fail", { ...sent, ...useless }, inMempool, wait(null, true)],
    [
      "is replaced by another one, even if the call is useful again",
      { ...late, ...sent },
      inMempool,
      cancel(396n, 36n, tooSlow)
    ],
    [
      "outbids itself even if the mempool has lost it",
      { ...lostAndLate, ...cancelled },
      {},
      cancel(396n, 36n, tooSlow)
    ],
    [
      "of a claim saves its last fee bumps",
      { ...late, ...sent, ...signed({ kind: "claim", variants: cancellation }), fees: fees(352n, 60n) },
      inMempool,
      wait(tooDear(87n, "Tip", 80n), true)
    ],
    ["is not cancelled, however long it is refused", { ...cancelled, ...refusedFor(day) }, {}, wait(refusal, true)]
  ])("%s", expectStep)
})

describe("ND-3: a refused transaction", () => {
  const secondOffer = { ...pending, ...replaced, ...refused }
  const poor = { balance: needed - 1n }
  const empty = (needed) => ({ _tag: "AccountEmpty", ...poor, needed })

  it.each([
    ["is replaced if it is below the base fee", refused, at(353n), replace(738n, 36n)],
    ["waits if it just covers the base fee", refused, at(352n), wait(refusal)],
    ["waits for ether, however long it is refused", refusedFor(day), poor, wait(empty(needed))],
    ["does not blame a balance that is just enough", refused, { balance: needed }, wait(refusal)],
    ["waits for three periods of replaceAfter", refusedFor(134_999), {}, wait(refusal)],
    ["is cancelled after them", refusedFor(135_000), {}, cancel(352n, 32n, "L1 keeps refusing it: pool full")],
    [
      "outbids an older variant in the mempool again",
      secondOffer,
      inMempool,
      replace(396n, 36n, "L1 has refused the last offer: pool full")
    ],
    [
      "names the refusal if the stop-loss forbids that",
      { ...secondOffer, fees: fees(900n, 32n) },
      inMempool,
      wait(refusal)
    ],
    ["names the refusal if the balance covers only the refused offer", secondOffer, { balance: needed }, wait(refusal)],
    ["names the balance if it does not cover the refused offer", secondOffer, poor, wait(empty(47_520_000n))]
  ])("%s", expectStep)

  it.each([
    ["is explained by a base fee above its fee cap", {}, at(353n), true],
    ["is explained by a balance that lacks one wei", {}, poor, true],
    ["is explained by an older variant in the mempool", pending, {}, true],
    ["is unexplained if its fee cap and the balance are just enough", {}, { ...at(352n), balance: needed }, false]
  ])("%s", (_, status, facts, isExplained) => {
    expect(explainsRefusal({ ...account, ...facts }, { ...stored, ...status })).toBe(isExplained)
  })
})

describe("ND-3: an included transaction", () => {
  const paid = 30_000_000n
  const receipt = (change) => {
    return { included: { hash: hashOf(1), block: 98, succeeded: true, cost: paid, cancels: false, ...change } }
  }
  const confirming = (depth) => ({ _tag: "Wait", activity: { _tag: "Confirming", subject, depth, confirmations: 3 } })

  it.each([
    ["has one confirmation in the newest block", receipt({ block: 100 }), confirming(1)],
    ["waits for its last confirmation", receipt({ block: 99 }), confirming(2)],
    ["is done with three confirmations", receipt(), conclude("done", paid, paid)],
    ["is reverted if it has failed", receipt({ succeeded: false }), conclude("reverted", paid, paid)],
    ["is undone by its cancellation", { ...cancelled, ...receipt({ cancels: true }) }, conclude("undone", paid, paid)],
    ["is done if its cancellation came too late", { ...cancelled, ...receipt() }, conclude("done", paid, paid)],
    ["counts at least a quarter of its worst cost", receipt({ cost: 5n }), conclude("done", 12_000_000n, 5n)],
    [
      "counts at least half if it is undone",
      { ...cancelled, ...receipt({ cost: 5n, cancels: true }) },
      conclude("undone", 24_000_000n, 5n)
    ]
  ])("%s", (name, status, step) => expectStep(name, status, { nextNonce: 8, pendingNonce: 8 }, step))
})

describe("ND-3: a transaction without a receipt", () => {
  const used = { nextNonce: 9, pendingNonce: 9 }
  const gap = { nextNonce: 5, pendingNonce: 5 }
  const writtenOff = conclude("foreign", worst, 0n)
  const unexplained = (resumesAt) => wait({ _tag: "NonceUnexplained", nonce: 7, resumesAt })
  const missing = wait({ _tag: "NonceMissing", nonce: 5 })

  it.each([
    ["waits until a foreign one with its nonce is confirmed", { foreignIn: 99, since: 0 }, used, wait(foreign)],
    ["then counts half of its worst cost", { foreignIn: 98 }, used, conclude("foreign", 24_000_000n, 0n)],
    ["waits ten minutes to learn what used its nonce", { since: now - 599_999 }, used, unexplained(now + 1)],
    ["then counts its worst cost", { since: now - 600_000 }, { nextNonce: 8 }, writtenOff],
    ["counts its worst cost at once if the provider has pruned that block's state", { usedBy: 98 }, used, writtenOff],
    ["waits while that block is not confirmed", { usedBy: 99 }, used, unexplained(now + 600_000)],
    ["waits if a reorg has freed an earlier nonce", { since: now - 44_999 }, gap, missing],
    ["counts its worst cost if that nonce stays free", lostAndLate, { nextNonce: 6, pendingNonce: 6 }, writtenOff],
    ["waits while the mempool has a transaction with that nonce", { since: 0 }, { ...gap, pendingNonce: 6 }, missing]
  ])("%s", expectStep)
})
