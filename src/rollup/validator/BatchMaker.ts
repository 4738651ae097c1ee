/**
 * Keeps a validator's batches in step with its node of the chain.
 *
 * Final blocks should never change, but nodes have faults. A validator that believed its database
 * for ever would stay on a fork after its node has left it. One that always believed its node would
 * drop good batches. So after each sign of a fork, the maker computes the batches again from the
 * last one that L1 has confirmed, and {@link mayReplace} decides about a difference.
 */
import { Duration, Effect, Result, SubscriptionRef } from "effect"
import type { L1Unavailable } from "../../chains/l1/L1.ts"
import type { Condition, ConditionCode } from "../../domain/Condition.ts"
import { type Batch, type BatchRules, closeBatch, offerBlock, type OpenBatch } from "../../domain/source/Batch.ts"
import { describeError } from "../../platform/errors/InnermostReason.ts"
import { observeIfWatched } from "../../platform/telemetry/Alarms.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { behind, forked, type Source, type SourceFault } from "../sources/Source.ts"
import type { BatchStore, StoreFault } from "./BatchStore.ts"
import type { FinalSignal } from "./FinalSignal.ts"

type Fault = SourceFault | StoreFault | L1Unavailable

export interface MakerParts {
  readonly rules: BatchRules & { readonly checkpointInterval: number }
  readonly source: Source
  readonly store: BatchStore
  readonly signal: FinalSignal
  readonly highestSigned: Effect.Effect<number, StoreFault>
  /** Tries to copy the batches up to L1's head from other validators. */
  readonly copyFromPeers: Effect.Effect<void, StoreFault>
}

/** How long L1 gets to confirm a batch, or to decide between two, in milliseconds. */
const patience = Duration.toMillis("5 minutes")

/** The node's blocks give another batch than the stored one, which L1 has not confirmed. */
interface Dispute {
  readonly number: number
  readonly isContradicted: boolean
  /** The numbers of L1's newest checkpoint, and of the highest one that this validator has signed. */
  readonly head: number
  readonly signed: number
  readonly lasted: number
}

/**
 * A signed batch gives way only to L1, because its certificate may be on its way there. An unsigned
 * one also gives way to a node that insists: L1 cannot decide while a quorum needs this validator.
 */
const mayReplace = ({ head, isContradicted, lasted, number, signed }: Dispute): boolean =>
  isContradicted || head >= Math.max(number, signed) || (signed < number && lasted >= patience)

const conditionOf = (fault: Fault): Condition =>
  fault._tag === "SourceFault"
    ? { _tag: fault.code, reason: fault.reason }
    : { _tag: "StepFailing", step: "make the next batch", failure: describeError(fault) }

/** Each condition has a source of its own, because each ends with another success. */
const see = (condition: Condition): Effect.Effect<void> => {
  return observeIfWatched(`batches: ${condition._tag}`, condition, { isSample: true })
}

const isOver = (...codes: ReadonlyArray<ConditionCode>): Effect.Effect<void> =>
  Effect.forEach(codes, (code) => observeIfWatched(`batches: ${code}`, undefined), { discard: true })

export class BatchMaker {
  readonly #parts: MakerParts
  /** The batch that the next one continues. While stored batches are computed again, it is not the newest. */
  #parent: Batch
  #open: OpenBatch | undefined
  /** The last stored batch to compute again. */
  #checkUpTo = 0
  #finalHeight = 0
  #highestRead = 0
  #disputedSince: number | undefined
  #lastConfirmed = { number: -1, at: 0 }

  constructor(parts: MakerParts) {
    this.#parts = parts
    this.#parent = parts.store.standing.newest
  }

  readonly run = Effect.fnUntraced(function*(this: BatchMaker): Effect.fn.Return<never, StoreFault> {
    const pause = Math.min(Duration.toMillis(this.#parts.rules.blockTime) / 2, 1_000)
    this.#goOnFrom(this.#parts.store.standing.newest)
    while (true) {
      const step = yield* Effect.result(this.#step())
      if (Result.isFailure(step)) yield* Effect.andThen(this.#recover(step.failure), Effect.sleep("2 seconds"))
      else if (step.success === "waiting") yield* Effect.sleep(Math.max(pause, 250))
    }
  })

  get #head(): number {
    return SubscriptionRef.getUnsafe(this.#parts.store.registered).number
  }

  #goOnFrom(parent: Batch, checkUpTo = this.#checkUpTo): void {
    this.#parent = parent
    this.#open = undefined
    this.#checkUpTo = checkUpTo
  }

  /** Reads one block. */
  readonly #step = Effect.fnUntraced(function*(this: BatchMaker): Effect.fn.Return<"read" | "waiting", Fault> {
    const { rules, signal, source, store } = this.#parts
    const { contradicted = Infinity } = store.standing
    if (this.#parent.header.number >= contradicted) return yield* forked(`L1 has a checkpoint of another batch ${contradicted}`)
    this.#doubtIfUnconfirmed(yield* uptime)

    const parent = this.#parent
    const { hash, height } = this.#open?.last ?? { hash: parent.header.transactionsRoot, height: parent.height }
    if (height >= this.#finalHeight) this.#finalHeight = yield* source.finalHeight
    if (height >= this.#finalHeight) return yield* Effect.as(this.#wait(), "waiting" as const)
    const block = yield* source.block(height + 1)
    yield* isOver("SourceDown")
    if (block.height > this.#highestRead) yield* isOver("SourceIdle")
    this.#highestRead = Math.max(this.#highestRead, block.height)
    if (block.parentHash !== hash) return yield* forked(`its block ${block.height} does not continue ${hash}`)

    const open = offerBlock(rules, parent.header, this.#open, block)
    if (!open.isComplete) this.#open = open
    else yield* this.#keep(closeBatch(rules, parent, open, yield* signal.multiplier(parent.header, open.last.timestamp)))
    return "read"
  })

  /** A node that told a wrong state for a while leaves no trace in later blocks. Only the missing quorum shows it. */
  #doubtIfUnconfirmed(now: number): void {
    const { confirmed, newest } = this.#parts.store.standing
    const { number } = confirmed.header
    const isSame = number === this.#lastConfirmed.number
    if (isSame && now < this.#lastConfirmed.at + patience) return
    this.#lastConfirmed = { number, at: now }
    const due = number + this.#parts.rules.checkpointInterval
    if (isSame && due <= newest.header.number && this.#parent.header.hash === newest.header.hash) this.#goOnFrom(confirmed, due)
  }

  #wait(): Effect.Effect<void, SourceFault> {
    const { header, height } = this.#parts.store.standing.newest
    const has = `its final block is ${this.#finalHeight}`
    if (this.#finalHeight < height) return Effect.fail(behind(`${has}, and this validator has had block ${height}`))
    if (header.number < this.#head) return Effect.fail(behind(`${has}, and L1 has a checkpoint of later blocks`))
    return Effect.andThen(this.#endAlarms(), see({ _tag: "SourceIdle", height: this.#finalHeight }))
  }

  readonly #keep = Effect.fnUntraced(function*(this: BatchMaker, batch: Batch): Effect.fn.Return<void, Fault> {
    const { store } = this.#parts
    const { hash, number } = batch.header
    const [stored] = yield* store.at(number)
    if (stored?.header.hash === hash) return this.#goOnFrom(number < this.#checkUpTo ? batch : store.standing.newest)
    if (stored !== undefined) yield* this.#dispute(number)
    yield* store.put([batch])
    yield* Effect.logInfo(`batch ${number} has the blocks ${this.#parent.height + 1} to ${batch.height}`)
    this.#goOnFrom(batch)
    yield* this.#endAlarms()
  })

  /** Fails unless the stored batch may be replaced. */
  readonly #dispute = Effect.fnUntraced(function*(this: BatchMaker, number: number): Effect.fn.Return<void, Fault> {
    const [now, signed] = [yield* uptime, yield* this.#parts.highestSigned]
    const { confirmed, contradicted } = this.#parts.store.standing
    const lasted = now - (this.#disputedSince ??= now)
    const dispute = { number, isContradicted: contradicted !== undefined, head: this.#head, signed, lasted }
    if (number <= confirmed.header.number || !mayReplace(dispute)) {
      return yield* forked(`its blocks give another batch ${number} than this validator has ${signed < number ? "stored" : "signed"}`)
    }
    yield* Effect.logWarning(`the node's blocks replace the batches from ${number} on, which L1 has not confirmed`)
  })

  #endAlarms(): Effect.Effect<void> {
    this.#disputedSince = undefined
    // A node that is always a minute late makes batches, too.
    const caughtUp = this.#parent.header.number < this.#head ? Effect.void : isOver("SourceBehind")
    return Effect.andThen(isOver("StepFailing", "SourceDown", "SourceForked", "SourcePruned"), caughtUp)
  }

  readonly #recover = Effect.fnUntraced(function*(this: BatchMaker, fault: Fault): Effect.fn.Return<void, StoreFault> {
    const { copyFromPeers, signal, store } = this.#parts
    const code = fault._tag === "SourceFault" ? fault.code : undefined
    yield* see(conditionOf(fault))
    if (code !== "SourceDown") yield* isOver("SourceDown")
    // The node may have been started again with fewer blocks.
    this.#finalHeight = 0
    if (code === "SourceForked") {
      signal.forget()
      this.#goOnFrom(store.standing.confirmed, Infinity)
    } else if (code === "SourcePruned" || (fault._tag === "L1Unavailable" && fault.historyMissing === true)) {
      yield* copyFromPeers
      this.#goOnFrom(store.standing.newest)
    }
  })
}
