/**
 * Keeps a validator's batches in step with its node of the chain.
 *
 * Final blocks should never change, but nodes have faults, and chains roll back. So L1 outranks the
 * node, and the node outranks the database. When the node has other blocks than a stored batch, the
 * validator offers nothing, and then:
 *
 * | the batch is       | it gives way                                                                   |
 * | ------------------ | ------------------------------------------------------------------------------ |
 * | not on L1          | after 30 seconds. If a late certificate brings it to L1, the store restores it |
 * | under a checkpoint | after L1 has reverted that checkpoint, and has finalized the revert            |
 * | settled            | never. The operators name a {@link Restart}                                    |
 */
import { Duration, Effect, Result } from "effect"
import type { L1Unavailable } from "../../chains/l1/L1.ts"
import type { Rollup } from "../../chains/l1/RollupView.ts"
import type { Condition, ConditionCode } from "../../domain/Condition.ts"
import { type Batch, type BatchRules, closeBatch, offerBlock, type OpenBatch } from "../../domain/source/Batch.ts"
import type { Pace } from "../../domain/source/Offer.ts"
import { inSeconds, type Restart, type SourceBlock } from "../../domain/source/SourceChain.ts"
import { firstDifference, rulesAt } from "../../domain/source/Terms.ts"
import { describeError } from "../../platform/errors/InnermostReason.ts"
import { observeIfWatched } from "../../platform/telemetry/Alarms.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { headOf } from "../../chains/l1/view/Head.ts"
import { behind, forked, isGone, type Source, type SourceFault } from "../sources/Source.ts"
import type { KnownTerms } from "../terms/KnownTerms.ts"
import type { BatchStore, StoreFault } from "./BatchStore.ts"
import { BlockReader } from "./BlockReader.ts"
import type { FinalSignal } from "./FinalSignal.ts"
import type { L1Follower } from "./L1Follower.ts"
import { compareWithNode, firstDropped } from "./NodeCheck.ts"
import { keptBatches } from "./PeerCopy.ts"

type Fault = SourceFault | StoreFault | L1Unavailable
type Step<A = void, E = Fault> = Effect.fn.Return<A, E>

export interface MakerParts {
  /** As the rollup was deployed. */
  readonly rules: BatchRules & Pace
  readonly terms: Pick<KnownTerms, "changes">
  readonly source: Source
  readonly store: BatchStore
  readonly signal: FinalSignal
  readonly follower: L1Follower
  readonly restart: Restart | undefined
  /** Tries to copy the batches up to L1's head from other validators. */
  readonly copyFromPeers: (rollup: Rollup) => Effect.Effect<void, StoreFault>
}

/** In milliseconds. */
const times = {
  /** Between two comparisons with the node. A rollback need not bring a new block that would show it. */
  comparison: 2_000,
  /** How long a node must insist on other blocks. */
  dispute: 30_000,
  /** How long L1 gets to confirm a batch, and the node to agree with L1. */
  patience: 300_000
}

export const makingBatches = "make the next batch"

/** Each condition has a source of its own, because each ends with another success. */
const see = (condition: Condition): Effect.Effect<void> => {
  // The next attempt at a node that is down may take minutes, and the alarm must not wait for it.
  return observeIfWatched(`batches: ${condition._tag}`, condition, { isSample: condition._tag !== "SourceDown" })
}

const isOver = (...codes: ReadonlyArray<ConditionCode>): Effect.Effect<void> =>
  Effect.forEach(codes, (code) => observeIfWatched(`batches: ${code}`, undefined), { discard: true })

export class BatchMaker {
  /** Whether the node had the newest batch when it last answered. */
  isInStep = false
  /** The reverts that it has dealt with. Until it has, a signature could bring an unprovable batch back. */
  generation = 0
  /** The first stored batch whose blocks the node has replaced. */
  #dropped: number | undefined
  readonly #parts: MakerParts
  readonly #reader: BlockReader
  /** The batch that the next one continues. While stored batches are computed again, it is not the newest. */
  #parent: Batch
  #open: OpenBatch | undefined
  /** The last stored batch to compute again. */
  #checkUpTo = 0
  #finalHeight = 0
  #highestRead = 0
  #comparedAt = -Infinity
  #disputedSince: number | undefined
  #contradictedSince: number | undefined
  #lastConfirmed = { number: -1, at: 0 }

  constructor(parts: MakerParts) {
    this.#parts = parts
    this.#reader = new BlockReader(parts.source)
    this.#parent = parts.store.standing.newest
  }

  readonly run = Effect.fnUntraced(function*(this: BatchMaker): Step<never, StoreFault> {
    const { follower, rules } = this.#parts
    const pause = Math.min(Duration.toMillis(rules.blockTime) / 2, 1_000)
    yield* this.#begin(yield* follower.present)
    while (true) {
      const step = yield* Effect.result(this.#step(yield* follower.present))
      if (Result.isFailure(step)) yield* Effect.andThen(this.#recover(step.failure), Effect.sleep("2 seconds"))
      else if (step.success === "waiting") yield* Effect.sleep(Math.max(pause, 250))
    }
  })

  /** Fails unless the node has a batch's blocks at this moment. The newest batch stands for one that it cannot know. */
  readonly confirm = Effect.fnUntraced(function*(this: BatchMaker, batch: Batch): Step<void, SourceFault> {
    const { source, store } = this.#parts
    const final = yield* source.finalHeight
    const own = batch.header.number < this.#restartedAt ? "no longer" : yield* compareWithNode(source, final, batch)
    const verdict = own === "no longer" ? yield* compareWithNode(source, final, store.standing.newest) : own
    if (verdict === "other") return yield* forked(`its node has another block ${batch.height}`)
    if (verdict !== "same") return yield* behind(`its node lacks block ${batch.height}`)
  })

  /** Provers get nothing to prove of a dropped batch. It may be valid, and no revert takes a settled batch back. */
  refuseDropped(number: number): Effect.Effect<void, SourceFault> {
    const isDropped = number >= (this.#dropped ?? Infinity)
    return isDropped ? Effect.fail(forked(`the chain's node has dropped batch ${this.#dropped}`)) : Effect.void
  }

  /** Batches before this number are of the chain before its restart, so the node is not asked about them. */
  get #restartedAt(): number {
    const { restart, store: { standing: { contradicted = Infinity, newest } } } = this.#parts
    return restart !== undefined && restart.batch <= Math.min(newest.header.number + 1, contradicted) ? restart.batch : 0
  }

  readonly #begin = Effect.fnUntraced(function*(this: BatchMaker, rollup: Rollup): Step<void, StoreFault> {
    const { copyFromPeers, restart, store } = this.#parts
    // It would take hours to compute a long history that no prover asks for.
    if (rollup.behind.number > store.standing.newest.header.number + keptBatches) yield* copyFromPeers(rollup)
    this.#goOnFrom(store.standing.newest)
    if (restart === undefined) return
    const next = Math.max(headOf(rollup).number, rollup.tip.number) + 1
    if (restart.batch > next) {
      yield* Effect.logWarning(
        `--restart-at names batch ${restart.batch}, but the first batch that L1 lacks is ${next}. ` +
          "The ledger keeps the batches in between, even if the chain has dropped them. Check BATCH:HEIGHT"
      )
    }
    const [stored] = yield* store.at(restart.batch)
    if (stored === undefined || stored.from === restart.height) return
    const fixed = yield* this.#lastFixed(rollup)
    if (fixed.header.number < restart.batch) return this.#goOnFrom(fixed)
    yield* Effect.logWarning(`--restart-at has no effect: L1 has another batch ${restart.batch}. Name a later one`)
  })

  #goOnFrom(parent: Batch, checkUpTo = this.#checkUpTo): void {
    this.#parent = parent
    this.#open = undefined
    this.#checkUpTo = checkUpTo
  }

  /** The newest batch that the node cannot replace. After a revert, the settled batch may be beyond L1's head. */
  readonly #lastFixed = Effect.fnUntraced(function*(this: BatchMaker, { tip }: Rollup): Step<Batch, StoreFault> {
    const { store } = this.#parts
    const beforeRestart = this.#restartedAt - 1
    const candidates = yield* store.at(tip.number, beforeRestart)
    const fixed = candidates.findLast(({ header }) => header.hash === tip.hash || header.number === beforeRestart)
    const { confirmed } = store.standing
    return fixed !== undefined && fixed.header.number > confirmed.header.number ? fixed : confirmed
  })

  /** Reads one block. */
  readonly #step = Effect.fnUntraced(function*(this: BatchMaker, rollup: Rollup): Step<"read" | "waiting"> {
    const { restart, signal, store, terms } = this.#parts
    if (terms.changes.length > store.changes.length) yield* this.#changeTerms(rollup)
    const { contradicted = Infinity } = store.standing
    if (this.#parent.header.number >= contradicted) return yield* forked(`L1 has a checkpoint of another batch ${contradicted}`)
    yield* this.#compareWithTip(rollup)
    yield* this.#doubtIfReverted(rollup)
    yield* this.#doubtIfUnconfirmed(rollup)

    const parent = this.#parent
    const from = restart?.batch === parent.header.number + 1 ? restart.height : undefined
    const block = yield* from === undefined ? this.#nextBlock() : this.#firstBlock(from)
    yield* isOver("SourceDown")
    if (block === undefined) return yield* Effect.as(this.#wait(rollup), "waiting" as const)
    if (block.height > this.#highestRead) yield* isOver("SourceIdle")
    this.#highestRead = Math.max(this.#highestRead, block.height)

    const rules = rulesAt(this.#parts.rules, store.changes, parent.header.number + 1)
    const open = offerBlock(rules, parent.header, this.#open, block)
    if (open.isComplete || from !== undefined) {
      const batch = closeBatch(rules, parent, open, yield* signal.multiplier(parent.header, open.last.timestamp))
      yield* this.#keep(from === undefined ? batch : { ...batch, from })
    } else this.#open = open
    return "read"
  })

  /**
   * A late change replaces the batches that L1 has not fixed. If it replaced none, each validator would start
   * the new terms at another batch. This way, all that have the list agree on what follows L1's newest checkpoint.
   */
  readonly #changeTerms = Effect.fnUntraced(function*(this: BatchMaker, rollup: Rollup): Step<void, StoreFault> {
    const { rules, store, terms: { changes } } = this.#parts
    const added = changes.slice(store.changes.length).map(({ fromBatch }) => fromBatch)
    const first = firstDifference(rules, store.changes, changes) ?? Infinity
    const newest = store.standing.newest.header.number
    const kept = Math.min(newest, Math.max(first - 1, (yield* this.#lastFixed(rollup)).header.number))
    yield* store.changeTerms(changes, kept)
    if (first <= this.#parent.header.number + 1) this.#goOnFrom(store.standing.newest)
    yield* Effect.logInfo(`has new terms from batch ${added.join(", ")} on`)
    if (kept < newest) {
      yield* Effect.logWarning(`the new terms came late, and replace the batches ${kept + 1} to ${newest}`)
    }
  })

  readonly #firstBlock = Effect.fnUntraced(function*(this: BatchMaker, height: number): Step<SourceBlock> {
    const { source } = this.#parts
    const final = yield* source.finalHeight
    if (final < height) return yield* behind(`its final block is ${final}, and --restart-at names block ${height}`)
    return inSeconds(yield* source.block(height))
  })

  readonly #nextBlock = Effect.fnUntraced(function*(this: BatchMaker): Step<SourceBlock | undefined> {
    const { source, store } = this.#parts
    const parent = this.#parent
    const last = this.#open?.last ?? { hash: parent.header.transactionsRoot, height: parent.height }
    const isDue = (yield* uptime) >= this.#comparedAt + times.comparison
    if (isDue || last.height >= this.#finalHeight) this.#finalHeight = yield* source.finalHeight
    if (isDue) {
      const verdict = yield* compareWithNode(source, this.#finalHeight, parent)
      if (verdict === "other") return yield* forked(`it has other blocks than batch ${parent.header.number}`)
      if (verdict === "same" && parent.header.hash === store.standing.newest.header.hash) this.#agree()
      this.#comparedAt = yield* uptime
    }
    return last.height < this.#finalHeight ? yield* this.#reader.after(last, this.#finalHeight) : undefined
  })

  #agree(): void {
    this.isInStep = true
    this.#dropped = undefined
    this.#disputedSince = undefined
  }

  /** A node that told a wrong state for a while leaves no trace in later blocks. Only the missing quorum shows it. */
  readonly #doubtIfUnconfirmed = Effect.fnUntraced(function*(this: BatchMaker, rollup: Rollup): Step {
    const { rules, store: { standing: { confirmed, newest } } } = this.#parts
    const { number } = confirmed.header
    const now = yield* uptime
    const isSame = number === this.#lastConfirmed.number
    if (isSame && now < this.#lastConfirmed.at + times.patience) return
    this.#lastConfirmed = { number, at: now }
    const isDue = number + rules.checkpointInterval <= newest.header.number
    if (!isSame || !isDue || this.#parent.header.hash !== newest.header.hash) return
    yield* this.#computeAgain(rollup)
  })

  /** After a revert, no checkpoint may be left to show that L1 has settled another batch than the stored one. */
  readonly #compareWithTip = Effect.fnUntraced(function*(this: BatchMaker, { tip }: Rollup): Step {
    const { store } = this.#parts
    if (tip.number <= store.standing.confirmed.header.number || tip.number > this.#parent.header.number) return
    const [own] = yield* store.at(tip.number)
    if (own?.header.hash === tip.hash) return
    const isRestored = yield* store.restore(tip.hash)
    if (isRestored || this.#restartedAt <= tip.number) return yield* forked(`L1 has settled another batch ${tip.number}`)
  })

  /** If a quorum's nodes had the same fault, only the missing proof shows it. */
  readonly #doubtIfReverted = Effect.fnUntraced(function*(this: BatchMaker, rollup: Rollup): Step {
    if (rollup.generation !== this.generation && rollup.reverts.at(-1)?.event.head === headOf(rollup).id) {
      this.isInStep = false
      this.#comparedAt = -Infinity
      yield* this.#computeAgain(rollup)
    }
    this.generation = rollup.generation
  })

  /** Checks the batches that the next checkpoint or update may cover. A taken number moves that checkpoint on. */
  readonly #computeAgain = Effect.fnUntraced(function*(this: BatchMaker, rollup: Rollup): Step {
    const { rules, signal } = this.#parts
    const fixed = yield* this.#lastFixed(rollup)
    this.#reader.forget()
    signal.forget()
    const last = fixed.header.number + 2 * Math.max(rules.checkpointInterval, rules.maxBlocks)
    this.#goOnFrom(fixed, this.#dropped === undefined ? last : Infinity)
  })

  #wait(rollup: Rollup): Effect.Effect<void, SourceFault> {
    const { header, height } = this.#parts.store.standing.newest
    const has = `its final block is ${this.#finalHeight}`
    if (this.#finalHeight < height) return Effect.fail(behind(`${has}, and this validator has had block ${height}`))
    if (header.number < headOf(rollup).number) return Effect.fail(behind(`${has}, and L1 has a checkpoint of later blocks`))
    const ended = this.#parent.header.hash === header.hash ? this.#endAlarms(rollup) : Effect.void
    return Effect.andThen(ended, see({ _tag: "SourceIdle", height: this.#finalHeight }))
  }

  readonly #keep = Effect.fnUntraced(function*(this: BatchMaker, batch: Batch): Step {
    const { follower, store } = this.#parts
    const { hash, number } = batch.header
    const [stored] = yield* store.at(number)
    if (stored?.header.hash === hash) return this.#goOnFrom(number < this.#checkUpTo ? batch : store.standing.newest)
    const rollup = yield* follower.present
    if (stored !== undefined) yield* this.#dispute(rollup, number)
    yield* store.put([batch])
    // A chain that has rolled back may need days to reach its former height.
    if (stored !== undefined) this.#highestRead = 0
    yield* Effect.logInfo(`batch ${number} has the blocks ${batch.from ?? this.#parent.height + 1} to ${batch.height}`)
    this.#goOnFrom(batch)
    this.#agree()
    yield* this.#endAlarms(rollup)
  })

  /** Fails unless the stored batch may be replaced. */
  readonly #dispute = Effect.fnUntraced(function*(this: BatchMaker, rollup: Rollup, number: number): Step {
    const { follower, store } = this.#parts
    const now = yield* uptime
    const reason = `its blocks give another batch ${number} than this validator has stored`
    this.#disputedSince ??= now
    if (number <= (yield* this.#lastFixed(rollup)).header.number) return yield* forked(reason)
    if (store.standing.contradicted === undefined && headOf(rollup).number < number) {
      if (follower.finalGeneration < rollup.generation) return yield* forked(`${reason}, and L1's revert is not final yet`)
      if (now < this.#disputedSince + times.dispute) return yield* forked(reason)
    }
    yield* Effect.logWarning(`the node's blocks replace the batches from ${number} on, which L1 has not confirmed`)
  })

  #endAlarms(rollup: Rollup): Effect.Effect<void> {
    // A node that is always a minute late makes batches, too.
    const caughtUp = this.#parent.header.number < headOf(rollup).number ? Effect.void : isOver("SourceBehind")
    return Effect.andThen(isOver("StepFailing", "SourceForked", "SourcePruned", "SourceRestarted"), caughtUp)
  }

  readonly #recover = Effect.fnUntraced(function*(this: BatchMaker, fault: Fault): Step<void, StoreFault> {
    const { copyFromPeers, follower, store } = this.#parts
    const code = fault._tag === "SourceFault" ? fault.code : undefined
    if (code === "SourceForked" || code === "SourceBehind" || code === "SourceRestarted") this.isInStep = false
    if (code !== "SourceDown") yield* isOver("SourceDown")
    this.#comparedAt = -Infinity
    this.#reader.forget()
    const rollup = yield* follower.present
    if (yield* store.restoreRegistered()) this.#goOnFrom(store.standing.newest)

    if (fault._tag !== "SourceFault") yield* see({ _tag: "StepFailing", step: makingBatches, failure: describeError(fault) })
    else if (fault.code === "SourceForked") yield* this.#findFork(rollup, fault.reason)
    else yield* see({ _tag: fault.code, reason: fault.reason })

    if (fault._tag === "SourceFault" ? isGone(fault) : fault._tag === "L1Unavailable" && fault.historyMissing) {
      yield* copyFromPeers(rollup)
      this.#goOnFrom(store.standing.newest)
    }
  })

  /** Says where the node has left the stored batches, and goes back to compute them again from there. */
  readonly #findFork = Effect.fnUntraced(function*(this: BatchMaker, rollup: Rollup, sign: string): Step<void, StoreFault> {
    const { signal, source, store } = this.#parts
    const search = firstDropped(source, store, Math.max(rollup.tip.number, this.#restartedAt))
    this.#dropped = yield* Effect.catchTag(search, "SourceFault", () => Effect.succeed(this.#dropped))
    const first = Math.min(this.#dropped ?? Infinity, store.standing.contradicted ?? Infinity)
    const where = first <= rollup.tip.number ? "has settled" : "has a checkpoint of"
    const isOnL1 = first <= Math.max(rollup.tip.number, headOf(rollup).number)
    const reason = isOnL1 ? `it contradicts batch ${first}, which L1 ${where}` : sign
    yield* see({ _tag: "SourceForked", reason })

    yield* this.#copyIfLost(rollup)
    signal.forget()
    const fixed = yield* this.#lastFixed(rollup)
    // The batch before a dropped one may have ended because a dropped block did not fit in.
    const [sound] = this.#dropped === undefined || isOnL1 ? [] : yield* store.at(this.#dropped - 2)
    this.#goOnFrom(sound !== undefined && sound.header.number > fixed.header.number ? sound : fixed, Infinity)
  })

  /** After a rollback or a restart, L1 may have batches that no node's blocks give any more. */
  readonly #copyIfLost = Effect.fnUntraced(function*(this: BatchMaker, rollup: Rollup): Step<void, StoreFault> {
    const { copyFromPeers, restart, store } = this.#parts
    const now = yield* uptime
    const lacksHead = store.standing.confirmed.header.number < headOf(rollup).number
    this.#contradictedSince = lacksHead ? this.#contradictedSince ?? now : undefined
    const isBeforeRestart = store.standing.confirmed.header.number < (restart?.batch ?? 0)
    if (!isBeforeRestart && now < (this.#contradictedSince ?? now) + times.patience) return
    this.#contradictedSince = undefined
    yield* copyFromPeers(rollup)
  })
}
