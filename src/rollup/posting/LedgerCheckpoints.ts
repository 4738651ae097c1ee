/**
 * The checkpoints that wait in a ledger.
 */
import { Effect, Layer, Option, Pull, type Scope, Stream } from "effect"
import { BlockNumber } from "../../domain/Amount.ts"
import type { CertifiedCheckpoint, Checkpoint } from "../../domain/Checkpoint.ts"
import { checkpointsAtOnce } from "../../domain/CheckpointPace.ts"
import type { CheckpointId } from "../../domain/Hash.ts"
import { type Ledger, LedgerSource, type LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import { PostingGetters } from "./PostingGetters.ts"
import { CheckpointSource } from "./CheckpointSource.ts"
import { askAny } from "../../chains/ledger/Failover.ts"

/** A ledger's stream does not say where its backlog ends, so a pause of this length counts as the end. */
const backlogGap = "50 millis"

/** Waits for the ledger's first checkpoint after L1's head, and returns it with those that follow at once. */
const chainAfter = Effect.fnUntraced(function*(
  ledger: Ledger,
  head: number
): Effect.fn.Return<ReadonlyArray<CertifiedCheckpoint>, LedgerUnavailable, Scope.Scope> {
  const pull = yield* Stream.toPull(ledger.checkpoints(BlockNumber.make(head)))
  const chain = [...yield* Pull.catchDone(pull, () => Effect.succeed([]))]
  while (chain.length < checkpointsAtOnce) {
    const more = yield* Effect.orElseSucceed(Effect.timeout(pull, backlogGap), () => [])
    if (more.length === 0) break
    chain.push(...more)
  }
  return chain
})

/** Waits until the ledger has a checkpoint after a number that meets a condition. A failure only delays that. */
const untilLedgerHas = (
  ledger: Ledger,
  after: number,
  holds: (checkpoint: Checkpoint) => boolean
): Effect.Effect<void> =>
  ledger.checkpoints(BlockNumber.make(after)).pipe(
    Stream.filter(({ checkpoint }) => holds(checkpoint)),
    Stream.runHead,
    Effect.orElseSucceed(Option.none),
    Effect.tap((found) => Option.isSome(found) ? Effect.void : Effect.sleep("5 seconds")),
    Effect.repeat({ until: Option.isSome }),
    Effect.asVoid
  )

/** Builds a `CheckpointSource` that streams certified checkpoints from the sequencer's ledger. */
const make = Effect.fnUntraced(function*(
  interval: number | undefined
): Effect.fn.Return<CheckpointSource["Service"], never, LedgerSource | PostingGetters> {
  const ledger = yield* LedgerSource
  const getters = yield* PostingGetters
  const text = `a certified checkpoint from the ledger${ledger.name === undefined ? "" : ` at ${ledger.name}`}`
  let wait = { text, isIdle: true }
  let headNumber = 0
  /** The head for which a server has last given checkpoints. */
  let answeredHead: CheckpointId | undefined

  /**
   * Marks the wait as not idle once the ledger has the block `due`. A sequencer whose validators do not sign still
   * makes blocks.
   */
  const watchBlocks = (due: number): Effect.Effect<void> =>
    ledger.blocks(BlockNumber.make(due)).pipe(
      Stream.filter(({ number }) => number >= due),
      Stream.take(1),
      Stream.runForEach(() =>
        Effect.sync(() => wait = { text: `${text}, which has block ${due} already`, isIdle: false })
      ),
      Effect.ignore,
      Effect.delay("1 minute"),
      Effect.repeat({ while: () => wait.isIdle })
    )

  const after = Effect.fnUntraced(function*(head: CheckpointId) {
    wait = { text, isIdle: true }
    const number = headNumber = yield* getters.numberOf(head)
    if (interval !== undefined) yield* Effect.forkScoped(watchBlocks(number + 2 * interval))
    // L1's head has not moved since the first server's answer, so its checkpoints may be wrong.
    if (head === answeredHead) ledger.servers?.putLast(ledger.servers.inOrder()[0]!)
    answeredHead = undefined
    const chain = yield* chainAfter(ledger, number)
    answeredHead = head
    return chain
  }, Effect.scoped)

  const withdrawn = (chain: ReadonlyArray<Checkpoint>): Effect.Effect<void> =>
    untilLedgerHas(ledger, headNumber, ({ id, number }) => {
      return number > headNumber && number <= chain.at(-1)!.number && !chain.some((own) => own.id === id)
    })

  const confirmed = ({ id, number }: Checkpoint): Effect.Effect<void> => {
    return Effect.ignore(askAny(ledger, (server) => untilLedgerHas(server, number - 1, (own) => own.id === id)))
  }

  return { after, confirmed, withdrawn, wait: Effect.sync(() => wait) }
})

/**
 * Provides the certified checkpoints of a sequencer's ledger.
 *
 * @param interval the blocks between two checkpoints
 */
export const layerLedgerCheckpoints = (
  interval: number | undefined
): Layer.Layer<CheckpointSource, never, LedgerSource | PostingGetters> => Layer.effect(CheckpointSource, make(interval))
