/**
 * Reads past an L1 block that has more logs than a provider returns, or than a program should keep.
 *
 * Any account can fill a block with 80,000 logs of the rollup's contracts. A higher limit does not help, because
 * providers have their own. So each reader asks only for the kinds that it needs. An attacker can multiply some of
 * those too, with bonds or while the vault has debts. Of such a block, the reader gets a `LogsSkipped`, and then only
 * the kinds that cannot be spammed.
 *
 * Invariant: an event of those kinds is never skipped. So a provider that refuses logs hides no revert, vote or
 * upgrade. Lag and rate limits never cause a skip. The view and the stream of settlements read a skipped block again
 * later.
 *
 * Example: block 100 has an update, and 30,000 payments of 2 wei for a debt. The provider refuses its logs, but returns
 * the update alone. The view applies the update, and takes the credits and debts from the contracts' state.
 */
import { Effect, Option } from "effect"
import { type EventKind, type L1Event, L1Position, LogsSkipped, unknownTransaction } from "./Events.ts"
import { type L1, L1Unavailable } from "../L1.ts"

type Port = Pick<L1["Service"], "block" | "events">
type Events = ReadonlyArray<L1Event>

/** The events that no one can spam. Each needs a certificate, a proof or a quorum, or comes once with such an event. */
export const unspammableKinds: ReadonlyArray<EventKind> = [
  "CheckpointRegistered",
  "ValidatorSetChanged",
  "SchemeNamed",
  "RevertAnnounced",
  "CheckpointsReverted",
  "StateUpdated",
  "UpdatedInTurn",
  "RedundancyOpened",
  "RedundancyProven",
  "SuccessorNamed",
  "SuccessorInstalled",
  "VerifierSwitchedOff",
  "Resumed",
  "MultiplierRaised",
  "PetitionCarried"
]

/**
 * The events that anyone can repeat. `Credited` is not listed, because it is repeated only together with `DebtPaid`.
 */
const repeatable: ReadonlySet<EventKind> = new Set<EventKind>([
  "Funded",
  "DebtPaid",
  "Claimed",
  "ProverRegistered",
  "ProverLeft",
  "BondReturned",
  "RunBooked",
  "Flagged"
])

/**
 * The maximum number of repeatable events in a block that is not skipped. A view keeps the events of up to 128 blocks,
 * and the poster's own `payDebts` covers at most 256 debts.
 */
export const maxRepeatedEvents = 512

/**
 * How many refusals in a row make a reader skip a block, if the provider does not say that the answer is too large.
 *
 * Such a refusal may be a temporary fault. So it counts only if the provider answers for the unspammable kinds and for
 * a neighbouring block. Within `blocks` of a skipped block, `inCrowd` refusals suffice, or a reader would fall behind
 * during a long attack.
 */
const refusalsBeforeSkip = { refusals: 4, inCrowd: 2, blocks: 64 }

/**
 * The distances of the blocks that show whether a provider serves a request. The nearest ones may be oversized, too.
 */
const neighbours = [-1, 1, -200]

/** Keeps only a block's unspammable events, after a `LogsSkipped` marker. */
const keepUnspammable = (at: L1Position, events: Events): Events => {
  const scarce = events.filter(({ _tag }) => unspammableKinds.includes(_tag))
  return [new LogsSkipped({ at }), ...scarce]
}

/** Skips the blocks with too many events to keep. */
const withoutOversizedBlocks = (events: Events): Events => {
  if (events.length <= maxRepeatedEvents) return events
  const blocks = [...Map.groupBy(events, ({ at }) => at.block).values()]
  return blocks.flatMap((block) => {
    const repeated = block.filter(({ _tag }) => repeatable.has(_tag))
    return repeated.length > maxRepeatedEvents ? keepUnspammable(block[0]!.at, block) : block
  })
}

/**
 * Fetches a block's header, and returns an event position in it with an unknown transaction. Fails if the provider
 * lacks the block.
 */
const fetchPosition = Effect.fnUntraced(
  function*(l1: Port, block: number): Effect.fn.Return<L1Position, L1Unavailable> {
    const header = Option.getOrUndefined(yield* l1.block(block))
    if (header === undefined) {
      return yield* new L1Unavailable({
        operation: "eth_getBlockByNumber",
        reason: `the provider lacks block ${block}`
      })
    }
    return new L1Position({
      block,
      blockHash: header.hash,
      timestamp: header.timestamp,
      transaction: unknownTransaction
    })
  }
)

/**
 * Wraps `l1.events` so that it skips a single block whose logs the providers refuse. A refused range still fails, and
 * its caller narrows it down to that block.
 */
export const skipRefusedBlocks = (l1: Port): Port["events"] => {
  let refused = { block: -1, times: 0 }
  let lastSkipped = Number.NEGATIVE_INFINITY

  const skip = Effect.fnUntraced(function*(
    block: number,
    kinds: ReadonlyArray<EventKind> | undefined,
    refusal: L1Unavailable
  ): Effect.fn.Return<Events, L1Unavailable> {
    const times = refused.block === block ? refused.times + 1 : 1
    refused = { block, times: 0 }
    if (refusal.mayPass === true) return yield* refusal
    const scarce = yield* l1.events(block, block, unspammableKinds)
    if (refusal.tooLarge !== true) {
      const isInCrowd = Math.abs(block - lastSkipped) <= refusalsBeforeSkip.blocks
      const others = neighbours.map((distance) => Math.max(block + distance, 0))
      const answers = Effect.isSuccess(Effect.firstSuccessOf(others.map((other) => l1.events(other, other, kinds))))
      if (isInCrowd || (yield* answers)) refused = { block, times }
      if (refused.times < (isInCrowd ? refusalsBeforeSkip.inCrowd : refusalsBeforeSkip.refusals)) return yield* refusal
    }
    refused = { block, times: 0 }
    lastSkipped = block
    return keepUnspammable(scarce[0]?.at ?? (yield* fetchPosition(l1, block)), scarce)
  })

  return (from, to, kinds) => {
    const hasRepeatable = kinds?.some((kind) => !unspammableKinds.includes(kind)) ?? true
    const maySkip = ({ historyMissing, logsUnusable }: L1Unavailable): boolean => {
      return from === to && hasRepeatable && historyMissing !== true && logsUnusable !== true
    }
    return Effect.catchIf(l1.events(from, to, kinds), maySkip, (error) => skip(from, kinds, error))
  }
}

/**
 * Wraps `l1.events` so that it skips blocks whose logs the providers refuse, and blocks with too many events to keep.
 */
export const skipOversizedBlocks = (l1: Port): Port["events"] => {
  const events = skipRefusedBlocks(l1)
  return (from, to, kinds) => Effect.map(events(from, to, kinds), withoutOversizedBlocks)
}

/**
 * Reads events from one provider. A block that it finds too large is read from all providers, because one provider
 * alone must not cause a skip.
 */
export const aloneOrAll = (alone: Port["events"], all: Port["events"]): Port["events"] => (from, to, kinds) =>
  Effect.catchIf(alone(from, to, kinds), ({ tooLarge }) => tooLarge === true && from === to, () => all(from, to, kinds))
