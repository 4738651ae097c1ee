/**
 * Backs off from a transaction that the node cancelled because L1 kept refusing it (ND-3). Pure.
 * Without the back-off, it would sign and cancel the same transaction again and again.
 */
import type { Hold } from "./OutboxActivity.ts"

export interface Refusal {
  /** L1's estimate of the transaction's gas. */
  readonly gas: bigint
  /** L1's words. */
  readonly reason: string
  /** The length of the back-off, and its end, in milliseconds of the monotonic clock. */
  readonly rest: number
  readonly resumesAt: number
}

const firstBackoff = 5 * 60_000
const maxBackoff = 60 * 60_000

/**
 * Starts a back-off of five minutes. If the one before ended within the last hour, the new one is twice as long as
 * that, up to an hour.
 */
export const afterRefusal = (before: Refusal | undefined, gas: bigint, reason: string, now: number): Refusal => {
  const isRepeated = before !== undefined && now - before.resumesAt < maxBackoff
  const rest = isRepeated ? Math.min(2 * before.rest, maxBackoff) : firstBackoff
  return { gas, reason, rest, resumesAt: now + rest }
}

/** Holds back a transaction of the same kind during the back-off, unless it is clearly smaller. */
export const backoffAfterRefusal = (refusal: Refusal | undefined, gas: bigint, now: number): Hold | undefined => {
  if (refusal === undefined || 20n * gas < 19n * refusal.gas) return undefined
  return now < refusal.resumesAt ? { _tag: "TransactionRefused", reason: refusal.reason } : undefined
}
