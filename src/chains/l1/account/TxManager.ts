/**
 * Sends an account's transactions, for every program except the node, whose outbox has a database.
 *
 * It stores nothing. L1 includes only one transaction with each nonce, so a process may offer one again without knowing
 * of earlier offers. Invariant: **what is missing and the nonce come from the same L1 block.** If L1 executes the
 * transaction, the account has sent nothing since that block, so nothing is paid twice.
 *
 * Another machine may send from the same account. Two senders that outbid each other would reach the fee limit within
 * seconds. So the manager leaves a foreign transaction alone until that is overdue, outbids it once, and from then on
 * raises only its own last offer.
 */
import { Array, Clock, Context, Duration, Effect, Layer } from "effect"
import { isDevelopmentChain } from "../../../domain/DevelopmentChain.ts"
import { ether } from "../../../domain/Ether.ts"
import type { Fees } from "../../../domain/outbox/GasPolicy.ts"
import { maxConsecutiveReverts } from "../../../domain/outbox/Reverts.ts"
import { emptyGas, gasLimit } from "../../../domain/outbox/TransactionSize.ts"
import { pauseAfter, retry } from "../../../platform/telemetry/Retry.ts"
import { waitingFor } from "../../../platform/telemetry/NamedWaits.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import { L1StepFailed, withStepName } from "./AccountSteps.ts"
import { Bidding, type FeeLimits, type TxCandidate } from "./Bidding.ts"
import { L1Account, type Transaction } from "./L1Account.ts"
import { RevertStreaks, type RevertStreak } from "./RevertStreaks.ts"

export interface TxLimits extends FeeLimits {
  /** How long a transaction may stay pending before it is replaced. Default: {@link ReplaceAfter}. */
  readonly replaceAfter?: Duration.Input | undefined
  /** Confirmations that a step waits for. Default: 1, which means that it is in the newest block. */
  readonly confirmations?: number
}

/** The default time after which a pending transaction is replaced at higher fees. */
export const ReplaceAfter = Context.Reference<Duration.Input>("lignum/ReplaceAfter", { defaultValue: () => "1 minute" })

/**
 * How sending some transactions has ended.
 *
 * - `lost`: a transaction has reverted, or another one was included in its place.
 * - `pending`: a reorg has freed an earlier nonce, and these transactions may still be included.
 */
export type Outcome = "included" | "lost" | "pending" | "unsent"

/** A transaction that a goal still needs. */
export interface RequiredTransaction extends Transaction {
  /** The only nonce that will do, as for a contract whose address is planned. */
  readonly nonce?: number
  /** Default: the goal's. */
  readonly step?: string
}

/** A state of L1 that the manager sends transactions to reach, such as "this prover is registered". */
export interface Goal<E, R> {
  /** Describes the goal in errors. */
  readonly step: string
  /** What to send as of a block, in which the account has this nonce. Undefined if the goal is reached there. */
  readonly missing: (
    block: bigint,
    nonce: number
  ) => Effect.Effect<RequiredTransaction | undefined, E | L1StepFailed, R>
  /**
   * How many nonces it may use. Default: 1, so that it pays once even if no provider ever shows the payment. A
   * transaction that has run out of gas is sent again besides, twice at most.
   */
  readonly nonces?: number
  /** The error if no nonce is left. Default: one that says to look at the account. */
  readonly onSpent?: (missing: RequiredTransaction, outcome: Outcome | undefined) => E
  readonly beforeOffer?: (nonce: number, block: bigint) => Effect.Effect<void, E, R>
}

/** The result of reaching a goal. */
export interface Reached {
  /** A block that shows the goal. */
  readonly block: bigint
  /** The value of the last transaction that this call has sent, or 0. */
  readonly paid: bigint
}

export class TxManager extends Context.Service<TxManager, {
  /** Sends what is missing, and waits for the confirmations. Sends it again if a reorganisation takes it back. */
  readonly send: <E, R>(goal: Goal<E, R>) => Effect.Effect<Reached, E | L1StepFailed, R>
  /**
   * Offers transactions with consecutive nonces, and replaces them at higher fees until L1 has used the first nonce.
   * It is for a caller that follows L1 for ever. L1 may include any part of them, so look at its state afterwards.
   * Fails if L1 would refuse the first one, or if the limits do not allow it. Leaves out those that pause after
   * repeated reverts, and fails if none is left.
   */
  readonly offer: (nonce: number, candidates: ReadonlyArray<TxCandidate>) => Effect.Effect<Outcome, L1StepFailed>
  /**
   * Replaces up to `maxCancelled` of the account's pending transactions by empty ones, at once, even those of other
   * programs. That includes those that `offer` has signed, because a provider may keep them. Ends when L1 has used
   * their nonces, either way.
   */
  readonly cancel: (step: string) => Effect.Effect<void, L1StepFailed>
  /**
   * Waits until L1 has included or dropped the transactions that the account has pending now, so that a command decides
   * on their result. Gives up with a warning after `replaceAfter`, because only a stopped node may be able to raise
   * their fees. `send` is safe without this wait.
   */
  readonly awaitPending: Effect.Effect<void, L1StepFailed>
  /** Says what it waits for, in words that follow "waits for". Undefined while it sends nothing. */
  readonly waitsFor: Effect.Effect<string | undefined>
  /** Describes the first reverted transaction of the last `offer`. */
  readonly lastRevert: Effect.Effect<string | undefined>
  /** In milliseconds. */
  readonly replaceAfter: number
}>()("lignum/TxManager") {
  /** Provides a transaction manager that sends from the `L1Account` within these limits. */
  static readonly layer = (limits: TxLimits): Layer.Layer<TxManager, never, L1Account> =>
    Layer.effect(
      TxManager,
      Effect.gen(function*() {
        return new Manager(yield* L1Account, limits, Duration.toMillis(limits.replaceAfter ?? (yield* ReplaceAfter)))
      })
    )
}

/**
 * The retry options for a read from L1: 15 seconds, which is more than a slot. Behind one URL are often several
 * clients, and one of them may lack the newest block's state.
 */
export const readRetryPolicy = {
  what: "read L1",
  pause: { first: "1 second", longest: "8 seconds" },
  times: 4
} as const

/** The milliseconds between two polls of a pending transaction. They grow while nothing happens. */
const polling = { first: 50, longest: 4_000 }

/** The milliseconds without a block after which a development chain counts as one that mines only on demand. */
const onDemandAfter = 15_000

/** The minimum milliseconds for which a full or lagging mempool is retried. It may lag by two slots. */
const minMempoolRetryMs = 30_000

/**
 * The maximum number of pending transactions that one `cancel` replaces. That is more than a poster leaves, and a
 * faulty provider may return any count.
 */
const maxCancelled = 16

type Sent = RequiredTransaction & { readonly outcome: Outcome }

class Manager {
  readonly replaceAfter: number
  readonly #account: L1Account["Service"]
  readonly #limits: TxLimits
  #describe: (() => string) | undefined
  /** When a nonce's transaction is overdue. It outlasts a failure, or a flaky provider would put that off for ever. */
  #due = { nonce: -1, at: 0 }
  /** The newest fees that `offer` has signed with each nonce that L1 may not have used yet. */
  readonly #signed = new Map<number, Fees>()
  readonly #reverts = new RevertStreaks()
  #reverted: RevertStreak | undefined

  constructor(account: L1Account["Service"], limits: TxLimits, replaceAfter: number) {
    this.#account = account
    this.#limits = limits
    this.replaceAfter = replaceAfter
  }

  /** Describes the lock or transaction that the manager is waiting for. Undefined while it sends nothing. */
  readonly waitsFor: Effect.Effect<string | undefined> = Effect.sync(() => this.#describe?.())

  /** Describes the first reverted transaction of the last send. Undefined if none reverted. */
  readonly lastRevert: Effect.Effect<string | undefined> = Effect.sync(() => this.#reverted?.reason)

  /**
   * Sends transactions with consecutive nonces under the account's lock, and fee-bumps them until the first nonce is
   * used. Skips those paused after reverts.
   */
  readonly offer = (nonce: number, wanted: ReadonlyArray<TxCandidate>): Effect.Effect<Outcome, L1StepFailed> =>
    Effect.flatMap(this.#reverts.allowedOf(wanted), (candidates) => {
      for (const used of this.#signed.keys()) if (used < nonce) this.#signed.delete(used)
      const revocable = candidates.map((each, index): TxCandidate => ({
        ...each,
        purpose: { _tag: "Revocable" },
        onSigned: (fees) => {
          this.#signed.set(nonce + index, fees)
          each.onSigned?.(fees)
        }
      }))
      return this.#withLock(this.#offer(nonce, revocable))
    })

  /**
   * Replaces up to 16 of the account's pending transactions by empty ones, and waits until L1 has used their nonces.
   */
  readonly cancel = (step: string): Effect.Effect<void, L1StepFailed> =>
    this.#withLock(Effect.gen({ self: this }, function*() {
      let next = yield* this.#readNonce(step, "latest")
      const afterOwn = Math.max(-1, ...this.#signed.keys()) + 1
      const end = Math.min(Math.max(yield* this.#readNonce(step, "pending"), afterOwn), next + maxCancelled)
      if (next < end) yield* Effect.logWarning(`${step}: empty transactions take the nonces ${next} to ${end - 1}`)
      for (; next < end; next = yield* this.#readNonce(step, "latest")) {
        const nonces = Array.range(next, Math.min(end, next + maxCancelled) - 1)
        yield* this.#offer(next, nonces.map((nonce) => this.#cancellation(step, nonce)), true)
      }
    }))

  /**
   * Waits until the account's pending transactions are included or dropped. Gives up with a warning after
   * `replaceAfter`.
   */
  readonly awaitPending: Effect.Effect<void, L1StepFailed> = Effect.gen({ self: this }, function*() {
    const count = (block: "latest" | "pending") => this.#readNonce("looking for pending transactions", block)
    const end = yield* count("pending")
    const first = yield* count("latest")
    if (end <= first) return
    const transaction = `the pending transaction with nonce ${first} of ${this.#account.address}`
    yield* Effect.logInfo(`waiting for ${transaction}`)
    const deadline = (yield* uptime) + this.replaceAfter
    for (let pause = polling.first; (yield* uptime) < deadline; pause = Math.min(1.5 * pause, polling.longest)) {
      yield* Effect.sleep(pause)
      if ((yield* count("latest")) >= Math.min(end, yield* count("pending"))) return
    }
    yield* Effect.logWarning(`L1 has not included ${transaction}, which may still change what this command reports`)
  })

  /**
   * Sends the transactions that a goal needs and waits for the confirmations, again after a reorg. Returns the block
   * that shows the goal, and the value paid.
   */
  readonly send = <E, R>(goal: Goal<E, R>): Effect.Effect<Reached, E | L1StepFailed, R> =>
    Effect.gen({ self: this }, function*() {
      const offered = new Map<number, Sent>()
      while (true) {
        const { block, hash } = yield* this.#account.withLock(true)(this.#include(goal, offered))
        const isConfirmed = hash === undefined || (offered.size === 0 && (yield* this.#wasReached(goal, block))) ||
          (yield* retry(withStepName(goal.step, this.#confirm(goal.step, block, hash)), readRetryPolicy))
        if (isConfirmed) return { block: BigInt(block), paid: [...offered.values()].at(-1)?.value ?? 0n }
      }
    }).pipe(waitingFor(`L1: ${goal.step}`))

  /**
   * Returns an empty transaction to the account itself, which must outbid what this manager has signed with the nonce.
   */
  #cancellation(step: string, nonce: number): TxCandidate {
    return {
      step,
      transaction: { to: this.#account.address, data: "0x" },
      estimate: Effect.succeed(emptyGas),
      purpose: { _tag: "Cancellation", outbids: this.#signed.get(nonce) }
    }
  }

  /** Runs `work` under the account's lock, with low priority, and reports the wait for the lock in `waitsFor`. */
  #withLock<A>(work: Effect.Effect<A, L1StepFailed>): Effect.Effect<A, L1StepFailed> {
    const describe = (): string => `the lock of the account ${this.#account.address}, which another program may hold`
    return Effect.sync(() => this.#describe = describe).pipe(
      Effect.andThen(this.#account.withLock(false)(work)),
      Effect.ensuring(Effect.sync(() => this.#describe = undefined))
    )
  }

  /** Reads the account's next nonce as of the latest or pending block, with retries. */
  #readNonce(step: string, block: "latest" | "pending"): Effect.Effect<number, L1StepFailed> {
    return retry(withStepName(step, this.#account.nonceAt(block)), readRetryPolicy)
  }

  /** The blocks that must follow a transaction's block. */
  get #depth(): number {
    return (this.#limits.confirmations ?? 1) - 1
  }

  /**
   * Reads a block's number, the account's nonce in it, and the transaction that the goal still needs there.
   *
   * @param isFirst whether nothing was sent yet. A goal's refusal then counts at once, but a provider may lag.
   */
  #readGoal<E, R>(goal: Goal<E, R>, at?: number, isFirst = false) {
    return Effect.gen({ self: this }, function*() {
      const block = at ?? (yield* withStepName(goal.step, this.#account.blockNumber))
      // Read first, so that it cannot be of a fork that has replaced the state below.
      const hash = this.#depth > 0 ? (yield* withStepName(goal.step, this.#account.block(block))).hash : undefined
      const counting = withStepName(goal.step, this.#account.nonceAt(block))
      const nonce = yield* isFirst ? retry(counting, readRetryPolicy) : counting
      return { block, hash, nonce, missing: yield* goal.missing(BigInt(block), nonce) }
    })
  }

  /** Whether the goal already has its confirmations. A contract may not exist that far back. */
  #wasReached<E, R>(goal: Goal<E, R>, block: number): Effect.Effect<boolean, never, R> {
    const earlier = this.#readGoal(goal, Math.max(block - this.#depth, 0))
    return Effect.match(earlier, { onSuccess: ({ missing }) => missing === undefined, onFailure: () => false })
  }

  /** Sends until a block shows the goal, and returns that block. */
  #include<E, R>(goal: Goal<E, R>, offered: Map<number, Sent>) {
    return Effect.gen({ self: this }, function*() {
      let rereads = 0
      let reverts = 0
      while (true) {
        const reading = yield* offered.size === 0
          ? this.#readGoal(goal, undefined, true)
          : retry(this.#readGoal(goal), readRetryPolicy)
        const { block, missing, nonce } = reading
        if (missing === undefined) return reading
        const { nonce: planned, step = goal.step, ...transaction } = missing
        const isUnexpected = planned === undefined ? offered.size > 0 && !offered.has(nonce) : planned !== nonce
        if (isUnexpected && rereads++ < readRetryPolicy.times) {
          yield* Effect.sleep(pauseAfter(readRetryPolicy.pause, rereads))
          continue
        }
        rereads = 0
        if (planned !== undefined && planned > nonce) {
          yield* Effect.logInfo(`${step} waits for the account's earlier transaction with nonce ${nonce}`)
          continue
        }
        if (isUnexpected && (planned !== undefined || offered.size >= (goal.nonces ?? 1))) {
          const { outcome, value = 0n } = offered.get(planned ?? Math.max(...offered.keys())) ?? {}
          const reason = this.#reverted?.reason ??
            `L1 does not show the transaction, which paid ${ether(value)}, or has another one ` +
              `in its place. Look at the transactions of ${this.#account.address} before you run this again`
          return yield* Effect.fail(goal.onSpent?.(missing, outcome) ?? new L1StepFailed({ step, reason }))
        }
        if (goal.beforeOffer !== undefined) yield* goal.beforeOffer(nonce, BigInt(block))
        const estimated = planned === undefined
          ? {}
          : { estimate: withStepName(step, this.#verifiedEstimate(transaction)) }
        const offer = yield* Effect.result(this.#offer(nonce, [{ step, transaction, ...estimated }]))
        if (offer._tag === "Success") {
          const reverted = planned === undefined ? this.#reverted : undefined
          if (reverted && ++reverts === maxConsecutiveReverts)
            return yield* new L1StepFailed({ step, reason: reverted.reason })
          if (reverted?.outOfGas) continue
          // The account's node may have used the nonce first. Then nothing was paid, and the next one is as good.
          if (offer.success !== "unsent") offered.set(nonce, { ...missing, outcome: offer.success })
          continue
        }
        // L1 refuses the call if another account has just made it.
        const later = yield* Effect.mapError(this.#readGoal(goal), () => offer.failure)
        return later.missing === undefined ? later : yield* offer.failure
      }
    })
  }

  /**
   * Estimates a transaction's gas, and raises the estimate until a simulation succeeds with its limit, because a
   * planned nonce allows no second attempt. If no limit works, the first estimate stays.
   */
  #verifiedEstimate(transaction: Transaction): Effect.Effect<bigint, L1StepFailed> {
    return Effect.gen({ self: this }, function*() {
      const { estimateGas, fitsInto = () => Effect.succeed(true) } = this.#account
      const estimate = yield* estimateGas(transaction)
      for (let gas = estimate; gas < 10n * estimate; gas += gas / 2n + 1n) {
        if (yield* fitsInto(transaction, gasLimit(gas))) return gas
      }
      return estimate
    })
  }

  /**
   * Waits until a block has its confirmations, or until a development chain stops making blocks. Returns false if a
   * reorg has replaced the block.
   */
  #confirm(step: string, block: number, hash: string): Effect.Effect<boolean, L1StepFailed> {
    return Effect.gen({ self: this }, function*() {
      const isDevelopment = isDevelopmentChain(this.#account.chainId)
      const confirmations = `${this.#depth + 1} confirmations`
      yield* Effect.logDebug(`${step} waits for ${confirmations}`)
      let newest = { number: block, since: yield* uptime }
      while (newest.number < block + this.#depth) {
        yield* Effect.sleep(isDevelopment ? "250 millis" : "2 seconds")
        const number = yield* this.#account.blockNumber
        const now = yield* uptime
        if (number < block) return false
        if (number !== newest.number) newest = { number, since: now }
        if (!isDevelopment || now - newest.since < onDemandAfter) continue
        yield* Effect.logWarning(`${step} goes on without ${confirmations}: this L1 makes blocks only on demand`)
        break
      }
      return (yield* this.#account.block(block)).hash === hash
    })
  }

  /**
   * Sends transactions with consecutive nonces, waits until the first nonce is used, and records their receipts.
   *
   * @param cancels whether each of them must replace what is pending at once
   */
  #offer(nonce: number, candidates: ReadonlyArray<TxCandidate>, cancels = false): Effect.Effect<Outcome, L1StepFailed> {
    return Effect.gen({ self: this }, function*() {
      const now = yield* Clock.currentTimeMillis
      const burst = candidates.map((each, index) => {
        const widened = cancels ? each : { ...each, margin: this.#reverts.marginFor(each, now) }
        return new Bidding(this.#account, this.#limits, widened, nonce + index)
      })
      this.#reverted = undefined
      if (!Array.isArrayNonEmpty(burst)) return "unsent"
      this.#describe = () => burst[0].describe()
      const next = yield* this.#offerUntilUsed(burst, cancels)
      this.#due = { nonce: -1, at: 0 }
      const decided = burst.filter((each) => each.isOffered && each.nonce < next)
      if (decided.length === 0) return burst[0].isOffered ? "pending" : "unsent"
      const attempts = yield* Effect.forEach(decided, (each) => each.close())
      const offered = decided.map((each) => candidates[each.nonce - nonce]!)
      if (!cancels) this.#reverted = yield* this.#reverts.record(Array.zip(offered, attempts))
      return attempts.every((each) => each?.succeeded) ? "included" : "lost"
    }).pipe(Effect.ensuring(Effect.sync(() => this.#describe = undefined)))
  }

  /**
   * Sends and fee-bumps until the first nonce is used, or a reorg has freed an earlier one. Returns the account's next
   * nonce.
   */
  #offerUntilUsed(burst: Array.NonEmptyReadonlyArray<Bidding>, cancels: boolean): Effect.Effect<number, L1StepFailed> {
    return Effect.gen({ self: this }, function*() {
      const [first, ...later] = burst
      const count = (block: "latest" | "pending") => this.#readNonce(first.step, block)
      // The first transaction that the mempool rejects leads the caller's next offer, and fails there.
      const offerAll = Effect.fnUntraced(function*(isOverdue: boolean) {
        if (!(yield* first.offer(isOverdue)) && !cancels) return
        for (const each of later) {
          if (!(yield* Effect.orElseSucceed(each.offer(isOverdue), () => false)) && !cancels) return
        }
      })
      // An earlier process may have sent it.
      const isFree = (yield* count("latest")) === first.nonce &&
        (cancels || this.#limits.shared === true || (yield* count("pending")) <= first.nonce)
      let isOverdue = cancels
      if (isFree) yield* offerAll(isOverdue)
      if (first.isTaken || this.#due.nonce !== first.nonce) {
        this.#due = { nonce: first.nonce, at: (yield* uptime) + this.replaceAfter }
      }
      let refusedSince: number | undefined
      for (let pause = polling.first;; pause = Math.min(1.5 * pause, polling.longest)) {
        yield* Effect.sleep(pause)
        const next = yield* count("latest")
        const now = yield* uptime
        const refusal = first.isTaken ? undefined : first.turnedAway
        refusedSince = refusal === undefined ? undefined : refusedSince ?? now
        if (next !== first.nonce) {
          const isPartlyIn = burst[next - first.nonce]?.isOffered === true
          if (!isPartlyIn || now >= this.#due.at || (yield* count("pending")) <= next) return next
        } else if (refusedSince !== undefined) {
          const patience = Math.max(this.replaceAfter, minMempoolRetryMs)
          if (now >= refusedSince + patience) {
            const reason = `L1's mempool has refused it for ${Duration.format(Duration.millis(patience))}: ${refusal}`
            return yield* new L1StepFailed({ step: first.step, reason })
          }
          yield* offerAll(isOverdue)
          this.#due.at = now + this.replaceAfter
        } else if (now >= this.#due.at) {
          this.#due.at = now + this.replaceAfter
          isOverdue = true
          yield* offerAll(isOverdue)
        } else if (cancels) {
          // A transaction that is not replaced would follow the first cancellation into its block.
          for (const each of later) if (each.turnedAway !== undefined) yield* Effect.ignore(each.offer(true))
        }
      }
    })
  }
}
