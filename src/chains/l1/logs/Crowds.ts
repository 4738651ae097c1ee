/**
 * Reads past an L1 block that has more logs than a provider returns, or than a program should keep.
 *
 * Any account can fill a block with 80,000 logs of the rollup's contracts. A higher limit is no cure, because providers
 * have their own. So each reader asks only for the kinds that it needs. A stranger can multiply some of those too, with
 * bonds or while the vault has debts. Of such a block, the reader gets only the scarce kinds, after a `LogsSkipped`.
 *
 * Invariant: a scarce event is never skipped. So a provider that refuses logs hides no revert, vote or upgrade.
 * Lag and rate limits never cause a skip. The view and the stream of settlements read a skipped block again later.
 *
 * Example: block 100 has an update, and 30,000 payments of 2 wei for a debt. The provider refuses its logs, but gives
 * the scarce ones. The view folds the update, and takes the credits and debts from the contracts' state.
 */
import { Effect, Option } from "effect"
import { type EventKind, type L1Event, L1Position, LogsSkipped, unknownTransaction } from "./Events.ts"
import { type L1, L1Unavailable } from "../L1.ts"

type Port = Pick<L1["Service"], "block" | "events">
type Events = ReadonlyArray<L1Event>

/** Each of these needs a certificate, a proof or a quorum, or comes once for such an event. */
export const scarceKinds: ReadonlyArray<EventKind> = [
  "CheckpointRegistered",
  "ValidatorSetChanged",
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

/** A stranger can repeat these. `Credited` is not listed, because it is repeated only together with `DebtPaid`. */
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

/** A view keeps the events of up to 128 blocks. The poster's own `payDebts` covers at most 256 debts. */
export const mostRepeated = 512

/**
 * A refusal that does not name the size may be a passing fault. So it must recur so many times in a row, each time with
 * an answer for the scarce kinds and for a neighbour. Within so many `blocks` of a skipped one, fewer refusals suffice,
 * or a reader would fall behind in a long crowd.
 */
const patience = { refusals: 4, inCrowd: 2, blocks: 64 }

/** The distances of the blocks that show whether a provider serves a request. The nearest ones may be crowded, too. */
const neighbours = [-1, 1, -200]

const onlyScarce = (at: L1Position, events: Events): Events => {
  const scarce = events.filter(({ _tag }) => scarceKinds.includes(_tag))
  return [new LogsSkipped({ at }), ...scarce]
}

/** Skips the blocks with too many events to keep. */
const withoutCrowds = (events: Events): Events => {
  if (events.length <= mostRepeated) return events
  const blocks = [...Map.groupBy(events, ({ at }) => at.block).values()]
  return blocks.flatMap((block) => {
    const repeated = block.filter(({ _tag }) => repeatable.has(_tag))
    return repeated.length > mostRepeated ? onlyScarce(block[0]!.at, block) : block
  })
}

const positionOf = Effect.fnUntraced(function*(l1: Port, block: number): Effect.fn.Return<L1Position, L1Unavailable> {
  const header = Option.getOrUndefined(yield* l1.block(block))
  if (header === undefined) {
    return yield* new L1Unavailable({ operation: "eth_getBlockByNumber", reason: `the provider lacks block ${block}` })
  }
  return new L1Position({ block, blockHash: header.hash, timestamp: header.timestamp, transaction: unknownTransaction })
})

/** Passes a block that providers refuse. A refused range still fails, and its caller narrows it down to that block. */
export const passingRefusals = (l1: Port): Port["events"] => {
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
    const scarce = yield* l1.events(block, block, scarceKinds)
    if (refusal.tooLarge !== true) {
      const isInCrowd = Math.abs(block - lastSkipped) <= patience.blocks
      const others = neighbours.map((distance) => Math.max(block + distance, 0))
      const answers = Effect.isSuccess(Effect.firstSuccessOf(others.map((other) => l1.events(other, other, kinds))))
      if (isInCrowd || (yield* answers)) refused = { block, times }
      if (refused.times < (isInCrowd ? patience.inCrowd : patience.refusals)) return yield* refusal
    }
    refused = { block, times: 0 }
    lastSkipped = block
    return onlyScarce(scarce[0]?.at ?? (yield* positionOf(l1, block)), scarce)
  })

  return (from, to, kinds) => {
    const hasRepeatable = kinds?.some((kind) => !scarceKinds.includes(kind)) ?? true
    const maySkip = ({ historyMissing, logsUnusable }: L1Unavailable): boolean => {
      return from === to && hasRepeatable && historyMissing !== true && logsUnusable !== true
    }
    return Effect.catchIf(l1.events(from, to, kinds), maySkip, (error) => skip(from, kinds, error))
  }
}

/** Also passes a block that providers return, but whose events are too many to keep. */
export const passingCrowds = (l1: Port): Port["events"] => {
  const events = passingRefusals(l1)
  return (from, to, kinds) => Effect.map(events(from, to, kinds), withoutCrowds)
}

/** One provider's own events. It cannot skip a block alone: one that it finds too large is read from all providers. */
export const aloneOrAll = (alone: Port["events"], all: Port["events"]): Port["events"] => (from, to, kinds) =>
  Effect.catchIf(alone(from, to, kinds), ({ tooLarge }) => tooLarge === true && from === to, () => all(from, to, kinds))
