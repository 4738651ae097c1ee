/**
 * Decides how far a node trusts L1's `pending` block.
 *
 * That block holds what one provider's mempool would build, not what builders take. A rival's update in
 * it is usually included next, and a second update would only lose gas. But an update with too low a tip
 * stays there for hours, at no cost to its sender. So the pending block may delay a call for three slots,
 * and after that only the latest block counts.
 *
 * Example: a rival parks an update of blocks 1 to 8, and later replaces it by one of blocks 1 to 20. The
 * node's update is refused for 36 seconds from the first refusal on, whichever blocks it has by then.
 */
import { Clock, Effect, Option } from "effect"
import type { Turn } from "../../../domain/settling/Turn.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import { type Call, type CallRefused, type L1Unavailable, outOfGas } from "../L1.ts"

export type BlockTag = "latest" | "pending"

type Gas = Effect.Effect<bigint, CallRefused | L1Unavailable>

/** Ethereum's slot, in milliseconds. */
const slot = 12_000

/** How long a call waits for other accounts' pending transactions, in milliseconds. */
export const pendingWaitMs = 3 * slot

/**
 * The milliseconds after which a new refusal starts a new wait, because it comes from another rival. It does not apply
 * to updates.
 */
const forgottenAfter = 60 * 60_000

/** A series of refusals by the pending block. Times are those of `uptime`. */
interface Wait {
  readonly since: number
  readonly last: number
  /** For an update: the last settled block from which on the first refused update is useless (ST-1). */
  readonly uselessFrom: number | undefined
  readonly isOver: boolean
}

/** Returns the record of a wait that starts now, for a call that the pending block has just refused. */
const firstWait = (call: Call, now: number): Wait => ({
  since: now,
  last: now,
  uselessFrom: call.kind === "update" ? call.update.statement.to.number - call.update.tooFew : undefined,
  isOver: false
})

/**
 * Whether a call continues an earlier wait. For an update, that holds until a rival has settled its blocks, so a small
 * update beside a parked one starts no new wait.
 */
const isSameWait = ({ last, uselessFrom = 0 }: Wait, call: Call, now: number): boolean =>
  call.kind === "update" ? call.update.statement.from.number < uselessFrom : now - last < forgottenAfter

/** Simulates one account's calls against the pending block, and falls back to the latest block after three slots. */
export class DryRuns {
  readonly #waits = new Map<Call["kind"], Wait>()

  /**
   * Estimates a call's gas, or fails if it would revert.
   *
   * @param gasAt simulates the call in a block
   */
  run(call: Call, gasAt: (block: BlockTag) => Gas): Gas {
    return gasAt("pending").pipe(Effect.matchEffect({
      onSuccess: (gas) => this.#higherEstimate(call, gas, gasAt("latest")),
      onFailure: (error) => error._tag === "CallRefused" ? this.#onPendingRefusal(call, error, gasAt("latest")) : error
    }))
  }

  /**
   * Returns the higher of the pending and the latest estimate, because a parked update that overlaps makes the pending
   * one too low. Fails if the call runs out of gas in the latest block. Other refusals by that block do not count,
   * because a call may become valid only at the time of the next block.
   */
  #higherEstimate(call: Call, pending: bigint, atLatest: Gas): Gas {
    this.#waits.delete(call.kind)
    return atLatest.pipe(
      Effect.map((latest) => latest > pending ? latest : pending),
      Effect.catchTag("CallRefused", (refusal) => refusal.error === outOfGas ? refusal : Effect.succeed(pending))
    )
  }

  /** Fails with the pending block's refusal for three slots, and then estimates against the latest block. */
  #onPendingRefusal(call: Call, refusal: CallRefused, atLatest: Gas): Gas {
    return Effect.gen({ self: this }, function*() {
      const now = yield* uptime
      const known = this.#waits.get(call.kind)
      const wait = known !== undefined && isSameWait(known, call, now) ? { ...known, last: now } : firstWait(call, now)
      this.#waits.set(call.kind, wait)
      if (now - wait.since < pendingWaitMs) return yield* refusal
      const gas = yield* Effect.tapErrorTag(atLatest, "CallRefused", () => {
        return Effect.sync(() => this.#waits.delete(call.kind))
      })
      this.#waits.set(call.kind, { ...wait, isOver: true })
      if (!wait.isOver) {
        yield* Effect.logInfo(
          `the next ${call.kind} no longer gives way to a pending transaction that L1 does not include (${refusal.error})`
        )
      }
      return gas
    })
  }
}

/**
 * The race or turn of the block that would include an update. A parked update would seem to restart the race, and a
 * parked deregistration to change the holder. So the pending block only tells that the race or a turn has ended.
 *
 * @param fillsSlots whether the next block is at most a few slots away. A development chain may make none for hours.
 */
export const nextTurn = Effect.fnUntraced(function*(
  turnAt: (block: BlockTag) => Effect.Effect<Turn, L1Unavailable>,
  fillsSlots: boolean
): Effect.fn.Return<Turn, L1Unavailable> {
  const latest = yield* turnAt("latest")
  const soon = (yield* Clock.currentTimeMillis) + 2 * slot
  const mayEnd = Option.exists(latest.endsAt, (endsAt) => !fillsSlots || 1_000 * Number(endsAt) <= soon)
  if (!mayEnd) return latest
  const pending = yield* Effect.orElseSucceed(turnAt("pending"), () => latest)
  return pending.inFallback === latest.inFallback && pending.index === latest.index ? latest : pending
})
