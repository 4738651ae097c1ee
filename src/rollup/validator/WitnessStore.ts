/**
 * A validator's witness files. They are a cache of what its node can compute.
 *
 * The store makes the witness of each unsettled batch as soon as the batch exists. One that was made only on request
 * could come too late, because nodes soon delete the state that it needs. And anyone could keep the node executing old
 * blocks. A witness is made again:
 *
 * | if it is | which shows                                                                              |
 * | -------- | ---------------------------------------------------------------------------------------- |
 * | missing  | in the folder's list, each minute                                                        |
 * | damaged  | in its hash, after a download                                                            |
 * | faulty   | only to a prover. So while nothing settles, the next update's witnesses are all suspects |
 *
 * A suspect stays until the node has given a new one.
 */
import { Array, Effect, Result, Stream, SubscriptionRef } from "effect"
import { createHash } from "node:crypto"
import type { Rollup } from "../../chains/l1/RollupView.ts"
import { LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import type { BlockNumber } from "../../domain/Amount.ts"
import { minFreeBytes } from "../../platform/files/FreeSpace.ts"
import { observeIfWatched } from "../../platform/telemetry/Alarms.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { Wakeup } from "../../platform/time/Wakeup.ts"
import { headOf } from "../../chains/l1/view/Head.ts"
import type { StoredBytes } from "../ledger/LedgerServer.ts"
import { isDiskFull, type WitnessFolder } from "../ledger/WitnessFolder.ts"
import { Overlap } from "../sources/Concurrency.ts"
import { forked, type Source, type SourceFault } from "../sources/Source.ts"
import type { BatchMaker } from "./BatchMaker.ts"
import type { BatchStore, StoreFault } from "./BatchStore.ts"
import { blockIfAny, blocksAtOnce } from "./BlockReader.ts"
import { keptBatches } from "./PeerCopy.ts"

type Step<A = void> = Effect.fn.Return<A, StoreFault>

export interface WitnessParts {
  readonly source: Source
  readonly store: BatchStore
  readonly maker: Pick<BatchMaker, "refuseDropped">
  readonly folder: WitnessFolder
  readonly present: Effect.Effect<Rollup, StoreFault>
  /** The maximum number of batches in an update. */
  readonly maxBlocks: number
  /** Whether the rollup has no other validator from which provers could get a witness. */
  readonly isAlone?: () => boolean
  /** The milliseconds that a checkpoint may wait for its proofs while all is well. */
  readonly usualWait: (tip: number) => number
}

/** In milliseconds. */
const times = {
  /** Until a witness that failed is tried again, and until an idle store polls L1. */
  retry: 10_000,
  /** After a failure, until the next batch is tried. */
  pause: 200,
  /** Between two readings of the folder's list, or of one file. */
  inspection: 60_000,
  /** Without an update, until witnesses are suspects. It doubles, because a slow proof looks the same. */
  stall: { first: 180_000, longest: 900_000 }
}

/** The bytes that stay free for the databases. The next update may use more of the disk, because it frees the disk. */
const reserve = { usual: 1e9, nextUpdate: minFreeBytes }

export class WitnessStore {
  readonly #parts: WitnessParts
  readonly #wakeup = new Wakeup()
  readonly #overlap = new Overlap({ most: 4, bytes: 64e6 })
  /** When each batch failed last, the longest ago first. New batches go before them. */
  readonly #failed = new Map<number, number>()
  readonly #suspects = new Set<number>()
  /** The files that were downloaded, and those whose hash was checked since the last inspection. */
  readonly #downloaded = new Set<BlockNumber>()
  readonly #checked = new Set<number>()
  #inspectedAt = -Infinity
  #tip = -1
  #stall = { since: 0, patience: times.stall.first }

  constructor(parts: WitnessParts) {
    this.#parts = parts
  }

  /**
   * Returns the stored bytes of a batch's witness file. If the batch is unsettled, it schedules a check of the file's
   * hash.
   */
  readonly open = (number: BlockNumber): Effect.Effect<StoredBytes, LedgerUnavailable> =>
    Effect.gen({ self: this }, function*() {
      const { folder, maker, store } = this.#parts
      yield* maker.refuseDropped(number)
      const file = yield* store.fileOf(number)
      if (file === undefined) return yield* Effect.fail({ message: `it has no witness file of batch ${number}` })
      this.#downloaded.add(number)
      if (number > this.#tip && !this.#checked.has(number)) yield* this.#wakeup.notify
      const ranges = { file: file.gzip ?? file, from: (start: number) => folder.read(number, start) }
      return { bytes: folder.read(number), isGzip: file.gzip !== undefined, ranges }
    }).pipe(Effect.mapError(({ message }) => new LedgerUnavailable({ number, reason: message })))

  /** Makes missing witnesses for ever, and wakes up whenever the stored batches change. */
  run(): Effect.Effect<never, StoreFault> {
    const batches = Effect.andThen(this.#wakeup.follow(SubscriptionRef.changes(this.#parts.store.made)), Effect.never)
    return Effect.raceFirst(batches, this.#wakeup.loop(Effect.suspend(() => this.#round())))
  }

  /**
   * Makes a few of the witnesses that are missing, suspect or due for a retry. Returns the milliseconds until the next
   * round.
   */
  readonly #round = Effect.fnUntraced(function*(this: WitnessStore): Step<number> {
    const { present, store } = this.#parts
    yield* this.#follow(yield* present)
    yield* this.#inspect()
    const missing = new Set(yield* store.withoutFileAfter(Math.max(this.#tip, store.syncStatus.oldest)))
    for (const number of missing) this.#suspects.delete(number)
    for (const number of this.#failed.keys()) if (!missing.delete(number)) this.#failed.delete(number)
    if (this.#failed.size === 0) yield* observeIfWatched("witnesses", undefined)

    const now = yield* uptime
    const again = [...this.#failed].filter(([, at]) => now >= at + times.retry).map(([number]) => number)
    const fresh = [...missing].slice(0, this.#overlap.width)
    // Each kind gets its turn, so that a backlog does not keep the next update waiting.
    const urgent = again.filter((number) => this.#isOfNextUpdate(number))
    const due = new Set([...[...this.#suspects].slice(0, 1), ...urgent.slice(0, 1), ...fresh])
    for (const number of again.slice(0, this.#overlap.width - fresh.length)) due.add(number)
    if (due.size === 0) return (this.#failed.values().next().value ?? now) + times.retry - now
    const made = yield* Effect.forEach(due, (number) => this.#attempt(number), { concurrency: this.#overlap.width })
    return made.includes(false) ? times.pause : 0
  })

  /** Whether a batch is at most `maxBlocks` after the last settled one, so that the next update may need it. */
  #isOfNextUpdate(number: number): boolean {
    return number <= this.#tip + this.#parts.maxBlocks
  }

  /** Deletes old files when settlement advances, and marks the next update's witnesses as suspects when it stalls. */
  readonly #follow = Effect.fnUntraced(function*(this: WitnessStore, rollup: Rollup): Step {
    const { folder, maxBlocks, usualWait } = this.#parts
    const now = yield* uptime
    const tip = rollup.tip.number
    const head = headOf(rollup).number
    if (tip !== this.#tip) yield* folder.forgetBefore(tip - keptBatches)
    if (tip !== this.#tip || head <= tip) {
      this.#tip = tip
      this.#stall = { since: now, patience: Math.max(times.stall.first, usualWait(tip)) }
      this.#suspects.clear()
    } else if (now >= this.#stall.since + this.#stall.patience) {
      this.#stall = { since: now, patience: Math.min(2 * this.#stall.patience, times.stall.longest) }
      for (const number of Array.range(tip + 1, Math.min(head, tip + maxBlocks))) this.#suspects.add(number)
    }
  })

  /** Makes the database forget files that are missing or damaged. */
  readonly #inspect = Effect.fnUntraced(function*(this: WitnessStore): Step {
    const { folder, store } = this.#parts
    const now = yield* uptime
    if (now >= this.#inspectedAt + times.inspection) {
      this.#inspectedAt = now
      this.#checked.clear()
      const known = yield* store.withFileAfter(this.#tip)
      const listed = new Set(yield* Effect.orElseSucceed(folder.list, () => known))
      const gone = known.filter((number) => !listed.has(number))
      yield* Effect.forEach(gone, (number) => store.forgetFile(number))
    }
    for (const number of this.#downloaded) if (number <= this.#tip) this.#downloaded.delete(number)
    // Only a few in a round, so that an attacker's downloads hold up no new witness.
    const unchecked = [...this.#downloaded].filter((number) => !this.#checked.has(number))
    for (const number of unchecked.toSorted((one, other) => one - other).slice(0, 4)) {
      this.#downloaded.delete(number)
      this.#checked.add(number)
      const file = yield* store.fileOf(number)
      const hash = createHash("sha256")
      yield* Effect.ignore(Stream.runForEach(folder.read(number), (chunk) => Effect.succeed(hash.update(chunk))))
      if (file === undefined || `0x${hash.digest("hex")}` === (file.gzip ?? file).sha256) continue
      yield* Effect.logWarning(`the witness file of batch ${number} is missing or damaged, and is made again`)
      yield* store.forgetFile(number)
    }
  })

  /**
   * Makes one witness, and returns whether that succeeded. A failure raises `WitnessMissing`, unless the witness was
   * only a suspect.
   */
  readonly #attempt = Effect.fnUntraced(function*(this: WitnessStore, number: number): Step<boolean> {
    const isSuspect = this.#suspects.delete(number)
    const made = yield* Effect.result(this.#make(number))
    if (Result.isSuccess(made)) return true
    const { failure } = made
    this.#overlap.fail()
    if (failure._tag === "LedgerUnavailable" && isDiskFull(failure))
      yield* this.#parts.folder.forgetBefore(this.#tip + 1)
    if (isSuspect) return false
    this.#failed.delete(number)
    this.#failed.set(number, yield* uptime)
    const reason = `batch ${number}: ${failure._tag === "LedgerUnavailable" ? failure.reason : failure.message}`
    const stops = this.#failed.has(this.#tip + 1) && this.#parts.isAlone?.() === true
    yield* observeIfWatched("witnesses", { _tag: "WitnessMissing", reason, stops }, { isSample: true })
    return false
  })

  /** Fetches a batch's blocks and witness from the L2 node, and stores the file. */
  readonly #make = Effect.fnUntraced(function*(
    this: WitnessStore,
    number: number
  ): Effect.fn.Return<void, StoreFault | SourceFault | LedgerUnavailable> {
    const { folder, source, store } = this.#parts
    const [parent, batch] = yield* store.at(number - 1, number)
    if (parent === undefined || batch === undefined) return yield* forked("the batch was replaced")
    const heights = Array.range(batch.from ?? parent.height + 1, batch.height)
    const concurrency = this.#failed.has(number) ? 1 : blocksAtOnce
    const found = yield* Effect.forEach(heights, (height) => blockIfAny(source, height), { concurrency })
    const blocks = found.filter((block) => block !== undefined)
    const before = batch.from === undefined ? parent.header.transactionsRoot : blocks[0]?.parentHash
    const hashes = [before, ...blocks.map(({ hash }) => hash)]
    if (
      hashes.at(-1) !== batch.header.transactionsRoot || blocks.some(({ parentHash }, i) => parentHash !== hashes[i])
    ) {
      return yield* forked(blocks.length < found.length ? "the node lacks its blocks" : "the node has other blocks")
    }
    const keepFree = this.#isOfNextUpdate(number) ? reserve.nextUpdate : reserve.usual
    const file = yield* folder.put(batch.header.number, source.witness!(blocks), { gzip: true, keepFree })
    yield* store.putFile(batch, file)
    this.#overlap.succeed(file.size)
  })
}
