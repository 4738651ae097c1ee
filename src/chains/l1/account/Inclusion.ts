/**
 * Gets an account's transactions into L1's blocks, at higher fees if they get stuck.
 *
 * L1 includes only one transaction with each nonce. So a transaction can be offered again and again, also by a process that knows nothing of
 * earlier offers, and is executed only once.
 */
import { Clock, Context, Duration, Effect, Fiber, Result } from "effect"
import { createPublicClient, createWalletClient, defineChain, type Hex, http, type LocalAccount, type PublicClient } from "viem"
import { ether, gwei } from "../../../domain/Ether.ts"
import type { Address } from "../../../domain/Hash.ts"
import {
  type Fees,
  type GasMarket,
  offer,
  type PriceBound,
  replacementOffer,
  stopLoss,
  type TooDear,
  usualMaxFeePerGas
} from "../../../domain/outbox/GasPolicy.ts"
import { withMachineLock } from "../../../platform/process/MachineLock.ts"
import { L1StepFailed, onL1Step } from "./AccountSteps.ts"
import { reasonOf } from "../contracts/DeploymentFailed.ts"
import { answerIn } from "../Providers.ts"

/** An account that pays for transactions. Unless it is `shared`, no other program may send transactions from it meanwhile. */
export interface Payer {
  /** JSON-RPC address of L1. */
  readonly url: string
  readonly chainId: number
  readonly account: LocalAccount
  /** Highest fee per gas to offer, in wei. Default: 100 gwei, because a faulty provider may name any price. */
  readonly maxFeePerGas?: bigint | undefined
  /** Whether a node may use the account, too. Then a pending transaction of another process is awaited, and never replaced. */
  readonly shared?: boolean | undefined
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
      const waiting = yield* Effect.forkChild(Effect.delay(notice, "2 seconds"))
      return yield* withMachineLock(`account-${account.address}-${new URL(url).host}`, urgent)(Effect.andThen(Fiber.interrupt(waiting), work))
    })

/** How long a transaction may stay pending before it is replaced at a higher fee. */
export const ReplaceAfter = Context.Reference<Duration.Input>("lignum/ReplaceAfter", { defaultValue: () => "1 minute" })

/** Makes a client that reads L1. */
export const readerOf = ({ chainId, url }: Pick<Payer, "chainId" | "url">): PublicClient => {
  const chain = defineChain({
    id: chainId,
    name: `L1 ${chainId}`,
    nativeCurrency: { name: "Ether", symbol: "ETH", decimals: 18 },
    rpcUrls: { default: { http: [url] } }
  })
  // Estimating a registry with 64 validators takes a busy L1 client longer than viem's ten seconds.
  return createPublicClient({ chain, transport: http(url, { timeout: 60_000 }), cacheTime: 0 })
}

/** What L1 takes for gas at the moment. */
export const marketOf = async (client: PublicClient): Promise<GasMarket> => {
  const [{ baseFeePerGas }, priorityFee] = await Promise.all([client.getBlock(), client.estimateMaxPriorityFeePerGas()])
  return { baseFee: baseFeePerGas ?? 0n, priorityFee }
}

/** The highest price of gas that an account pays. */
export const limitOf = ({ maxFeePerGas = usualMaxFeePerGas }: Pick<Payer, "maxFeePerGas">): PriceBound => stopLoss(maxFeePerGas)

export const explainTooDear = ({ bound, price }: TooDear): string =>
  `L1 asks for ${gwei(price)} per gas, and the limit is ${gwei(bound.price)}. Wait until gas is cheaper, or raise maxFeePerGas`

/** A transaction with the nonce that it must have. Without `to`, it creates a contract. */
export interface NumberedTransaction {
  readonly nonce: number
  readonly to?: Address
  readonly data: Hex
  /** In wei. Default: 0. */
  readonly value?: bigint
}

/** Time between looks at L1, in milliseconds. It grows while nothing happens. */
const [shortestPause, longestPause] = [50, 4_000]

/**
 * Offers a transaction to L1, and replaces it at a higher fee if it gets stuck, until a condition holds. Fails if L1 would refuse it, or if the
 * account does not pay for it. It may still be included then, if it was offered before. Returns whether it was offered: not if L1 already had
 * another transaction with its nonce.
 *
 * @param step names the transaction in errors
 * @param done holds some time after L1 has used the nonce. It may wait for confirmations.
 */
export const offerUntil = Effect.fnUntraced(function*<E>(by: Payer, step: string, transaction: NumberedTransaction, done: Effect.Effect<boolean, E>) {
  const { nonce, value = 0n } = transaction
  const { address } = by.account
  const client = readerOf(by)
  const wallet = createWalletClient({ account: by.account, chain: client.chain!, transport: http(by.url, { timeout: 60_000 }) })
  const limit = limitOf(by)
  const patience = Duration.toMillis(Duration.fromInputUnsafe(yield* ReplaceAfter))

  /** Whether L1 has a transaction with the nonce, in a block or also pending. An earlier process may have sent it. */
  const has = (blockTag: "latest" | "pending") => onL1Step(step, async () => (await client.getTransactionCount({ address, blockTag })) > nonce)

  /** Offers the transaction for these fees. Returns false if L1 keeps another one with its nonce, because these fees are too low to replace it. */
  const send = Effect.fnUntraced(function*(fees: Fees) {
    const [gas, balance] = yield* onL1Step(
      step,
      () => Promise.all([client.estimateGas({ ...transaction, account: address, blockTag: "latest" }), client.getBalance({ address })])
    )
    const needed = gas * fees.maxFeePerGas + value
    if (balance < needed) return yield* new L1StepFailed({ step, reason: `${address} has ${ether(balance)}, and the transaction may cost ${ether(needed)}` })
    const sent = yield* Effect.result(Effect.tryPromise({ try: () => wallet.sendTransaction({ ...transaction, ...fees, gas }), catch: (error) => error }))
    if (Result.isSuccess(sent)) return true
    if (!(yield* has("pending"))) return yield* new L1StepFailed({ step, reason: reasonOf(sent.failure) })
    return answerIn(sent.failure) === undefined
  })

  let offered: Fees | undefined
  /** Makes the first offer or a higher one. Returns whether to wait before the next. */
  const bid = Effect.gen(function*() {
    const defers = by.shared === true && offered === undefined
    if (defers && (yield* has("pending"))) {
      yield* Effect.logInfo(`${step} waits for the account's pending transaction with nonce ${nonce}. If that is stuck, run this again with --replace-pending`)
      return true
    }
    const market = yield* onL1Step(step, () => marketOf(client))
    const fees = offered === undefined ? offer(market, limit) : replacementOffer(offered, market, limit, limit.price)
    if (Result.isFailure(fees)) {
      const reason = explainTooDear(fees.failure)
      if (offered === undefined) return yield* new L1StepFailed({ step, reason })
      yield* Effect.logWarning(`${step} waits: ${reason}`)
      return true
    }
    const taken = yield* send(fees.success)
    if (taken || !defers) offered = fees.success
    return taken
  })

  let dueAt = (yield* Clock.currentTimeMillis) + (by.shared !== true && (yield* has("pending")) ? patience : 0)
  for (let pause = shortestPause; !(yield* done); pause = Math.min(1.5 * pause, longestPause)) {
    const now = yield* Clock.currentTimeMillis
    if (now >= dueAt && !(yield* has("latest")) && (yield* bid)) dueAt = now + patience
    yield* Effect.sleep(pause)
  }
  return offered !== undefined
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
