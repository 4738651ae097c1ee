/**
 * What a `TxManager` remembers of its reverts, by the rules of `domain/outbox/Reverts.ts`. A kind of transaction is
 * a contract's function.
 *
 * Any account may register a checkpoint first, or make a payment need more gas. A pause after such reverts would let an
 * attacker stop the rollup. So a streak of reverts begins anew if the race is another one, or if L1's estimate has
 * risen above the limit that failed.
 */
import { Array, Clock, Effect } from "effect"
import {
  explainRevert,
  updateGasMargins,
  type GasMargins,
  marginFor,
  maxConsecutiveReverts,
  pauseEnd
} from "../../../domain/outbox/Reverts.ts"
import type { Margin } from "../../../domain/outbox/TransactionSize.ts"
import { observeIfWatched } from "../../../platform/telemetry/Alarms.ts"
import { L1StepFailed } from "./AccountSteps.ts"
import type { Included, TxCandidate } from "./Bidding.ts"

/** The consecutive reverts of one kind of transaction. */
export interface RevertStreak {
  readonly race: string | undefined
  readonly reverts: number
  readonly gasLimit: bigint
  readonly at: number
  readonly outOfGas: boolean
  /** Identifies the newest transaction, and says how it failed. */
  readonly reason: string
}

/**
 * How long a kind of transaction pauses after repeated reverts, in milliseconds. Checkpoints wait meanwhile, so the
 * pause does not grow.
 */
const pauseLength = 9 * 60_000

/** Returns the key under which a transaction's reverts are counted: its target address and function selector. */
const kindOf = ({ transaction: { data, to } }: TxCandidate): string => `${to} ${data.slice(0, 10)}`

/** Tracks each kind of transaction's reverts, widens its gas limit, and pauses it after three in a row. */
export class RevertStreaks {
  #lessons: GasMargins = {}
  readonly #rows = new Map<string, RevertStreak>()

  /** Returns the margin of the gas limit over the estimate, as learned from earlier transactions of this kind. */
  marginFor(candidate: TxCandidate, now: number): Margin {
    return marginFor(this.#lessons, kindOf(candidate), now)
  }

  /**
   * Returns the candidates that may be sent now, and fails if all of them pause. After a revert, only one transaction
   * of that kind is allowed, which shows whether the others would work.
   */
  allowedOf(wanted: ReadonlyArray<TxCandidate>): Effect.Effect<ReadonlyArray<TxCandidate>, L1StepFailed> {
    return Effect.flatMap(Clock.currentTimeMillis, (now) => {
      const tried = Array.dedupeWith(wanted, (a, b) => kindOf(a) === kindOf(b) && this.#streakOf(a) !== undefined)
      const pauses = tried.map((each) => this.#pauseOf(each, now))
      const allowed = tried.filter((_, index) => pauses[index] === undefined)
      return allowed.length === 0 && pauses[0] ? Effect.fail(pauses[0]) : Effect.succeed(allowed)
    })
  }

  /**
   * Records the receipts of transactions that were sent together, and returns the first revert. Later reverts of the
   * same kind only follow from that one.
   */
  readonly record = Effect.fnUntraced(function*(
    this: RevertStreaks,
    burst: ReadonlyArray<readonly [TxCandidate, Included | undefined]>
  ): Effect.fn.Return<RevertStreak | undefined> {
    const reverted = new Map<string, RevertStreak>()
    for (const [candidate, attempt] of burst) {
      if (attempt === undefined || reverted.has(kindOf(candidate))) continue
      const row = yield* this.#recordAttempt(candidate, attempt)
      if (row !== undefined) reverted.set(kindOf(candidate), row)
    }
    return [...reverted.values()][0]
  })

  /**
   * Returns the consecutive reverts of this kind of transaction. Undefined if there are none in the candidate's race.
   */
  #streakOf(candidate: TxCandidate): RevertStreak | undefined {
    const row = this.#rows.get(kindOf(candidate))
    return row?.race === candidate.race ? row : undefined
  }

  /**
   * Returns an error that says until when this kind of transaction pauses after reverts, or undefined if it does not.
   */
  #pauseOf(candidate: TxCandidate, now: number): L1StepFailed | undefined {
    const row = this.#streakOf(candidate)
    const end = row && pauseEnd(row.reverts, row.at, now, pauseLength)
    if (row === undefined || end === undefined) return undefined
    const reason = `it pauses until ${new Date(end).toISOString()}, after ${row.reverts} reverts: ${row.reason}`
    return new L1StepFailed({ step: candidate.step, reason })
  }

  /**
   * Updates the gas margin, the revert streak and the `PostingPaused` alarm from a receipt. Returns the streak, or
   * undefined after a success.
   */
  readonly #recordAttempt = Effect.fnUntraced(
    function*(this: RevertStreaks, candidate: TxCandidate, attempt: Included) {
      const { estimate, gasLimit, succeeded, transaction } = attempt
      const { race, step } = candidate
      const kind = kindOf(candidate)
      const at = yield* Clock.currentTimeMillis
      const before = this.#streakOf(candidate)
      const reverts = before !== undefined && estimate <= before.gasLimit ? before.reverts + 1 : 1
      this.#lessons = updateGasMargins(this.#lessons, kind, attempt, reverts > 1, at)
      const outOfGas = this.#lessons[kind]?.outOfGas === true
      const reason = explainRevert(transaction, outOfGas)
      if (succeeded) this.#rows.delete(kind)
      else this.#rows.set(kind, { race, reverts, gasLimit, at, outOfGas, reason })
      if (!succeeded) yield* (outOfGas ? Effect.logWarning : Effect.logInfo)(`${step}: ${reason}`)
      const isPaused = !succeeded && reverts >= maxConsecutiveReverts
      yield* observeIfWatched(kind, isPaused ? { _tag: "PostingPaused", step, reverts, reason } : undefined)
      return this.#rows.get(kind)
    }
  )
}
