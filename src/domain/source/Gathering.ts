/**
 * Gathers the certificates that continue one head of L1. Validators are named by their seats.
 *
 * A signature binds a validator for ever. If the poster asked each one to sign its newest batch,
 * two validators on a short fork would leave no quorum for that number. So validators first say what
 * they would sign, and are asked only for checkpoints that a quorum has offered.
 *
 * A signature counts as agreement until its validator withdraws it (`Consent.ts`).
 */
import { type CertificateDomain, CertifiedCheckpoint, type Checkpoint, checkpointDigest } from "../Checkpoint.ts"
import type { CheckpointId, HexBytes } from "../Hash.ts"
import { quorumOf, type ValidatorKey, type ValidatorSet } from "../QuorumCertificate.ts"
import { type Answer, contradicts } from "./Consent.ts"
import { SignatureSum } from "./SignatureSum.ts"

export class Gathering {
  readonly head: CheckpointId
  readonly #validators: ValidatorSet
  readonly #domain: CertificateDomain
  readonly #quorum: number
  /** Each seat's checkpoints, by their numbers. */
  readonly #offers = new Map<number, ReadonlyMap<number, Checkpoint>>()
  readonly #signatures = new Map<CheckpointId, SignatureSum>()
  /** Each checkpoint that has a signature, with the seats that have contradicted it since they last offered it. */
  readonly #objections = new Map<CheckpointId, { readonly checkpoint: Checkpoint; readonly seats: Set<number> }>()
  /** The chain that is being signed. It stays while it can succeed, or a fast source would outrun the signatures. */
  #goal: ReadonlyArray<Checkpoint> = []

  constructor(head: CheckpointId, validators: ValidatorSet, domain: CertificateDomain) {
    this.head = head
    this.#validators = validators
    this.#domain = domain
    this.#quorum = quorumOf(validators.publicKeys.length)
  }

  /** The epoch of the validator set whose signatures are gathered. */
  get epoch(): bigint {
    return this.#validators.epoch
  }

  /**
   * Whether this validator set has `key` in `seat`. After a hand-over, an earlier validator's seat may have another
   * key.
   */
  isSeatOf(seat: number, key: ValidatorKey): boolean {
    return this.#validators.publicKeys[seat] === key
  }

  /** Notes what a validator would sign. One that fails offers nothing. Returns whether there is a new chain to sign. */
  hear(seat: number, checkpoints: ReadonlyArray<Checkpoint>): boolean {
    this.#offers.set(seat, new Map(checkpoints.map((each) => [each.number, each])))
    if (this.#goal.length > 0 && this.#goal.every((each) => this.isAgreed(each))) return false
    this.#goal = this.#furthestChain()
    return this.#goal.length > 0
  }

  /** Notes what a validator's answer says against the signed checkpoints, whichever head of L1 it sees. */
  hearObjections(seat: number, answer: Answer): void {
    for (const { checkpoint, seats } of this.#objections.values()) {
      if (contradicts(answer, checkpoint)) seats.add(seat)
      else if (answer.checkpoints.some(({ id }) => id === checkpoint.id)) seats.delete(seat)
    }
  }

  /** Whether a quorum has signed or offers a checkpoint, without those that have contradicted it since. */
  isAgreed(checkpoint: Checkpoint): boolean {
    const objectors = this.#objections.get(checkpoint.id)?.seats
    const agrees = (seat: number): boolean => {
      return !objectors?.has(seat) && (this.isOffered(seat, checkpoint) || this.#hasSigned(seat, checkpoint))
    }
    return [...this.#offers.keys()].filter(agrees).length >= this.#quorum
  }

  /** The first number for which a validator has another batch than so many others that it can be in no quorum. */
  dissent(seat: number): number | undefined {
    const offers = [...this.#offers.values()]
    const isOutvoted = ({ blockHash, number }: Checkpoint): boolean => {
      const others = offers.filter((offer) => (offer.get(number)?.blockHash ?? blockHash) !== blockHash)
      return this.#validators.publicKeys.length - others.length < this.#quorum
    }
    return [...this.#offers.get(seat)?.values() ?? []].find(isOutvoted)?.number
  }

  /** The number of the newest checkpoint that validators are asked to sign. */
  get lastAgreed(): number | undefined {
    return this.#goal.at(-1)?.number
  }

  /** The checkpoints that a validator has yet to sign, oldest first. */
  unsigned(seat: number): ReadonlyArray<Checkpoint> {
    return this.#goal.filter((each) => !this.#hasSigned(seat, each))
  }

  /** Whether the validator in a seat offered to sign this checkpoint in its last answer. */
  isOffered(seat: number, { id, number }: Checkpoint): boolean {
    return this.#offers.get(seat)?.get(number)?.id === id
  }

  /** Keeps a signature, which is checked later, together with others. */
  add(seat: number, checkpoint: Checkpoint, signature: HexBytes): void {
    const { id } = checkpoint
    this.#objections.getOrInsertComputed(id, () => ({ checkpoint, seats: new Set() }))
    const sum = this.#signatures.get(id) ?? new SignatureSum(this.#validators, checkpointDigest(this.#domain, id))
    sum.add(seat, signature)
    this.#signatures.set(id, sum)
  }

  /** Whether a validator has given a valid signature. The later this is asked, the more signatures share the check. */
  isValid(seat: number, { id }: Checkpoint): boolean {
    return this.#signatures.get(id)?.isValid(seat) ?? false
  }

  /** Whether no further signature can come, so that a later check would save nothing. */
  isSignedByAll({ id }: Checkpoint): boolean {
    return this.#signatures.get(id)?.size === this.#validators.publicKeys.length
  }

  /** The whole chain once a quorum has signed it, so that the poster pays once. Until then, nothing. */
  certified(): ReadonlyArray<CertifiedCheckpoint> {
    const sums = this.#goal.map(({ id }) => this.#signatures.get(id))
    const hasQuorum = (sum: SignatureSum | undefined): sum is SignatureSum => (sum?.size ?? 0) >= this.#quorum
    if (!sums.every(hasQuorum)) return []
    for (const sum of sums) sum.check()
    if (!sums.every(hasQuorum) || !this.#goal.every((each) => this.isAgreed(each))) return []
    return this.#goal.map((checkpoint, i) => new CertifiedCheckpoint({ checkpoint, certificate: sums[i]!.certificate }))
  }

  /** Whether a seat has given a signature of a checkpoint that is not known to be invalid. */
  #hasSigned(seat: number, { id }: Checkpoint): boolean {
    return this.#signatures.get(id)?.has(seat) ?? false
  }

  /** Returns the chain of quorum-agreed checkpoints from L1's head that reaches the highest number. It may be empty. */
  #furthestChain(): ReadonlyArray<Checkpoint> {
    const offered = [...this.#offers.values()].flatMap((offer) => [...offer.values()])
    const chains = new Map<CheckpointId, ReadonlyArray<Checkpoint>>([[this.head, []]])
    for (const each of offered.toSorted((one, other) => one.number - other.number)) {
      const before = chains.get(each.parent)
      if (before !== undefined && !chains.has(each.id) && this.isAgreed(each)) chains.set(each.id, [...before, each])
    }
    return [...chains.values()].at(-1)!
  }
}
