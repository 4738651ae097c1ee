/**
 * Signs checkpoints of a validator's own batches, for anyone who asks. `domain/source/OfferedCheckpoints.ts` says
 * which. Offers and signatures are kept for the round, so a repeated request costs next to nothing.
 */
import { Effect, Semaphore } from "effect"
import type { HttpClient } from "effect/http"
import type { L1, L1Unavailable } from "../../chains/l1/L1.ts"
import type { Rollup } from "../../chains/l1/RollupView.ts"
import { type Checkpoint, checkpointDigest, nextCheckpoint } from "../../domain/Checkpoint.ts"
import type { CheckpointId, HexBytes } from "../../domain/Hash.ts"
import { signDigest, type ValidatorKeyPair } from "../../domain/QuorumCertificate.ts"
import type { Batch, BatchRules } from "../../domain/source/Batch.ts"
import { blockedNumbers, detourAfter } from "../../domain/source/Detour.ts"
import {
  type Offer,
  offeredCheckpoints,
  offeredNumbers,
  type Pace,
  type Signed
} from "../../domain/source/OfferedCheckpoints.ts"
import { firstDifference } from "../../domain/source/Terms.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { headOf, roundOf } from "../../chains/l1/view/Head.ts"
import type { BatchMaker } from "./BatchMaker.ts"
import type { BatchStore, StoreFault } from "./BatchStore.ts"
import type { L1Follower } from "./L1Follower.ts"
import type { Extras, PauseWatch } from "./PauseWatch.ts"
import { askOffers } from "./PeerOffers.ts"
import type { SlashingProtection } from "./SlashingProtection.ts"

export type Refusal = { readonly message: string }
type Step<A> = Effect.fn.Return<A, Refusal>

export interface SignerParts {
  readonly key: ValidatorKeyPair
  readonly pace: BatchRules & Pace
  readonly store: BatchStore
  readonly protection: SlashingProtection
  readonly maker: BatchMaker
  readonly pause: PauseWatch
  readonly follower: L1Follower
  readonly l1: Pick<L1["Service"], "chainId" | "registry" | "recordsAt">
  /** The URLs of the other validators. */
  readonly peers: () => ReadonlyArray<string>
}

/** What the signer caches until L1's head checkpoint, validator set or generation changes. */
interface Round {
  readonly name: string
  readonly signatures: Map<CheckpointId, HexBytes>
  /** Numbers that no quorum can sign. */
  blocked: ReadonlySet<number>
  /** The `uptime` since which the validator has had something to sign, or at which it last asked the others. */
  waitsSince?: number
  offered?: { readonly inputs: ReadonlyArray<unknown>; readonly offer: Offer }
}

/** The current view of L1, with this validator's offer for it. */
interface SigningView {
  readonly rollup: Rollup
  readonly round: Round
  readonly offer: Offer
  readonly batches: Signable
}

/** The batches that this validator is willing to sign. */
interface Signable extends Pick<BatchStore, "at" | "batchesFrom"> {
  readonly newest: number
  /** The numbers that need not wait for a multiple of the interval. */
  readonly overdue: ReadonlyArray<number>
}

/** The stored batches, with a proposed cut in the place of all from its number on. */
const signable = (store: BatchStore, { cut, isOverdue }: Extras): Signable => {
  const closed = store.syncStatus.newest.header.number
  const end = cut?.header.number ?? Infinity
  const withCut = (stored: ReadonlyArray<Batch>, isWanted: boolean): ReadonlyArray<Batch> => {
    return [...stored.filter(({ header }) => header.number < end), ...cut && isWanted ? [cut] : []]
  }
  return {
    newest: cut === undefined ? closed : Math.max(closed, end),
    // The closed batches still get their checkpoint if the cut finds no quorum.
    overdue: cut === undefined ? isOverdue ? [closed] : [] : [end - 1, end],
    at: (...numbers) => Effect.map(store.at(...numbers), (stored) => withCut(stored, numbers.includes(end))),
    batchesFrom: (from) =>
      Effect.map(store.batchesFrom(from), (page) => withCut(page, from <= end && end <= from + page.length))
  }
}

/**
 * The milliseconds without a new checkpoint after which a validator asks its peers which numbers they have signed for
 * other batches.
 */
const stalledAfter = 30_000

const refuse = (message: string): Effect.Effect<never, Refusal> => Effect.fail({ message })

export class Signer {
  readonly #parts: SignerParts
  readonly #offering = Semaphore.makeUnsafe(1)
  readonly #signing = Semaphore.makeUnsafe(1)
  #round: Round | undefined
  /** The L2 node's last refusal, which is cached for a second so that callers cannot keep the node busy. */
  #refused = { message: "", until: -Infinity }

  constructor(parts: SignerParts) {
    this.#parts = parts
  }

  /** Returns the checkpoints that this validator would sign now. */
  offer(): Effect.Effect<Offer, Refusal> {
    return this.#onceL1IsRead(Effect.flatMap(this.#currentView, (present) => this.#withWithdrawals(present)))
  }

  /**
   * Signs the offered checkpoint with this parent and number. A caller that disconnects does not cancel the work, or
   * each of its requests would start it again.
   */
  sign(parent: string, number: number): Effect.Effect<Signed, Refusal> {
    return this.#onceL1IsRead(this.#signing.withPermit(Effect.uninterruptible(this.#sign(parent, number))))
  }

  /**
   * Runs a loop that asks the peers which numbers are blocked by signatures of dropped batches, while checkpoints stall
   * or this validator has such a signature itself. Offers then skip those numbers.
   */
  findDetours(): Effect.Effect<never, never, HttpClient.HttpClient> {
    return Effect.gen({ self: this }, function*() {
      const { offer, rollup, round } = yield* this.#onceL1IsRead(this.#currentView)
      const now = yield* uptime
      const waits = offer.checkpoints.length > 0 || round.blocked.size > 0
      if (offer.taken === undefined && (!waits || now < (round.waitsSince ??= now) + stalledAfter)) return
      round.waitsSince = now
      const alike = (yield* askOffers(this.#parts.peers())).filter((other) => this.#sharesTerms(other))
      round.blocked = blockedNumbers(rollup.validators.at(-1)!.publicKeys, offer.head, [...alike, offer])
    }).pipe(Effect.ignore, Effect.delay("5 seconds"), Effect.forever)
  }

  /**
   * Adds to an offer the numbers whose earlier signatures are for dropped batches. A poster may hold a certificate of
   * one, so it must learn that even while nothing is offered.
   */
  readonly #withWithdrawals = Effect.fnUntraced(
    function*(this: Signer, { batches, offer, rollup }: SigningView): Step<Offer> {
      const { follower: { finalGeneration }, maker, protection } = this.#parts
      const head = headOf(rollup)
      const signed = yield* protection.signedAfter(head, finalGeneration)
      if (signed.length === 0) return offer
      const taken = yield* protection.takenAfter(head, finalGeneration, batches)
      const withdrawn = yield* Effect.filter(signed, (number) => {
        const isGone = taken.includes(number) || number > batches.newest
        return isGone ? Effect.succeed(true) : Effect.isFailure(maker.refuseDropped(number))
      })
      return withdrawn.length === 0 ? offer : { ...offer, withdrawn }
    }
  )

  /**
   * Whether a peer's offer has the same terms for all stored batches. A peer with other terms has other batches, so its
   * free numbers help no quorum.
   */
  #sharesTerms(offer: Offer): boolean {
    const { pace, store } = this.#parts
    return (firstDifference(pace, store.changes, offer.terms ?? []) ?? Infinity) > store.syncStatus.newest.header.number
  }

  /** Runs `work` once the first view of L1 is there, and refuses if that takes over a second. */
  #onceL1IsRead<A>(work: Effect.Effect<A, Refusal>): Effect.Effect<A, Refusal> {
    const orElse = () => refuse("it has not read L1 yet")
    return Effect.andThen(Effect.timeoutOrElse(this.#parts.follower.present, { duration: "1 second", orElse }), work)
  }

  /** Signs an offered checkpoint after the L2 node confirms it and the signing record has it. Caches the signature. */
  readonly #sign = Effect.fnUntraced(function*(this: Signer, parent: string, number: number): Step<Signed> {
    const { follower, key, l1: { chainId, registry }, protection } = this.#parts
    const { batches, offer, rollup, round: { signatures } } = yield* this.#currentView
    const { epoch, publicKeys } = rollup.validators.at(-1)!
    if (!publicKeys.includes(key.publicKey)) return yield* refuse("its key is not in L1's validator set")
    if (offer.taken?.includes(number)) return yield* refuse(`it has signed another batch ${number}`)
    const checkpoint = offer.checkpoints.find((each) => each.number === number && each.parent === parent)
    if (checkpoint === undefined) return yield* refuse("it signs only the checkpoints of GET /offer")
    if (!signatures.has(checkpoint.id)) {
      yield* this.#confirmWithNode(checkpoint, batches)
      // The node may have taken a while.
      const { generation } = yield* follower.present
      if (!protection.isComplete) return yield* refuse("its signing record is incomplete")
      yield* protection.note(checkpoint, generation, follower.finalGeneration)
      const digest = checkpointDigest({ chainId, registry, epoch }, checkpoint.id)
      signatures.set(checkpoint.id, signDigest(key.secretKey, digest))
    }
    return { checkpoint, signature: signatures.get(checkpoint.id)!, epoch }
  })

  /** Fails unless the L2 node confirms the checkpoint's batch right now. */
  readonly #confirmWithNode = Effect.fnUntraced(
    function*(this: Signer, { blockHash, number }: Checkpoint, batches: Signable): Step<void> {
      const { maker, store } = this.#parts
      if ((yield* uptime) < this.#refused.until) return yield* refuse(this.#refused.message)
      const [batch] = yield* batches.at(number)
      if (batch?.header.hash !== blockHash) return yield* refuse(`it has just replaced batch ${number}`)
      const remember = ({ message }: Refusal) =>
        Effect.map(uptime, (now) => this.#refused = { message, until: now + 1_000 })
      yield* Effect.tapError(maker.confirm(batch), remember)
      if (batch.isCut) yield* store.keepAside(batch)
    }
  )

  /** Reads the current view of L1, and computes the offer for it unless it is cached. */
  readonly #currentView: Effect.Effect<SigningView, Refusal> = Effect.gen({ self: this }, function*() {
    const { follower, key: { publicKey }, maker, pause, protection, store } = this.#parts
    const rollup = yield* follower.present
    const name = roundOf(rollup)
    if (this.#round?.name !== name) this.#round = { name, signatures: new Map(), blocked: new Set() }
    const round = this.#round
    const extras = yield* pause.extras(rollup)
    const batches = signable(store, extras)
    const nothing: Offer = { publicKey, head: headOf(rollup).id, newest: batches.newest, checkpoints: [] }
    if (!maker.isInStepWith(rollup) || !protection.isComplete) return { batches, rollup, round, offer: nothing }
    if (extras.isInDoubt) return { batches, rollup, round, offer: { ...nothing, ...extras.position } }

    const inputs = [
      store.syncStatus,
      round.blocked,
      follower.finalGeneration,
      extras.isOverdue,
      extras.cut?.header.hash
    ]
    if (!round.offered?.inputs.every((input, i) => input === inputs[i])) {
      const taken = yield* protection.takenAfter(headOf(rollup), follower.finalGeneration, batches)
      const all = yield* this.#checkpointsAfter(rollup, round.blocked, batches)
      const checkpoints = all.filter(({ number }) => !taken.includes(number))
      const overdue = extras.isOverdue && { isOverdue: true }
      round.offered = { inputs, offer: { ...nothing, checkpoints, ...overdue, ...taken.length > 0 && { taken } } }
    }
    return { batches, rollup, round, offer: { ...round.offered.offer, ...extras.position } }
  }).pipe(Effect.uninterruptible, this.#offering.withPermit)

  /** Lists the checkpoints that may follow L1's head checkpoint. */
  readonly #checkpointsAfter = Effect.fnUntraced(function*(
    this: Signer,
    rollup: Rollup,
    blocked: ReadonlySet<number>,
    batches: Signable
  ): Step<ReadonlyArray<Checkpoint>> {
    const { pace, store } = this.#parts
    const head = headOf(rollup)
    // L1 does not check that a checkpoint's block descends from its parent's.
    const last = rollup.tip.number > head.number ? [rollup.tip, head.block] : [head.block]
    if (!(yield* Effect.forEach(last, (block) => store.continues(block))).includes(true)) return []
    const revert = rollup.reverts.at(-1)?.event
    const first = yield* revert?.head === head.id
      ? this.#renew(rollup, revert.tip, blocked, batches)
      : this.#detour(head, blocked, batches)
    if (first === undefined) return []
    const numbers = offeredNumbers(pace, first.number, batches.overdue)
    const later = offeredCheckpoints(pace, first, yield* batches.at(...numbers))
    return first === head ? later : [first, ...later]
  })

  /**
   * Returns an extra checkpoint that skips blocked numbers, or the head itself if none is in the way. Returns undefined
   * if the batch for that checkpoint does not exist yet.
   */
  #detour(
    head: Checkpoint,
    blocked: ReadonlySet<number>,
    batches: Signable
  ): Effect.Effect<Checkpoint | undefined, StoreFault> {
    const number = detourAfter(this.#parts.pace, head.number, blocked)
    if (number === undefined) return Effect.succeed(head)
    return Effect.map(batches.at(number), ([batch]) => batch && nextCheckpoint(head.id, batch.header, batch.totals))
  }

  /**
   * Returns the first checkpoint after a revert that the registry has never had and whose number is not blocked, or
   * undefined if no batch gives one yet. The registry rejects a reverted checkpoint for ever (CP-4).
   */
  readonly #renew = Effect.fnUntraced(function*(
    this: Signer,
    rollup: Rollup,
    tip: number,
    blocked: ReadonlySet<number>,
    batches: Signable
  ): Effect.fn.Return<Checkpoint | undefined, StoreFault | L1Unavailable> {
    const { l1 } = this.#parts
    const { id, number } = headOf(rollup)
    for (let next = Math.max(tip, number) + 1;;) {
      const candidates = (yield* batches.batchesFrom(next)).map(({ header, totals }) =>
        nextCheckpoint(id, header, totals)
      )
      if (candidates.length === 0) return undefined
      const records = yield* l1.recordsAt!(rollup.block, candidates.map((each) => each.id))
      const fresh = candidates.find((each, i) => records[i]!.registeredAt === 0n && !blocked.has(each.number))
      if (fresh !== undefined) return fresh
      next += candidates.length
    }
  })
}
