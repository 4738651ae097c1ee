/**
 * Decides which checkpoints a poster may pay for. The vault returns no payment, so neither the supplier of checkpoints
 * nor one L1 provider is trusted alone.
 */
import { Effect, Result } from "effect"
import type { CertifiedCheckpoint, Checkpoint } from "../../domain/Checkpoint.ts"
import { maxSpan } from "../../domain/contracts/Registry.ts"
import type { CheckpointId } from "../../domain/Hash.ts"
import { type ValidatorSet, verifyCertificate } from "../../domain/QuorumCertificate.ts"
import { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import { certificateDomainOf, type Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { headOf } from "../../chains/l1/view/Head.ts"
import type { PostingGetters } from "./PostingGetters.ts"
import type { PosterState } from "./PosterState.ts"
import { currentBlockNoun } from "../../platform/telemetry/Speaker.ts"

/** Checkpoints of which each should be the parent of the next. */
export type Chain = readonly [CertifiedCheckpoint, ...Array<CertifiedCheckpoint>]

/** Whether a checkpoint names `parent` as its parent, and is from 1 to `maxSpan` blocks after it. */
const continues = (parent: Checkpoint, child: Checkpoint): boolean =>
  child.parent === parent.id && child.number > parent.number && child.number - parent.number <= maxSpan

type Registry = Pick<Deployment, "chainId" | "registry">

export class CertificateJudge {
  readonly #registry: Registry
  readonly #getters: PostingGetters["Service"]
  /** The validator set that was active at the start, or the last one on which L1 and the supplier agreed. */
  #validators: ValidatorSet
  /** Whether the configuration or the supplier confirms that set. */
  #isKnown: boolean
  /** The chain that was verified last, or the head that was confirmed since. */
  #believed: ReadonlyArray<CheckpointId> = []

  constructor(
    registry: Registry,
    getters: PostingGetters["Service"],
    validators: ValidatorSet,
    configured: ReadonlyArray<string> = []
  ) {
    this.#registry = registry
    this.#getters = getters
    this.#validators = validators
    this.#isKnown = validators.publicKeys.join() === configured.join()
  }

  /**
   * Returns the longest prefix of a chain that the registry would accept, given that it accepts the first checkpoint.
   * No later one can have a reverted id, because the registry would then know the first one, too.
   */
  validPart([first, ...later]: Chain, epoch: bigint): Effect.Effect<Chain, L1StepFailed> {
    return Effect.gen({ self: this }, function*() {
      if (this.#validators.epoch !== epoch || !this.#isCertified(first)) yield* this.#followHandOver(first)
      this.#isKnown = true
      const valid: [...Chain] = [first]
      for (const next of later) {
        // A check takes tens of milliseconds, and the process also serves a ledger.
        yield* Effect.yieldNow
        if (!continues(valid.at(-1)!.checkpoint, next.checkpoint) || !this.#isCertified(next)) break
        valid.push(next)
      }
      this.#believed = valid.map(({ checkpoint }) => checkpoint.id)
      return valid
    })
  }

  /** Notes that the supplier of checkpoints has the same one. */
  believe({ id }: Checkpoint): void {
    this.#believed = [id]
  }

  /** Notes that the supplier has withdrawn a checkpoint. */
  forget(): void {
    this.#believed = []
  }

  /**
   * The registry's head, if the supplier has given or confirmed it. Its fees come from a log, and the id in the
   * registry's state commits to them.
   */
  believedHead({ head, seen }: PosterState): Checkpoint | undefined {
    return headOf(seen).id === head && this.#believed.includes(head) ? headOf(seen) : undefined
  }

  /**
   * Whether the active validators have certified the registry's head, for a supplier that confirms nothing. A sole
   * provider could invent a head and a hand-over, so their keys must be known.
   */
  hasCertificate({ epoch, head, seen }: PosterState): boolean {
    const live = seen.beyond.at(-1)
    const isKnown = this.#validators.epoch === epoch && (this.#isKnown || this.#getters.isCrossChecked)
    return isKnown && live?.checkpoint.id === head && this.#isCertified(live)
  }

  /** Switches to L1's active validator set if that set has certified the checkpoint. Fails otherwise. */
  #followHandOver(certified: CertifiedCheckpoint): Effect.Effect<void, L1StepFailed> {
    return Effect.flatMap(Effect.zip(this.#getters.validators, currentBlockNoun), ([validators, unit]) => {
      if (this.#isCertified(certified, validators)) return Effect.sync(() => void (this.#validators = validators))
      const step = `verifying the checkpoint of ${unit.one} ${certified.checkpoint.number}`
      const reason = "the active validators have not certified it. Check the ledger and the L1 provider"
      return Effect.fail(new L1StepFailed({ step, reason }))
    })
  }

  /** Whether a checkpoint's certificate is a valid quorum signature of a validator set, by default the known one. */
  #isCertified({ certificate, checkpoint }: CertifiedCheckpoint, set: ValidatorSet = this.#validators): boolean {
    const domain = { ...certificateDomainOf(this.#registry), epoch: set.epoch }
    return Result.isSuccess(verifyCertificate(set, domain, checkpoint, certificate))
  }
}
