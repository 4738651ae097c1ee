/**
 * Reads the facts for `domain/outbox/NextStep.ts` from L1 and the store.
 */
import { Clock, Effect, Option, Result } from "effect"
import type { L1Unavailable } from "../../../chains/l1/L1.ts"
import { firstSeen } from "../../../domain/FirstSeen.ts"
import { day } from "../../../domain/outbox/Budget.ts"
import type { AccountFacts, TransactionStatus, Inclusion } from "../../../domain/outbox/NextStep.ts"
import type { Outgoing } from "../../../domain/outbox/Outgoing.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import { lastRetry } from "../../store/LastRetry.ts"
import { readGasMargins } from "./GasMarginStore.ts"
import type { OutboxContext } from "./OutboxContext.ts"

/** How long the facts of an L1 block may be used for a first estimate, in milliseconds. */
const accountCacheTtlMs = 15_000

/** Reads the last day's spending, and any older consecutive reverts, because their backoff grows to 24 hours. */
const readSpendings = Effect.fnUntraced(function*({ store }: OutboxContext, now: number) {
  const recent = yield* store.spendings(now - day)
  const reverted = new Set(recent.filter(({ outcome }) => outcome === "reverted").map(({ kind }) => kind))
  const rows = yield* Effect.forEach(reverted, (kind) => store.revertsInARow(kind))
  return [...recent, ...rows.flat().filter(({ at }) => at < now - day)]
})

/** Reads and caches the account's balance, nonces and spending, with L1's gas prices and the stored gas margins. */
export const readAccount = Effect.fnUntraced(
  function*(sender: OutboxContext): Effect.fn.Return<AccountFacts, L1Unavailable> {
    const { l1: { balance, gasMarket, nextNonce, pendingNonce }, memory, view } = sender
    const { block } = yield* view.present
    const now = yield* Clock.currentTimeMillis
    const at = yield* uptime
    const read = yield* Effect.all(
      {
        balance,
        market: gasMarket,
        nextNonce,
        pendingNonce,
        spendings: readSpendings(sender, now),
        retriedAt: lastRetry(sender.store)
      },
      { concurrency: "unbounded" }
    )
    const lessons = yield* readGasMargins(sender)
    memory.account = { facts: { now, block, lessons, ...read }, blockHash: block.hash, at }
    return memory.account.facts
  }
)

/** Returns the account's state as of the newest L1 block, from the cache if possible. */
export const recentAccount = Effect.fnUntraced(function*(sender: OutboxContext) {
  const { block } = yield* sender.view.present
  const { account } = sender.memory
  const isRecent = account?.blockHash === block.hash && (yield* uptime) - account.at < accountCacheTtlMs
  return isRecent ? account.facts : yield* readAccount(sender)
})

/** Finds the receipt of a transaction, in any of its variants. */
export const findInclusion = Effect.fnUntraced(
  function*({ l1 }: OutboxContext, { variants }: Outgoing): Effect.fn.Return<Inclusion | undefined, L1Unavailable> {
    for (const { cancels, hash } of variants.toReversed()) {
      const receipt = yield* l1.receipt(hash)
      if (Option.isSome(receipt)) return { ...receipt.value, cancels, hash }
    }
    return undefined
  }
)

const unused = { included: undefined, foreignIn: undefined, usedBy: undefined } as const
const notPending = { waiting: undefined, call: Result.succeed(0n) } as const

/** Finds the transaction that has used a stored transaction's nonce. */
const readUse = Effect.fnUntraced(function*(sender: OutboxContext, outgoing: Outgoing) {
  const included = yield* findInclusion(sender, outgoing)
  if (included !== undefined) return { ...unused, included }
  const use = Option.getOrUndefined(yield* sender.l1.useOf(outgoing.nonce))
  // If it is one of the transaction's own variants, the receipt is not available yet.
  if (use === undefined || outgoing.variants.some(({ hash }) => hash === use.hash)) return unused
  return use.hash === undefined ? { ...unused, usedBy: use.block } : { ...unused, foreignIn: use.block }
})

/** Reads whether L1's mempool has a transaction, and simulates its call. */
const readPending = Effect.fnUntraced(function*({ l1 }: OutboxContext, { cancelled, newest, variants }: Outgoing) {
  const known = yield* Effect.findFirst(variants.toReversed(), ({ hash }) => l1.knows(hash))
  const waiting = Option.getOrUndefined(known)?.hash
  if (cancelled) return { ...notPending, waiting }
  const call = yield* l1.dryRunSigned(newest).pipe(
    Effect.map(Result.succeed),
    Effect.catchTag("CallRefused", ({ message }) => Effect.succeed(Result.fail(message)))
  )
  return { waiting, call }
})

/**
 * Reads who used a stored transaction's nonce, or else whether the mempool has it and its call still succeeds. Adds its
 * fees and maximum cost.
 */
export const readTransactionStatus = Effect.fnUntraced(function*(
  sender: OutboxContext,
  outgoing: Outgoing,
  { nextNonce, now }: AccountFacts
): Effect.fn.Return<TransactionStatus, L1Unavailable> {
  const { l1, memory } = sender
  const { newest, nonce, variants } = outgoing
  const at = yield* uptime
  const place = firstSeen(memory.place, `${newest.hash} ${Math.sign(nextNonce - nonce)}`, at)
  memory.place = place
  const onL1 = nextNonce > nonce
    ? { ...notPending, ...yield* readUse(sender, outgoing) }
    : { ...unused, ...yield* readPending(sender, outgoing) }
  return {
    ...onL1,
    outgoing,
    fees: l1.feesOf(newest),
    needed: l1.worstCost(newest),
    worst: variants.map((variant) => l1.worstCost({ ...variant, nonce })).reduce((a, b) => a > b ? a : b),
    since: now - (at - place.at),
    refused: undefined
  }
})
