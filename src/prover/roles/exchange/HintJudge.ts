/**
 * Validates the hints that peers send about their work (OC-3). Only hints signed by a registered prover count. Such a
 * prover has a bond, so false identities cost money. The planner decides how far to trust a valid hint.
 */
import { Clock, Effect } from "effect"
import type { Address } from "../../../domain/Hash.ts"
import type { Hint } from "../../../domain/planning/peers/Hint.ts"
import { type HintDomain, makeHintCheck, vouchedKeysOf } from "../../gossip/HintSignature.ts"
import { type HintMessage, maxHintTime } from "../../gossip/Messages.ts"
import type { Verdict } from "../../gossip/ProofGossip.ts"

/** The largest difference between the clocks of a prover and this node at which its hints count, in milliseconds. */
const maxSkew = 60_000
/** The longest network delay that a hint can claim, in milliseconds. */
const maxDelay = 5_000

/** The average minimum time between two hints of a prover, in milliseconds. */
export const hintPause = 2_000
/** The number of hints that a prover may send in a burst. */
const hintsInRow = 3

/**
 * Rate limit for the hints of one prover, as a bucket. Each hint moves `usedUntil`, the time until which the prover's
 * allowance is used up. It may be ahead of the present by at most the burst.
 */
export const hintPace = {
  /** The earliest time at which the next hint is allowed. */
  next: (usedUntil: number): number => usedUntil - (hintsInRow - 1) * hintPause,
  /** The new `usedUntil` after a hint. The limit matters to a sender whose clock has been set back. */
  after: (usedUntil: number, issuedAt: number): number =>
    Math.min(Math.max(usedUntil, issuedAt) + hintPause, issuedAt + hintsInRow * hintPause)
}

interface LastHint {
  readonly issuedAt: number
  readonly usedUntil: number
}

/**
 * Makes the validator of incoming hints.
 *
 * @param isRegistered whether a prover is registered on L1 now
 * @param listen receives each valid hint, with its times converted to this node's clock
 * @param hearTime receives the signed time of each hint that passes all checks, except perhaps that of the clock
 */
export const makeHintJudge = (
  domain: HintDomain,
  isRegistered: (prover: Address) => boolean,
  listen: (hint: Hint) => Effect.Effect<void>,
  hearTime: (prover: Address, time: number) => Effect.Effect<void>
) => {
  const lastHints = new Map<Address, LastHint>()
  const isSigned = makeHintCheck(domain, vouchedKeysOf(domain))
  return Effect.fn("HintJudge.judge")(function*(hint: HintMessage): Effect.fn.Return<Verdict> {
    const { atoms, capacity, expiresAt, issuedAt, prover } = hint
    if (atoms.length > capacity || expiresAt <= issuedAt || expiresAt - issuedAt > maxHintTime) return "reject"
    // The peer is not at fault if this node is still reading L1, or if its provider lags. A penalty would stop no
    // attacker either, because an old hint of a registered prover is as cheap to send. The allowance limits both.
    if (!isRegistered(prover)) return "ignore"
    const now = yield* Clock.currentTimeMillis
    // This node's clock has been set back. The hints from before would silence the prover until their time comes again.
    if ((lastHints.get(prover)?.issuedAt ?? now) > now + maxSkew) lastHints.delete(prover)
    const last = lastHints.get(prover) ?? { issuedAt: Number.NEGATIVE_INFINITY, usedUntil: Number.NEGATIVE_INFINITY }
    // Hints may arrive out of order. Of two hints with the same time, only the first counts.
    if (issuedAt <= last.issuedAt || issuedAt < hintPace.next(last.usedUntil)) return "ignore"
    if (!isSigned(hint)) return "reject"
    yield* hearTime(prover, issuedAt)
    // One hint does not show whose clock is wrong. The peer that forwarded it is not at fault in either case. A hint
    // from the future must not silence the prover until then.
    if (Math.abs(now - issuedAt) > maxSkew) return "ignore"
    lastHints.set(prover, { issuedAt, usedUntil: hintPace.after(last.usedUntil, issuedAt) })
    const since = Math.min(Math.max(issuedAt, now - maxDelay), now)
    yield* listen({ prover, capacity, atoms, issuedAt: since, expiresAt: since + expiresAt - issuedAt })
    return "accept"
  })
}
