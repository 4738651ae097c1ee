/**
 * Gets an account's transactions into L1's blocks, at higher fees if they get stuck.
 *
 * L1 includes only one transaction with each nonce. So a transaction can be offered again and again, also by a process that knows nothing of
 * earlier offers, and is executed only once.
 */
import { Context, Duration, Effect } from "effect"
import { createPublicClient, defineChain, type PublicClient } from "viem"
import { withMachineLock } from "../../../platform/process/MachineLock.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import { firstHost, type ProviderUrls, sharedTransport } from "../Providers.ts"
import { onL1Step } from "./AccountSteps.ts"
import { bid, type Bidder, type Bidding, countReceipt, findReceipt, hasNonce, type NumberedTransaction } from "./Bidding.ts"

export { marketOf, type NumberedTransaction } from "./Bidding.ts"

/** An account that pays for transactions. Unless it is `shared`, no other program may send transactions from it meanwhile. */
export interface Payer extends Bidder {
  /** JSON-RPC address of L1, or several with commas between them. */
  readonly url: string
  readonly chainId: number
  /** How long a transaction may stay pending before it is replaced. Default: {@link ReplaceAfter}. */
  readonly replaceAfter?: Duration.Input | undefined
}

/**
 * Keeps this machine's other programs from using the account meanwhile, if they use the same provider. They would take each other's nonces, and a
 * deployment cannot go on without its own. Logs if it must wait for them.
 *
 * @param urgent whether it goes before work that never ends
 */
export const withAccount =
  ({ account, url }: Pick<Payer, "account" | "url">, urgent = false) => <A, E, R>(work: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
    Effect.gen(function*() {
      const notice = Effect.logInfo(`waiting until another program on this machine has finished its transactions from ${account.address}`)
      const noticeOnce = yield* Effect.cached(notice)
      const since = yield* uptime
      const onBusy = Effect.flatMap(uptime, (now) => now - since >= 2_000 ? noticeOnce : Effect.void)
      return yield* withMachineLock(`account-${account.address}-${firstHost(url)}`, urgent, onBusy)(work)
    })

/** How long a transaction may stay pending before it is replaced at a higher fee. */
export const ReplaceAfter = Context.Reference<Duration.Input>("lignum/ReplaceAfter", { defaultValue: () => "1 minute" })

/** The milliseconds for which a payer's transaction may stay pending. */
export const patienceOf = ({ replaceAfter }: Pick<Payer, "replaceAfter">): Effect.Effect<number> =>
  ReplaceAfter.useSync((usual) => Duration.toMillis(Duration.fromInputUnsafe(replaceAfter ?? usual)))

/** Makes a client that reads L1. */
export const readerOf = ({ chainId, url }: { readonly chainId: number; readonly url: ProviderUrls }): PublicClient => {
  const chain = defineChain({
    id: chainId,
    name: `L1 ${chainId}`,
    nativeCurrency: { name: "Ether", symbol: "ETH", decimals: 18 },
    rpcUrls: { default: { http: [] } }
  })
  return createPublicClient({ chain, transport: sharedTransport(url, chainId), cacheTime: 0 })
}

/** Time between looks at L1, in milliseconds. It grows while nothing happens. */
export const [shortestPause, longestPause] = [50, 4_000]

/**
 * Offers a transaction to L1, and replaces it at a higher fee if it gets stuck, until a condition holds. Fails if L1 would refuse it, or if the
 * account does not pay for it. It may still be included then, if it was offered before. Returns whether it was offered: not if L1 already had
 * another transaction with its nonce.
 *
 * @param step names the transaction in errors
 * @param done holds some time after L1 has used the nonce. It may wait for confirmations.
 */
export const offerUntil = Effect.fnUntraced(function*<E>(by: Payer, step: string, transaction: NumberedTransaction, done: Effect.Effect<boolean, E>) {
  const bidding: Bidding = { by, client: readerOf(by), step, transaction, offers: [] }
  const patience = yield* patienceOf(by)
  // An earlier process may have sent it.
  const wasSent = by.shared !== true && (yield* hasNonce(bidding, "pending"))
  let dueAt = (yield* uptime) + (wasSent ? patience : 0)
  for (let pause = shortestPause; !(yield* done); pause = Math.min(1.5 * pause, longestPause)) {
    const now = yield* uptime
    if (now >= dueAt && !(yield* hasNonce(bidding, "latest")) && (yield* bid(bidding)) === "wait") dueAt = now + patience
    yield* Effect.sleep(pause)
  }
  if (by.budget !== undefined) yield* countReceipt(bidding, yield* findReceipt(bidding))
  return bidding.offers.length > 0
})

/**
 * Offers the transaction that comes next, as {@link offerUntil} does, until the account's next nonce is another one. That is also the case when
 * L1 has included another transaction in its place, or taken back an earlier one. So look at L1's state afterwards.
 */
export const offerNext = (by: Payer, step: string, transaction: NumberedTransaction) => {
  const client = readerOf(by)
  return offerUntil(
    by,
    step,
    transaction,
    onL1Step(step, async () => (await client.getTransactionCount({ address: by.account.address })) !== transaction.nonce)
  )
}
