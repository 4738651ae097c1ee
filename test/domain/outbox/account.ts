/** The operator's policy and the account with which the tests of `NextStep.ts` begin. Fees are in wei. */

export const day = 86_400_000
export const now = 10 * day

export const policy = {
  maxFeePerGas: 900n,
  maxPriorityFeePerGas: 80n,
  minPriorityFeePerGas: 2n,
  profitableOnly: true,
  maxLoss: 3_000_000n,
  dailyBudget: 10n ** 9n,
  replaceAfter: 45_000,
  confirmations: 3
}

export const at = (baseFee, priorityFee = 32n) => ({ market: { baseFee, priorityFee } })

/** Gas costs 192 wei, or 180 wei with the low tip. A first offer is 352 wei. */
export const account = {
  now,
  block: { number: 100, timestamp: 864_000n },
  nextNonce: 7,
  pendingNonce: 7,
  ...at(160n),
  balance: 10n ** 12n,
  spendings: []
}

/** The estimate of each call. Its gas limit is 120,000, and `maxLoss` allows 30 wei more for each gas. */
export const gas = 100_000n

export const fees = (maxFeePerGas, maxPriorityFeePerGas) => ({ maxFeePerGas, maxPriorityFeePerGas })

/** Returns the hold of a call that needs `price` wei for each gas, and may offer only `limit`. */
export const tooDear = (price, _tag, limit, more) => ({
  _tag: "GasTooDear",
  price,
  bound: { _tag, price: limit, ...more }
})
