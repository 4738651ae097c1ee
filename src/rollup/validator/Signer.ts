/**
 * Signs checkpoints of a validator's own batches, for anyone who asks. `domain/source/Offer.ts` says
 * which. Offers and signatures are kept for the round, so a repeated request costs next to nothing.
 */
import { Effect, Semaphore } from "effect"
import type { L1, L1Unavailable } from "../../chains/l1/L1.ts"
import type { Rollup } from "../../chains/l1/RollupView.ts"
import { type Checkpoint, checkpointDigest, nextCheckpoint } from "../../domain/Checkpoint.ts"
import type { CheckpointId, HexBytes } from "../../domain/Hash.ts"
import { signDigest, type ValidatorKeyPair } from "../../domain/QuorumCertificate.ts"
import { type Offer, offeredCheckpoints, offeredNumbers, type Pace, type Signed } from "../../domain/source/Offer.ts"
import type { BatchStore, Standing, StoreFault } from "./BatchStore.ts"
import { headOf, roundOf } from "../Head.ts"
import type { Signatory, SigningRecord } from "./SigningRecord.ts"

type Refusal = { readonly message: string }

export interface SignerParts {
  readonly key: ValidatorKeyPair
  readonly pace: Pace
  readonly store: BatchStore
  readonly record: SigningRecord
  readonly l1: Pick<L1["Service"], "chainId" | "registry" | "recordsAt">
  readonly present: Effect.Effect<Rollup>
}

interface Round {
  readonly name: string
  readonly rollup: Rollup
  readonly signatures: Map<CheckpointId, HexBytes>
  /** The batches as they were when `checkpoints` was made. */
  standing: Standing | undefined
  checkpoints: ReadonlyArray<Checkpoint>
}

export class Signer {
  readonly #parts: SignerParts
  /** A source's blocks are final, so a number stays taken across reverts and hand-overs. */
  readonly #signatory: Signatory
  readonly #oneAtATime = Semaphore.makeUnsafe(1)
  #round: Round | undefined

  constructor(parts: SignerParts) {
    this.#parts = parts
    this.#signatory = { chainId: parts.l1.chainId, registry: parts.l1.registry, publicKey: parts.key.publicKey }
  }

  highestSigned(): Effect.Effect<number, StoreFault> {
    return this.#parts.record.highest(this.#signatory)
  }

  offer(): Effect.Effect<Offer, Refusal> {
    const { publicKey } = this.#parts.key
    return this.#inRound(({ checkpoints, rollup }) => Effect.succeed({ publicKey, head: headOf(rollup).id, checkpoints }))
  }

  sign(parent: string, number: number): Effect.Effect<Signed, Refusal> {
    const { key, l1: { chainId, registry }, record } = this.#parts
    return this.#inRound(({ checkpoints, rollup, signatures }) =>
      Effect.gen({ self: this }, function*() {
        const { epoch, publicKeys } = rollup.validators.at(-1)!
        if (!publicKeys.includes(key.publicKey)) return yield* Effect.fail({ message: "its key is not in L1's validator set" })
        const checkpoint = checkpoints.find((each) => each.number === number && each.parent === parent)
        if (checkpoint === undefined) return yield* Effect.fail({ message: "it signs only the checkpoints of GET /offer" })
        if (!signatures.has(checkpoint.id)) {
          yield* record.note(this.#signatory, checkpoint)
          signatures.set(checkpoint.id, signDigest(key.secretKey, checkpointDigest({ chainId, registry, epoch }, checkpoint.id)))
        }
        return { checkpoint, signature: signatures.get(checkpoint.id)! }
      })
    )
  }

  /** A caller who hangs up does not cancel the work, or each of its requests would start the work again. */
  #inRound<A>(use: (round: Round) => Effect.Effect<A, Refusal>): Effect.Effect<A, Refusal> {
    const unread = Effect.fail({ message: "it has not read L1 yet" })
    return Effect.gen({ self: this }, function*() {
      const rollup = yield* this.#parts.present
      const [name, { standing }] = [roundOf(rollup), this.#parts.store]
      if (this.#round?.name !== name) this.#round = { name, rollup, signatures: new Map(), standing: undefined, checkpoints: [] }
      const round = this.#round
      if (round.standing !== standing) round.checkpoints = yield* this.#checkpointsAfter(rollup)
      round.standing = standing
      return yield* use(round)
    }).pipe(
      Effect.uninterruptible,
      this.#oneAtATime.withPermit,
      (work) => Effect.andThen(Effect.timeoutOrElse(this.#parts.present, { duration: "1 second", orElse: () => unread }), work)
    )
  }

  readonly #checkpointsAfter = Effect.fnUntraced(function*(
    this: Signer,
    rollup: Rollup
  ): Effect.fn.Return<ReadonlyArray<Checkpoint>, Refusal> {
    const { pace, store } = this.#parts
    const head = headOf(rollup)
    // L1 does not check that a checkpoint's block descends from its parent's.
    const [own] = yield* store.at(head.number)
    if (own?.header.hash !== head.blockHash) return []
    const revert = rollup.reverts.at(-1)?.event
    const first = revert?.head === head.id ? yield* this.#renew(rollup, revert.tip) : head
    if (first === undefined) return []
    const later = offeredCheckpoints(pace, first, yield* store.at(...offeredNumbers(pace, first.number)))
    return first === head ? later : [first, ...later]
  })

  /** The registry refuses a reverted checkpoint for ever (CP-4). This finds the nearest one that it has never had. */
  readonly #renew = Effect.fnUntraced(function*(
    this: Signer,
    rollup: Rollup,
    tip: number
  ): Effect.fn.Return<Checkpoint | undefined, StoreFault | L1Unavailable> {
    const { l1, store } = this.#parts
    const { id, number } = headOf(rollup)
    for (let next = Math.max(tip, number) + 1;;) {
      const candidates = (yield* store.batchesFrom(next)).map(({ header, totals }) => nextCheckpoint(id, header, totals))
      if (candidates.length === 0) return undefined
      const records = yield* l1.recordsAt!(rollup.block, candidates.map((each) => each.id))
      const fresh = candidates.find((_, i) => records[i]!.registeredAt === 0n)
      if (fresh !== undefined) return fresh
      next += candidates.length
    }
  })
}
