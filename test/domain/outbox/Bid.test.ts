import { Result } from "effect"
import { describe, expect, it } from "vitest"
import { bidFor, cancellationBid, lowTipAt, marketWithin, savesLastRaises } from "../../../src/domain/outbox/Bid.ts"

const gwei = 10n ** 9n
const day = 86_400_000
const now = 9 * day
const limits = { maxFeePerGas: 900n, maxPriorityFeePerGas: 80n, minPriorityFeePerGas: 6n }
const funds = { now, balance: 10n ** 12n, spendings: [], market: { baseFee: 100n, priorityFee: 10n } }

const fees = (maxFeePerGas, maxPriorityFeePerGas) => ({ maxFeePerGas, maxPriorityFeePerGas })
const at = (baseFee, priorityFee = 10n) => ({ market: { baseFee, priorityFee } })
const bid = (gas, feeCap = 210n, tip = 10n) => ({ gas, fees: fees(feeCap, tip) })
const tooDear = (price, _tag, limit) => ({ _tag: "GasTooDear", price, bound: { _tag, price: limit } })
const empty = (balance, needed) => ({ _tag: "AccountEmpty", balance, needed })
const overBudget = (budget, needed, more) => {
  return { _tag: "BudgetSpent", budget, spent: 0n, needed, resumesAt: null, ...more }
}

describe("the tip", () => {
  it.each([
    ["is raised to the minimum", {}, 5n, 6n],
    ["is the suggested one above the minimum", {}, 7n, 7n],
    ["is the suggested one below half of the maximum", {}, 39n, 39n],
    ["ends at half of the maximum", {}, 41n, 40n],
    ["follows a minimum above half of the maximum", { minPriorityFeePerGas: 55n }, 70n, 55n],
    ["obeys the maximum before the minimum", { minPriorityFeePerGas: 81n }, 10n, 80n],
    ["is 0 if the maximum is", { maxPriorityFeePerGas: 0n }, 10n, 0n],
    [
      "is at least 0.001 gwei by default",
      { maxPriorityFeePerGas: gwei, minPriorityFeePerGas: undefined },
      0n,
      10n ** 6n
    ]
  ])("%s", (_, change, suggested, priorityFee) => {
    const market = marketWithin({ ...limits, ...change }, { baseFee: 100n, priorityFee: suggested })
    expect(market).toEqual({ baseFee: 100n, priorityFee })
  })
})

describe("the low tip", () => {
  it.each([
    ["is an eighth of the base fee, rounded down", 167n, 20n],
    ["is at least the minimum", 47n, 6n],
    ["is at most half of the maximum", 800n, 40n]
  ])("%s", (_, baseFee, tip) => expect(lowTipAt(limits, baseFee)).toBe(tip))
})

describe("a bid", () => {
  // The usual bid is 60,000 gas at 210 wei.
  const worst = 12_600_000n
  const spendings = [{ cost: 500n, at: now - 7 }]
  const earnings = { confirmed: [{ amount: 500n, at: now - 9 }], confirmedAt: now }
  const untilTomorrow = { spent: 500n, resumesAt: now - 7 + day }
  const margin = { wanted: 360, least: 180 }

  it.each([
    ["offers twice the base fee plus the tip, for a fifth more gas", {}, bid(60_000n)],
    ["keeps its tip within the limits", { funds: at(100n, 500n) }, bid(60_000n, 240n, 40n)],
    ["ends at the stop-loss", { funds: at(890n) }, bid(60_000n, 900n)],
    ["waits above the stop-loss", { funds: at(891n) }, tooDear(901n, "StopLoss", 900n)],
    ["ends at the call's own bound", { call: { bound: { _tag: "Worth", price: 150n } } }, bid(60_000n, 150n)],
    [
      "waits above the call's own bound",
      { call: { bound: { _tag: "Worth", price: 109n } } },
      tooDear(110n, "Worth", 109n)
    ],
    ["outbids a pending transaction by an eighth", { pending: fees(400n, 64n) }, bid(60_000n, 450n, 72n)],
    ["outbids no tip near the maximum", { pending: fees(400n, 72n) }, tooDear(81n, "Tip", 80n)],
    ["outbids with at least the minimum tip", { funds: at(100n, 0n), pending: fees(8n, 1n) }, bid(60_000n, 206n, 6n)],
    ["has at least the gas of an empty transaction", { call: { gas: 20_999n } }, bid(25_200n)],
    ["fits into a block", { funds: { market: { ...funds.market, blockGasLimit: 55_000n } } }, bid(54_450n)],

    ["may use the whole balance", { funds: { balance: worst } }, bid(60_000n)],
    ["waits for one missing wei", { funds: { balance: worst - 1n } }, empty(worst - 1n, worst)],
    ["needs the balance for its value", { funds: { balance: worst }, call: { value: 3n } }, empty(worst, worst + 3n)],
    ["needs no budget for its value", { limits: { dailyBudget: worst }, call: { value: 3n } }, bid(60_000n)],
    ["waits if the budget lacks one wei", { limits: { dailyBudget: worst - 1n } }, overBudget(worst - 1n, worst)],
    [
      "names the budget before the balance",
      { limits: { dailyBudget: 1n }, funds: { balance: 1n } },
      overBudget(1n, worst)
    ],
    [
      "shares the budget with the day's gas",
      { limits: { dailyBudget: worst }, funds: { spendings } },
      overBudget(worst, worst, untilTomorrow)
    ],
    ["may spend earnings again", { limits: { dailyBudget: worst }, funds: { spendings, earnings } }, bid(60_000n)],
    [
      "obeys the gross budget",
      { limits: { dailyBudget: 2n * worst, grossDailyBudget: worst }, funds: { spendings, earnings } },
      overBudget(worst, worst, { ...untilTomorrow, isGross: true })
    ],
    ["ignores a gross budget without a daily budget", { limits: { grossDailyBudget: 1n } }, bid(60_000n)],

    // The margin shrinks by tenths: 360, 324, 291, 261, 234, 210, 189 and then 180 percent.
    ["has the wanted margin if that fits", { call: { margin }, funds: { balance: 37_800_000n } }, bid(180_000n)],
    ["narrows its margin to the balance", { call: { margin }, funds: { balance: 37_799_999n } }, bid(162_000n)],
    ["narrows its margin to the budget", { call: { margin }, limits: { dailyBudget: 31_500_000n } }, bid(145_500n)],
    ["narrows its margin to the minimum", { call: { margin }, funds: { balance: 18_900_000n } }, bid(90_000n)],
    [
      "waits if the minimum margin does not fit",
      { call: { margin }, funds: { balance: 18_899_999n } },
      empty(18_899_999n, 18_900_000n)
    ]
  ])("%s", (_, given, expected) => {
    const call = { gas: 50_000n, ...given.call }
    const offered = bidFor({ ...limits, ...given.limits }, { ...funds, ...given.funds }, call, given.pending)
    expect(Result.merge(offered)).toStrictEqual(expected)
  })
})

describe("a cancellation", () => {
  // The usual one is 21,000 gas at 210 wei.
  const worst = 4_410_000n

  it.each([
    ["offers the present price, without a margin", {}, bid(21_000n)],
    ["outbids a pending transaction", { pending: fees(400n, 16n) }, bid(21_000n, 450n, 18n)],
    ["obeys the stop-loss", { pending: fees(808n, 16n) }, tooDear(909n, "StopLoss", 900n)],
    ["needs no budget up to the cost of what it cancels", { dailyBudget: 1n, committed: worst }, bid(21_000n)],
    ["needs the budget if it could cost more", { dailyBudget: 1n, committed: worst - 1n }, overBudget(1n, worst)],
    ["may use the whole budget", { dailyBudget: worst }, bid(21_000n)]
  ])("%s", (_, { committed = 0n, dailyBudget, pending }, expected) => {
    const offered = cancellationBid({ ...limits, dailyBudget }, { ...funds, balance: 0n }, committed, pending)
    expect(Result.merge(offered)).toStrictEqual(expected)
  })
})

describe("the last two fee bumps", () => {
  // Three fee bumps take these fees to 7,290 and 729 wei.
  const pending = fees(5_120n, 512n)
  const belowStopLoss = tooDear(7_290n, "StopLoss", 7_289n)

  it.each([
    ["are not reached while a third fits both limits", fees(7_290n, 729n), at(4_000n, 300n), undefined],
    ["are saved below the stop-loss", fees(7_289n, 2_000n), at(4_000n, 300n), belowStopLoss],
    ["are saved below the maximum tip", fees(9_000n, 728n), at(4_000n, 300n), tooDear(729n, "Tip", 728n)],
    ["are saved while the fees just cover the market", fees(7_289n, 2_000n), at(4_608n, 512n), belowStopLoss],
    ["are saved if the suggested tip is above the limits", fees(7_289n, 1_024n), at(4_608n, 900n), belowStopLoss],
    ["are used once the base fee has risen", fees(7_289n, 2_000n), at(4_609n, 512n), undefined],
    ["are used once the suggested tip has risen", fees(7_289n, 2_000n), at(4_000n, 513n), undefined]
  ])("%s", (_, maximum, { market }, hold) => {
    expect(savesLastRaises({ ...limits, ...maximum }, market, pending)).toEqual(hold)
  })

  it.each([
    ["no suggested tip", at(gwei / 10n, 0n)],
    ["a huge suggested tip", at(gwei, 90n * gwei)],
    ["a high base fee", at(20n * gwei, gwei)]
  ])("allow a replacement and a cancellation after a long wait with %s", (_, { market }) => {
    const maximum = fees(100n * gwei, 5n * gwei)
    const rich = { ...funds, market, balance: 10n ** 18n }
    const outbid = (offer) => Result.getOrThrow(bidFor(maximum, rich, { gas: 500_000n }, offer)).fees
    let offer = outbid(undefined)
    for (let bumps = 0; bumps < 200 && savesLastRaises(maximum, market, offer) === undefined; bumps++) {
      offer = outbid(offer)
    }
    expect(Result.isSuccess(cancellationBid(maximum, rich, 0n, outbid(offer)))).toBe(true)
  })
})
