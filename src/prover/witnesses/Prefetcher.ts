/**
 * Downloads the next block's witness file while a worker proves, so that the worker need not wait for it.
 *
 * The planner has no queue, so the next block is a guess (`NextBlock.ts`), and a wrong one costs a validator's upload.
 * So each proof gets one guess, and after a wasted download three proofs get none. No guess begins while a worker waits
 * for its own download. A guess that fails changes nothing: the worker then downloads the file as it would have.
 */
import { Context, Effect, Equal, Exit, Fiber, Option, Predicate, Scope, Stream, SubscriptionRef } from "effect"
import type { BlockNumber } from "../../domain/Amount.ts"
import type { Header } from "../../domain/Block.ts"
import type { BlockWitness, WitnessFileRef } from "../../domain/BlockWitness.ts"
import { nextBlockOf, type Outline, waitingBlocks } from "../../domain/planning/NextBlock.ts"
import { retryForever } from "../../platform/telemetry/Retry.ts"
import type { FetchWitnessFile } from "../../proofs/WitnessFile.ts"
import { currentBlockNoun } from "../../platform/telemetry/Speaker.ts"

export interface PrefetchParts {
  readonly witness: (number: BlockNumber) => Effect.Effect<BlockWitness, unknown>
  /** Downloads a guessed file. It tries once, and raises no alarm. */
  readonly early: FetchWitnessFile
  /** Downloads a file that a worker waits for. */
  readonly usual: FetchWitnessFile
}

interface Guess {
  /** Closing it ends the download, and deletes the file. */
  readonly scope: Scope.Closeable
  download?: {
    readonly header: Header
    readonly file: WitnessFileRef
    readonly path: Fiber.Fiber<Option.Option<string>>
  }
}

const skippedAfterWaste = 3

export class Prefetcher {
  readonly #parts: PrefetchParts
  readonly #guesses = new Map<BlockNumber, Guess>()
  /** Counts the files that workers have asked for. A ledger without files gets no guesses. */
  readonly #fetched = Effect.runSync(SubscriptionRef.make(0))
  /** The running work that has had its guess. */
  #served: ReadonlySet<string> = new Set()
  #toSkip = 0
  #waitingWorkers = 0

  constructor(parts: PrefetchParts) {
    this.#parts = parts
  }

  /** Returns the path of a block's witness file: the prefetched one if it matches, or else a new download. */
  readonly fetch: FetchWitnessFile = (header, file) =>
    Effect.acquireUseRelease(
      Effect.sync(() => this.#waitingWorkers++),
      () => Effect.filterOrElse(this.#take(header, file), Predicate.isString, () => this.#parts.usual(header, file)),
      () => {
        this.#waitingWorkers--
        return SubscriptionRef.update(this.#fetched, (count) => count + 1)
      }
    )

  /** Follows the planner's views. Its end deletes the files that no worker has taken. */
  follow<E>(views: Stream.Stream<Outline, E>): Effect.Effect<void, E> {
    return Stream.zipLatest(views, SubscriptionRef.changes(this.#fetched)).pipe(
      Stream.runForEach(([view, fetched]) => fetched === 0 ? Effect.void : this.#onPlannerView(view)),
      Effect.ensuring(Effect.suspend(() => Effect.forEach([...this.#guesses.keys()], (number) => this.#drop(number))))
    )
  }

  /**
   * Waits for a block's prefetched file, and hands it to the caller's scope. Returns undefined if there is none, it
   * differs, or its download failed.
   */
  readonly #take = Effect.fnUntraced(function*(
    this: Prefetcher,
    header: Header,
    file: WitnessFileRef
  ): Effect.fn.Return<string | undefined, never, Scope.Scope> {
    const guess = this.#guesses.get(header.number)
    if (guess?.download?.header.hash !== header.hash || !Equal.equals(guess.download.file, file)) {
      return yield* Effect.as(this.#drop(header.number), undefined)
    }
    this.#guesses.delete(header.number)
    yield* Effect.addFinalizer(() => Scope.close(guess.scope, Exit.void))
    return Option.getOrUndefined(yield* Effect.interruptible(Fiber.join(guess.download.path)))
  }, Effect.uninterruptible)

  /** Drops the prefetches of blocks that are no longer open, and starts at most one for each running proof. */
  readonly #onPlannerView = Effect.fnUntraced(function*(this: Prefetcher, view: Outline): Effect.fn.Return<void> {
    const open = new Set([...view.running, ...waitingBlocks(view)].map(({ to }) => to))
    for (const number of this.#guesses.keys()) if (!open.has(number)) yield* this.#drop(number)
    if (this.#waitingWorkers > 0) return
    const keys = view.running.map(({ since, to }) => `${to} ${since}`)
    const served = this.#served = new Set(keys.filter((key) => this.#served.has(key)))
    for (const [place, key] of keys.entries()) {
      const number = served.has(key) ? undefined : nextBlockOf(view, place)
      if (number === undefined || this.#guesses.has(number) || this.#guesses.size >= keys.length) continue
      served.add(key)
      if (this.#toSkip > 0) this.#toSkip--
      else yield* this.#begin(number)
    }
  })

  /** Starts a background fiber that reads a block's witness and downloads its file. */
  #begin(number: BlockNumber): Effect.Effect<unknown> {
    const { early, witness } = this.#parts
    const guess: Guess = { scope: Scope.makeUnsafe() }
    this.#guesses.set(number, guess)
    return Effect.gen(function*() {
      // A validator has a batch a moment before it has its witness.
      const quietly = {
        what: `read the witness of ${(yield* currentBlockNoun).one} ${number} in advance`,
        alarm: () => undefined
      }
      const { file, header } = yield* retryForever(witness(number), { ...quietly, pause: "3 seconds" })
      if (file === undefined) return
      // A scope closes in reverse order, so the download ends before its folder is deleted.
      const download = Scope.provide(early(header, file), yield* Scope.fork(guess.scope))
      guess.download = { header, file, path: yield* Effect.forkIn(Effect.option(download), guess.scope) }
    }).pipe(Effect.forkIn(guess.scope))
  }

  /**
   * Cancels a block's prefetch and deletes its file. If the download had begun, the next three prefetches are skipped.
   */
  #drop(number: BlockNumber): Effect.Effect<void> {
    const guess = this.#guesses.get(number)
    this.#guesses.delete(number)
    if (guess?.download !== undefined) this.#toSkip += skippedAfterWaste
    return guess === undefined ? Effect.void : Effect.uninterruptible(Scope.close(guess.scope, Exit.void))
  }
}

/** The prefetcher of this process, if it downloads witness files. */
export const HostPrefetcher = Context.Reference<Prefetcher | undefined>("lignum/HostPrefetcher", {
  defaultValue: () => undefined
})
