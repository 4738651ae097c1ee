/**
 * Reads the events for a summary, with as many of the vault's deposits as spam leaves readable.
 *
 * Deposits show who pays for the rollup, and `Reserved` shows what updates add to the protocol reserve. But any account
 * can emit both for gas alone. So after a flood, the reader requests only the payments of the known accounts.
 *
 * Example: block 100 has 10,000 empty deposits. Up to block 164, the reader gets the poster's payments by a request of
 * their own. The estimate of the reserve counts each update in those blocks as an average one.
 */
import { Effect, Result } from "effect"
import { unspammableKinds } from "../../chains/l1/logs/OversizedBlocks.ts"
import { type EventKind, LogsSkipped } from "../../chains/l1/logs/Events.ts"
import type { L1Unavailable } from "../../chains/l1/L1.ts"
import type { LogSource } from "../../chains/l1/logs/LogRetention.ts"
import type { BlockRange } from "../../domain/outbox/EarningsQuorum.ts"
import { type Events, only } from "./WindowActivity.ts"

export interface DepositSources extends Pick<LogSource, "events"> {
  /** The `Funded` events of the accounts that are known to pay. */
  readonly payments: (range: BlockRange) => Effect.Effect<Events, L1Unavailable>
}

const ofWork: ReadonlyArray<EventKind> = [
  ...unspammableKinds,
  "RunBooked",
  "Credited",
  "PotShort",
  "Released",
  "Lapsed"
]

/** The number of L1 blocks after a flood in which unknown accounts' deposits are not requested. */
const pause = 64

/**
 * Returns the maximum number of deposits to keep. A poster makes two for each checkpoint, and more would push other
 * events out of the window.
 */
const maxDeposits = (blocks: number): number => 16 + 2 * blocks

/** Returns an event reader that includes the vault's deposits, or only those of known payers during a flood. */
export const withDeposits = ({ events, payments }: DepositSources): LogSource["events"] => {
  let crowd: BlockRange = { from: 0, to: -1 }

  const readKnownPayersOnly = Effect.fnUntraced(function*(range: BlockRange): Effect.fn.Return<Events, L1Unavailable> {
    const work = yield* events(range.from, range.to, ofWork)
    const paid = yield* Effect.orElseSucceed(payments(range), (): Events => [])
    const notes = only(work, "StateUpdated").map(({ at }) => new LogsSkipped({ at, onlyDeposits: true }))
    const kept = paid.slice(-maxDeposits(range.to - range.from + 1))
    return [...notes, ...work, ...kept].toSorted((one, other) => one.at.block - other.at.block)
  })

  return Effect.fnUntraced(function*(from, to) {
    if (from <= crowd.to && to >= crowd.from) return yield* readKnownPayersOnly({ from, to })
    const all = yield* Effect.result(events(from, to, [...ofWork, "Funded", "Reserved"]))
    if (Result.isFailure(all) && all.failure.tooLarge !== true) return yield* all.failure
    if (Result.isSuccess(all)) {
      const isWhole = only(all.success, "LogsSkipped").length === 0
      if (isWhole && only(all.success, "Funded").length <= maxDeposits(to - from + 1)) return all.success
    }
    const found = yield* readKnownPayersOnly({ from, to })
    crowd = { from, to: to + pause }
    return found
  })
}
