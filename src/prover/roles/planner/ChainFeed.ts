/**
 * Feeds the planner with the ledger's blocks, and with L1's tip and checkpoints.
 */
import { Clock, Effect, FiberHandle, type Scope, Stream } from "effect"
import { followBlocks } from "../../../chains/ledger/Follower.ts"
import { LedgerSource } from "../../../chains/ledger/LedgerSource.ts"
import { BlockNumber } from "../../../domain/Amount.ts"
import type { BlockRef, Header } from "../../../domain/Block.ts"
import type { Checkpoint } from "../../../domain/Checkpoint.ts"
import { noAssignment } from "../../../domain/contracts/Assignment.ts"
import { trackFailure } from "../../../platform/telemetry/LastingFailure.ts"
import { measureLedgerDelay } from "../../../platform/telemetry/Measures.ts"
import { reached } from "../../../platform/telemetry/Traces.ts"
import { ProofSystem } from "../../../proofs/ProofSystem.ts"
import { Store } from "../../store/Store.ts"
import type { L1View } from "../CheckpointWatcher.ts"
import type { Planning } from "./Planning.ts"

/** A ledger that is away fails at least this often, in milliseconds. */
const awayFor = 45_000

interface Sources {
  readonly ledger: LedgerSource["Service"]
  readonly store: Store["Service"]
  readonly proofs: ProofSystem["Service"]
  /** The fiber that reads the ledger. */
  readonly reader: FiberHandle.FiberHandle<void>
}

export class ChainFeed {
  readonly #planning: Planning["parts"]
  readonly #sources: Sources
  /** When the ledger last failed to give its blocks. That has an alarm of its own. */
  #failedAt = Number.NEGATIVE_INFINITY
  readonly #mismatch = trackFailure<string>({
    what: "find L1's checkpoint in the ledger",
    // After a long stop, it takes a while to read the ledger.
    reportAfter: "5 minutes",
    alarm: (reason) => ({ _tag: "LedgerUnavailable", reason })
  })

  constructor({ parts }: Planning, sources: Sources) {
    this.#planning = parts
    this.#sources = sources
  }

  static make(planning: Planning): Effect.Effect<ChainFeed, never, LedgerSource | Store | ProofSystem | Scope.Scope> {
    const sources = Effect.all({ ledger: LedgerSource, store: Store, proofs: ProofSystem, reader: FiberHandle.make<void>() })
    return Effect.map(sources, (made) => new ChainFeed(planning, made))
  }

  /** Fails when the reader of the ledger does. */
  join(): Effect.Effect<void, unknown> {
    return FiberHandle.join(this.#sources.reader)
  }

  /** Loads the proofs and blocks beyond a tip from the store and the ledger. */
  readonly startAt = Effect.fnUntraced(function*(this: ChainFeed, tip: BlockRef) {
    const { asked, planner } = this.#planning
    const { ledger, proofs, reader, store } = this.#sources
    yield* store.keepProofsOf(proofs.id, proofs.verifyingKeys)
    const stored = yield* store.proofsBeyond(tip.number, proofs.id)
    yield* asked.setAside()
    planner.startOver(tip, stored)
    const blocks = followBlocks(ledger, {
      from: () => BlockNumber.make(planner.tip.number + 1),
      onTrouble: (reason) =>
        Effect.map(Clock.currentTimeMillis, (now) => {
          this.#failedAt = reason === null ? Number.NEGATIVE_INFINITY : now
        })
    })
    yield* FiberHandle.run(reader, Stream.runForEach(blocks, (block) => this.#grow(block)))
  })

  readonly hearL1 = Effect.fnUntraced(function*(this: ChainFeed, view: L1View) {
    const { assignment = noAssignment, checkpoints, payments = [], protocolReserve, settlementFund, tip } = view
    const now = yield* Clock.currentTimeMillis
    const { pace, planner } = this.#planning
    planner.setReserve(protocolReserve, settlementFund)
    planner.register(checkpoints.map(({ checkpoint: { number }, registeredAt }) => ({ number, registeredAt })))
    if (planner.hashAt(tip.number) === tip.hash) planner.hearPayments(payments, now)
    if (tip.hash !== planner.tip.hash) yield* this.#moveTip(tip)
    planner.assign(assignment, now)
    yield* pace.soon
    yield* this.#compare(checkpoints[0]?.checkpoint, yield* Clock.currentTimeMillis)
  })

  readonly #grow = Effect.fnUntraced(function*(this: ChainFeed, block: Header) {
    const { pace, planner } = this.#planning
    planner.grow(block, yield* Clock.currentTimeMillis)
    yield* measureLedgerDelay(block.timestamp)
    yield* reached("seen", [block.hash], 1_000 * Number(block.timestamp))
    yield* pace.soon
  })

  readonly #moveTip = Effect.fnUntraced(function*(this: ChainFeed, to: BlockRef) {
    const { pace, planner, pool } = this.#planning
    const isForward = to.number > planner.tip.number
    // After L1 dropped an update, its blocks and proofs are read again. If the tip is beyond the ledger's head,
    // no known block continues it, so the planner starts over as well. So it does at a false tip (ST-11).
    if (isForward && planner.hashAt(to.number) === to.hash) planner.settle(to)
    else yield* this.startAt(to)
    if (isForward) yield* pool.settled({ upTo: to.number })
    yield* pace.soon
  })

  /** If the ledger lacks the oldest checkpoint beyond the tip, L1 settles nothing that this node proves. */
  #compare(oldest: Checkpoint | undefined, now: number): Effect.Effect<void> {
    if (oldest === undefined || now < this.#failedAt + awayFor) return this.#mismatch.clear
    const hash = this.#planning.planner.hashAt(oldest.number)
    if (hash === oldest.blockHash) return this.#mismatch.clear
    const difference = hash === undefined ? "does not have that block" : "has another block with that number"
    return this.#mismatch.record(`L1 has a checkpoint of block ${oldest.number}, and the ledger ${difference}`)
  }
}
