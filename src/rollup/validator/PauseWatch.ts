/**
 * Notices final blocks that wait too long for a checkpoint, and says what the validator offers for them.
 * `domain/source/Pause.ts` has the rule.
 *
 * Invariant: it changes no stored batch. A cut enters the ledger only through its checkpoint (`BatchMaker.ts`).
 */
import { Array, Effect } from "effect"
import type { HttpClient } from "effect/http"
import type { Rollup } from "../../chains/l1/RollupView.ts"
import { headOf } from "../../chains/l1/view/Head.ts"
import type { Batch } from "../../domain/source/Batch.ts"
import type { Cut } from "../../domain/source/OfferedCheckpoints.ts"
import * as Pause from "../../domain/source/Pause.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import type { BatchMaker } from "./BatchMaker.ts"
import type { BatchStore, StoreFault } from "./BatchStore.ts"
import type { CutFault, CutReader } from "./CutReader.ts"
import type { L1Follower } from "./L1Follower.ts"
import { askOffers } from "./PeerOffers.ts"
import type { SlashingProtection } from "./SlashingProtection.ts"

type Step<A, E = StoreFault> = Effect.fn.Return<A, E, HttpClient.HttpClient>

export interface PauseParts {
  readonly publicKey: string
  /** `source.closeOnPause`. Without it, only closed batches get an early checkpoint. */
  readonly closesBatches: boolean
  readonly paceAfter: (checkpoint: number) => Pause.PlannedPace
  readonly store: BatchStore
  readonly maker: BatchMaker
  readonly cuts: CutReader
  readonly protection: SlashingProtection
  readonly follower: L1Follower
  /** The URLs of the other validators. */
  readonly peers: () => ReadonlyArray<string>
}

/** What a validator offers beyond its regular checkpoints. */
export interface Extras {
  /** Whether the newest closed batch may get a checkpoint, even if its number is no multiple of the interval. */
  readonly isOverdue: boolean
  /** The proposed early-sealed batch. It replaces all stored batches from its number on. */
  readonly cut: Batch | undefined
  /** Whether the cut is from before the validator's start. The others may have abandoned it meanwhile. */
  readonly isInDoubt: boolean
  readonly position: Pause.Position
}

/**
 * The poll interval, and the age at which a cut is computed again because the node may have had a fault. In
 * milliseconds.
 */
const times = { look: 2_000, compute: 30_000 }

/** Returns a batch's number and the height of its last block. */
const cutOf = ({ header: { number }, height }: Batch): Cut => ({ number, height })

export class PauseWatch {
  readonly #parts: PauseParts
  #arrivals: ReadonlyArray<Pause.Arrival> = []
  /** When a cut was due last. Others may have signed one just before this validator's start. */
  #dueAt: number | undefined
  /** The newest batch that was open, and since when. */
  #opened: { readonly number: number; readonly at: number } | undefined
  #newestElsewhere = 0
  /** Undefined until the first poll. `overdueAfter` is the checkpoint after which blocks were overdue. */
  #decided: { readonly cut: Batch | undefined; readonly overdueAfter?: number | undefined } | undefined
  #computed: { readonly batch: Batch; readonly at: number } | undefined

  constructor(parts: PauseParts) {
    this.#parts = parts
  }

  /** Returns the current decision about overdue batches and a cut. It asks neither the L2 node nor peers. */
  readonly extras = Effect.fnUntraced(
    function*(this: PauseWatch, rollup: Rollup): Effect.fn.Return<Extras, StoreFault> {
      const lowest = yield* this.#lowestCut()
      const signed = yield* this.#signedCut(rollup, lowest)
      const cut = this.#decided === undefined ? signed : this.#decided.cut
      const isOverdue = this.#decided?.overdueAfter === headOf(rollup).number
      const position = { finalHeight: this.#parts.maker.finalHeight, ...signed && { signedCut: cutOf(signed) } }
      const stands = cut !== undefined && cut.header.number >= lowest && (yield* this.#fits(cut, rollup))
      return { isOverdue, position, cut: stands ? cut : undefined, isInDoubt: stands && this.#decided === undefined }
    }
  )

  /** Whether a batch must stay open, because the checkpoint of an offered cut would replace it. */
  keepsBack(batch: number, rollup: Rollup): Effect.Effect<boolean, StoreFault> {
    return Effect.map(this.extras(rollup), ({ cut }) => cut !== undefined && cut.header.number < batch)
  }

  /** Checks every two seconds whether batches are overdue or a cut is due. Runs for ever. */
  run(): Effect.Effect<never, StoreFault, HttpClient.HttpClient> {
    return Effect.forever(Effect.delay(Effect.suspend(() => this.#poll()), times.look))
  }

  /**
   * Decides whether batches are overdue, and whether to propose a cut. Keeps the last decision while the batch maker is
   * out of step with the L2 node or L1.
   */
  readonly #poll = Effect.fnUntraced(function*(this: PauseWatch): Step<void> {
    const { closesBatches, follower, maker, paceAfter, store } = this.#parts
    const rollup = yield* follower.present
    if (!maker.isInStepWith(rollup)) return
    const now = yield* uptime
    const head = headOf(rollup).number
    const pace = paceAfter(head)
    const { newest } = store.syncStatus
    const final = maker.finalHeight
    const lastRegular = newest.header.number - newest.header.number % pace.checkpointInterval
    const [covered = newest] = yield* store.at(Math.max(head, lastRegular))
    const overdueAt = now - Pause.overdueAfter(pace)
    this.#arrivals = Pause.noteArrival(this.#arrivals, { covered: covered.height, final }, now, overdueAt)
    const isOverdue = (this.#arrivals[0]?.at ?? now) <= overdueAt
    const isPaused = (this.#arrivals.at(-1)?.at ?? -Infinity) <= now - Pause.pausedAfter(pace)

    const isOpen = final > newest.height
    const last = newest.header.number + (isOpen ? 1 : 0)
    const due = isOverdue && isPaused && isOpen ? { number: last, height: final } : undefined
    if (due !== undefined || this.#dueAt === undefined) this.#dueAt = now
    const mayBeSigned = now < this.#dueAt + Pause.cutStandsFor || this.#decided?.cut !== undefined
    const mayCut = closesBatches && last > head && (isPaused || mayBeSigned)
    const chosen = mayCut ? yield* this.#choose(rollup, due) : undefined
    // A node that fails for a moment withdraws nothing, and the batch maker reports it.
    const cut = chosen && (yield* Effect.orElseSucceed(this.#compute(chosen, rollup), () => this.#decided?.cut))
    this.#decided = { cut, overdueAfter: isOverdue ? head : undefined }
  })

  /** Asks the peers for their positions, and chooses the cut that a quorum can sign. */
  readonly #choose = Effect.fnUntraced(function*(
    this: PauseWatch,
    rollup: Rollup,
    due: Cut | undefined
  ): Step<Cut | undefined> {
    const { peers, publicKey } = this.#parts
    const keys: ReadonlyArray<string> = rollup.validators.at(-1)!.publicKeys
    const working = (yield* askOffers(peers())).filter((offer) => {
      const isOther = offer.publicKey !== publicKey && keys.includes(offer.publicKey)
      return isOther && offer.head === headOf(rollup).id && offer.trouble === undefined
    })
    const others = Array.dedupeWith(working, (one, other) => one.publicKey === other.publicKey)
    this.#newestElsewhere = Math.max(0, ...others.map(({ newest = 0 }) => newest))
    const { position: own } = yield* this.extras(rollup)
    return Pause.chooseCut({ due, lowest: yield* this.#lowestCut(), others, own, seats: keys.length })
  })

  /** Returns the lowest batch number that a cut may still have. */
  #lowestCut(): Effect.Effect<number> {
    return Effect.map(uptime, (now) => {
      const { maker, store } = this.#parts
      const { header: { number: closed }, height } = store.syncStatus.newest
      const isOpen = maker.finalHeight > height
      if (isOpen && this.#opened?.number !== closed + 1) this.#opened = { number: closed + 1, at: now }
      const openFor = isOpen ? now - this.#opened!.at : undefined
      return Pause.lowestCut({ closed, openFor, newestElsewhere: this.#newestElsewhere })
    })
  }

  /**
   * Computes the batch of a cut, or returns the cached one if it is less than 30 seconds old, still fits, and the L2
   * node confirms it.
   */
  readonly #compute = Effect.fnUntraced(function*(
    this: PauseWatch,
    cut: Cut,
    rollup: Rollup
  ): Step<Batch | undefined, CutFault> {
    const now = yield* uptime
    const known = this.#computed
    const isSame = known?.batch.header.number === cut.number && known.batch.height === cut.height
    const isFresh = isSame && now < known.at + times.compute && (yield* this.#fits(known.batch, rollup))
    // The chain may have dropped its last block.
    if (isFresh && (yield* Effect.isSuccess(this.#parts.maker.confirm(known.batch)))) return known.batch
    const batch = yield* this.#parts.cuts.at(cut)
    this.#computed = batch && { batch, at: now }
    if (batch !== undefined && !isSame) {
      yield* Effect.logInfo(`the chain has paused, so it proposes to end batch ${cut.number} with block ${cut.height}`)
    }
    return batch
  })

  /** Whether a cut continues the stored batches, and still needs a checkpoint. */
  #fits({ header: { number, parentHash } }: Batch, rollup: Rollup): Effect.Effect<boolean, StoreFault> {
    if (number <= headOf(rollup).number) return Effect.succeed(false)
    return Effect.map(this.#parts.store.at(number - 1), ([parent]) => parent?.header.hash === parentHash)
  }

  /** The newest cut that the signing record binds this validator to, unless it is abandoned. */
  readonly #signedCut = Effect.fnUntraced(function*(
    this: PauseWatch,
    rollup: Rollup,
    lowest: number
  ): Effect.fn.Return<Batch | undefined, StoreFault> {
    const { follower, protection, store } = this.#parts
    const head = headOf(rollup)
    for (const cut of yield* store.cutsAsideAfter(Math.max(head.number, lowest - 1))) {
      if ((yield* protection.isBoundTo(head, cut, follower.finalGeneration)) && (yield* this.#fits(cut, rollup)))
        return cut
    }
    return undefined
  })
}
