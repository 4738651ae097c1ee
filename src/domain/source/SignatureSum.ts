/**
 * The validators' signatures of one digest.
 *
 * Checking a BLS signature takes two pairings, and checking the sum of 64 takes the same two. So signatures wait until
 * a caller needs the verdict, and only a wrong sum is halved until the wrong signers are found.
 * Wrong signatures that cancel each other out do no harm, because a valid sum is never taken apart.
 */
import { Result } from "effect"
import type { QuorumCertificate } from "../Checkpoint.ts"
import type { Bytes32, HexBytes } from "../Hash.ts"
import { certificateOfSeat, joinCertificates, type ValidatorSet, verifySum } from "../QuorumCertificate.ts"

export class SignatureSum {
  readonly #validators: ValidatorSet
  readonly #digest: Bytes32
  readonly #unchecked = new Map<number, HexBytes>()
  readonly #validSeats = new Set<number>()
  readonly #validSums: Array<QuorumCertificate> = []

  constructor(validators: ValidatorSet, digest: Bytes32) {
    this.#validators = validators
    this.#digest = digest
  }

  /** Counts the signatures that are not known to be wrong. */
  get size(): number {
    return this.#validSeats.size + this.#unchecked.size
  }

  /** Whether a seat has a signature here that is valid or not checked yet. */
  has(seat: number): boolean {
    return this.#validSeats.has(seat) || this.#unchecked.has(seat)
  }

  /** Stores a seat's signature for a later check, unless that seat already has a valid one. */
  add(seat: number, signature: HexBytes): void {
    if (!this.#validSeats.has(seat)) this.#unchecked.set(seat, signature)
  }

  /** Whether a seat's signature is valid. If it is unchecked, this first verifies all unchecked signatures. */
  isValid(seat: number): boolean {
    if (this.#unchecked.has(seat)) this.check()
    return this.#validSeats.has(seat)
  }

  /** Drops the wrong signatures. */
  check(): void {
    if (this.#unchecked.size > 0) this.#keepValid([...this.#unchecked.keys()])
    this.#unchecked.clear()
  }

  /** The sum of the checked signatures. */
  get certificate(): QuorumCertificate {
    return Result.getOrThrow(joinCertificates(this.#validators, this.#validSums))
  }

  /**
   * Verifies the aggregate of some seats' signatures, and keeps it if valid. Otherwise bisects to find the valid ones.
   */
  #keepValid(seats: ReadonlyArray<number>): void {
    const parts = seats.map((seat) => certificateOfSeat(seat, this.#unchecked.get(seat)!))
    const sum = Result.getOrUndefined(joinCertificates(this.#validators, parts))
    if (sum !== undefined && verifySum(this.#validators, this.#digest, sum)) {
      this.#validSums.push(sum)
      for (const seat of seats) this.#validSeats.add(seat)
    } else if (seats.length > 1) {
      const half = Math.floor(seats.length / 2)
      this.#keepValid(seats.slice(0, half))
      this.#keepValid(seats.slice(half))
    }
  }
}
