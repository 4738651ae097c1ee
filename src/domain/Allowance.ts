/**
 * Limits the ether that a process signs away, even if its L1 providers lie. Amounts are in wei.
 *
 * The problem: a provider that hides a payment makes the process pay again. Never paying twice fails too, because a
 * payment may really be lost, in a reorganisation or to another transaction with its nonce.
 *
 * The invariant: L1 can execute no more than was granted. Only the process's own progress adds to the grant. L1
 * executes one transaction for each nonce, so each nonce counts with its highest amount.
 *
 * An example: a poster grants itself 2 wei for each wei of fees that becomes due. With 10 wei due, it may sign 10 wei
 * with nonce 7 any number of times, and with nonce 8. For nonce 9, it waits until more fees are due.
 */
import { max, min } from "effect/BigInt"

export interface Allowance {
  /** The highest progress that has added to the grant, such as a block's number. */
  readonly progress: bigint
  readonly granted: bigint
  /** The most that L1 can have executed. */
  readonly signed: bigint
  /** The highest amount for each of the newest nonces. */
  readonly byNonce: ReadonlyMap<number, bigint>
}

export interface GrantRule {
  /** What one unit of progress adds. */
  readonly perUnit: bigint
  /** The most that may be saved up. Default: no limit. */
  readonly mostSaved?: bigint
}

/** How many nonces are remembered, which is more than a reorganisation takes back. A forgotten nonce counts again. */
const rememberedNonces = 128

/**
 * Returns a new spending allowance of `granted` wei with nothing signed. Only progress beyond `progress` adds to it.
 */
export const startAllowance = (progress: bigint, granted: bigint = 0n): Allowance => {
  return { progress, granted, signed: 0n, byNonce: new Map() }
}

/** Adds the grant for new progress. Progress that is made a second time, as after a revert, adds nothing. */
export const withProgress = (allowance: Allowance, progress: bigint, { mostSaved, perUnit }: GrantRule): Allowance => {
  if (progress <= allowance.progress) return allowance
  const grown = allowance.granted + perUnit * (progress - allowance.progress)
  return { ...allowance, progress, granted: mostSaved === undefined ? grown : min(grown, allowance.signed + mostSaved) }
}

/** The highest amount that may be signed with a nonce. */
export const allowedFor = ({ byNonce, granted, signed }: Allowance, nonce: number): bigint => {
  return granted - signed + (byNonce.get(nonce) ?? 0n)
}

/** Counts a signed amount, before it is sent. */
export const withSigned = (allowance: Allowance, nonce: number, amount: bigint): Allowance => {
  const earlier = allowance.byNonce.get(nonce) ?? 0n
  const highest = max(earlier, amount)
  const byNonce = new Map([...new Map(allowance.byNonce).set(nonce, highest)].slice(-rememberedNonces))
  return { ...allowance, signed: allowance.signed + highest - earlier, byNonce }
}
