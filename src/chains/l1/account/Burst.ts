/**
 * Offers transactions with consecutive nonces at once, so that one L1 block can include them all.
 *
 * Another machine may send from the same account. Two senders that each outbid the transaction at their nonce would reach
 * the fee limit within seconds. So a sender leaves a foreign transaction alone until that is overdue, outbids it once,
 * and from then on raises only its own last offer, at the pace of a sole sender.
 */
import { Array, Effect } from "effect"
import { uptime } from "../../../platform/time/Uptime.ts"
import { type L1StepFailed, onL1Step } from "./AccountSteps.ts"
import { bid, type Bidding, countReceipt, findReceipt, hasNonce, type NumberedTransaction } from "./Bidding.ts"
import { longestPause, patienceOf, type Payer, readerOf, shortestPause, withAccount } from "./Inclusion.ts"

export interface Call extends Pick<Bidding, "step" | "estimate" | "onSigned"> {
  readonly transaction: Omit<NumberedTransaction, "nonce">
}

/** `lost` means that L1 has reverted a transaction, or has included another one in its place. */
export type BurstOutcome = "included" | "lost" | "unsent"

type Burst = Array.NonEmptyReadonlyArray<Bidding>

/** Returns whether L1 has taken the newest offer. */
const offerOne = Effect.fnUntraced(function*(
  bidding: Bidding,
  isOverdue: boolean
): Effect.fn.Return<boolean, L1StepFailed> {
  const takesOver = isOverdue && !bidding.offers.some(({ taken }) => taken)
  while ((yield* bid(bidding)) === "outbid") {
    if (!takesOver || (yield* hasNonce(bidding, "latest"))) return false
  }
  return bidding.offers.at(-1)?.taken === true
})

/** Stops at the first transaction that L1 does not take. That one leads the caller's next burst, and fails there. */
const offerAll = Effect.fnUntraced(function*(
  [first, ...later]: Burst,
  isOverdue: boolean
): Effect.fn.Return<void, L1StepFailed> {
  if (!(yield* offerOne(first, isOverdue))) return
  for (const bidding of later) {
    if (!(yield* Effect.orElseSucceed(offerOne(bidding, isOverdue), () => false))) return
  }
})

/** Offers a burst until L1 has used its first nonce, or taken back an earlier one. Returns the account's next nonce. */
const offerUntilUsed = Effect.fnUntraced(function*(by: Payer, burst: Burst): Effect.fn.Return<number, L1StepFailed> {
  const [{ client, step, transaction: { nonce: first } }] = burst
  const count = (blockTag: "latest" | "pending"): Effect.Effect<number, L1StepFailed> =>
    onL1Step(step, () => client.getTransactionCount({ address: by.account.address, blockTag }))
  const patience = yield* patienceOf(by)
  if ((yield* count("latest")) === first && (yield* count("pending")) <= first) yield* offerAll(burst, false)
  let dueAt = (yield* uptime) + patience
  for (let pause = shortestPause;; pause = Math.min(1.5 * pause, longestPause)) {
    yield* Effect.sleep(pause)
    const [next, now] = [yield* count("latest"), yield* uptime]
    if (next !== first) {
      const isPartlyIn = (burst[next - first]?.offers.length ?? 0) > 0
      if (!isPartlyIn || now >= dueAt || (yield* count("pending")) <= next) return next
    } else if (now >= dueAt) {
      yield* offerAll(burst, true)
      dueAt = now + patience
    }
  }
})

/**
 * Offers calls from a nonce on, and replaces them at higher fees while they are stuck. Fails if L1 would refuse the
 * first one, or if the account does not pay for it. L1 may include any part of them, so look at its state afterwards.
 */
export const offerBurst = Effect.fnUntraced(function*(
  by: Payer,
  nonce: number,
  calls: ReadonlyArray<Call>
): Effect.fn.Return<BurstOutcome, L1StepFailed> {
  const client = readerOf(by)
  const burst = calls.map((call, index): Bidding => {
    return { ...call, by, client, transaction: { ...call.transaction, nonce: nonce + index }, offers: [] }
  })
  if (!Array.isArrayNonEmpty(burst)) return "unsent"
  const next = yield* offerUntilUsed(by, burst)
  const decided = burst.filter(({ offers, transaction }) => offers.length > 0 && transaction.nonce < next)
  if (decided.length === 0) return "unsent"
  const receipts = yield* Effect.forEach(decided, findReceipt, { concurrency: "unbounded" })
  yield* Effect.forEach(decided, (bidding, index) => countReceipt(bidding, receipts[index]))
  return receipts.every((receipt) => receipt?.status === "success") ? "included" : "lost"
}, (offering, by) => withAccount(by)(offering))
