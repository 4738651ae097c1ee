/**
 * Limits what a process pays to the vault, even if its L1 providers lie. It is pure.
 *
 * A provider that hides payments makes the poster pay again. But a payment may also really be lost,
 * because another transaction took its nonce. So the poster may sign twice the fees that became due
 * in this process, and no more. Amounts are in wei.
 */

/** A payment that raises the fees in the vault from `paid` to `due`. */
export interface Payment {
  readonly nonce: number
  readonly paid: bigint
  readonly due: bigint
}

/** The payments that a process has offered. */
export interface Payments {
  /** What was paid before the first one, and the most that was ever due. */
  readonly paidBefore: bigint
  readonly mostDue: bigint
  /** The most that L1 can have executed. It executes one transaction for each nonce. */
  readonly offered: bigint
  /** The highest amount for each of the newest nonces. */
  readonly byNonce: ReadonlyMap<number, bigint>
}

/** More than a reorganisation takes back. A nonce that is forgotten counts again. */
const rememberedNonces = 128

const max = (one: bigint, other: bigint): bigint => one > other ? one : other

/** @param before undefined for the first payment */
export const withPayment = (before: Payments | undefined, { due, nonce, paid }: Payment): Payments => {
  const known = before ?? { paidBefore: paid, mostDue: due, offered: 0n, byNonce: new Map<number, bigint>() }
  const earlier = known.byNonce.get(nonce) ?? 0n
  const highest = max(earlier, due - paid)
  return {
    paidBefore: known.paidBefore,
    mostDue: max(known.mostDue, due),
    offered: known.offered + highest - earlier,
    byNonce: new Map([...new Map(known.byNonce).set(nonce, highest)].slice(-rememberedNonces))
  }
}

/** The fees that have become due in this process. */
export const feesDue = ({ mostDue, paidBefore }: Payments): bigint => mostDue - paidBefore

export const exceedsCap = (payments: Payments): boolean => payments.offered > 2n * feesDue(payments)
