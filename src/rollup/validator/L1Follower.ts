/**
 * L1 as a validator's parts see it.
 *
 * Invariant: before a part gets a view, the store has that view's checkpoints, and the slashing
 * protection has compared its certificates with the signing record.
 */
import { Effect, Semaphore, Stream } from "effect"
import type { L1Event } from "../../chains/l1/logs/Events.ts"
import type { Rollup, RollupView } from "../../chains/l1/RollupView.ts"
import { QuorumCertificate } from "../../domain/Checkpoint.ts"
import { retryForever } from "../../platform/telemetry/Retry.ts"
import { type Finality, finalGeneration } from "../../chains/l1/view/FinalReverts.ts"
import { headOf, roundOf } from "../../chains/l1/view/Head.ts"
import type { BatchStore, StoreFault } from "./BatchStore.ts"
import type { SlashingProtection } from "./SlashingProtection.ts"

export interface FollowerParts {
  readonly view: Pick<RollupView["Service"], "changes" | "present">
  /** Checkpoints and validator sets that the view has confirmed since the last round. The view forgets settled ones. */
  readonly heard: Set<L1Event>
  readonly finality: Finality
  readonly store: BatchStore
  readonly protection: SlashingProtection | undefined
}

/** A view that starts from the contracts' state knows its oldest checkpoint without the certificate. */
const unknownCertificate = new QuorumCertificate({ signature: "0x", signers: 0n })

export class L1Follower {
  /** The number of reverts that L1 has finalized. */
  finalGeneration = 0
  readonly #parts: FollowerParts
  readonly #oneAtATime = Semaphore.makeUnsafe(1)
  #round: string | undefined

  constructor(parts: FollowerParts) {
    this.#parts = parts
  }

  /**
   * Returns the current view of the rollup on L1, after storing its checkpoints and auditing its certificates. Waits
   * until L1 has been read.
   */
  readonly present: Effect.Effect<Rollup, StoreFault> = Effect.gen({ self: this }, function*() {
    const rollup = yield* this.#parts.view.present
    if (roundOf(rollup) !== this.#round) yield* Effect.uninterruptible(this.#beginRound(rollup))
    return rollup
  }).pipe(this.#oneAtATime.withPermit)

  /** Stores L1's checkpoints and audits their certificates on each change of the view. Runs for ever. */
  followCheckpoints(): Effect.Effect<void, StoreFault> {
    return Stream.runForEach(this.#parts.view.changes, () => this.present)
  }

  /** Keeps `finalGeneration` up to date. It polls L1 only while a revert waits for finality. */
  readonly followFinality = Effect.fnUntraced(function*(this: L1Follower): Effect.fn.Return<never> {
    const { finality, view } = this.#parts
    const asking = Effect.flatMap(view.present, (rollup) => finalGeneration(finality, rollup))
    while (true) {
      yield* Stream.runHead(Stream.filter(view.changes, ({ generation }) => generation > this.finalGeneration))
      const final = yield* retryForever(asking, { what: "read L1's finalized block", pause: "5 seconds" })
      this.finalGeneration = Math.max(this.finalGeneration, final)
      yield* Effect.sleep("12 seconds")
    }
  })

  /** Audits the new certificates against the signing record, and stores L1's current checkpoints. */
  readonly #beginRound = Effect.fnUntraced(
    function*(this: L1Follower, rollup: Rollup): Effect.fn.Return<void, StoreFault> {
      const { heard, protection, store } = this.#parts
      const events = [...heard]
      const certified = [...rollup.beyond, ...events.filter((event) => event._tag === "CheckpointRegistered")]
      const sets = events.flatMap((event) => event._tag === "ValidatorSetChanged" ? [event.validators] : [])
      if (protection !== undefined) yield* protection.audit(rollup, certified, [...sets, ...rollup.validators])
      const oldest = { checkpoint: rollup.behind, certificate: unknownCertificate }
      yield* store.followHead(headOf(rollup), [oldest, ...certified])
      for (const event of events) if (event.at.block <= rollup.block.number) heard.delete(event)
      this.#round = roundOf(rollup)
    }
  )
}
