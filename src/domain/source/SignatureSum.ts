/**
 * The validators' signatures of one digest.
 *
 * Checking a signature takes two pairings, so 64 of them would take seconds. Checking their sum takes the same two. So
 * signatures wait until a caller needs the verdict, and only a wrong sum is halved until the wrong signers are found.
 * Wrong signatures that cancel each other out do no harm, because a valid sum is never taken apart.
 */
import { Result } from "effect"
import { QuorumCertificate } from "../Checkpoint.ts"
import type { Bytes32, HexBytes } from "../Hash.ts"
import { aggregateSignatures, type ValidatorSet, verifySum } from "../QuorumCertificate.ts"

/** Returns the signers' bitmap, in which bit i is set for seat i. */
const bitmapOf = (seats: ReadonlyArray<number>): bigint => seats.reduce((bits, seat) => bits | 1n << BigInt(seat), 0n)

export class SignatureSum {
  readonly #validators: ValidatorSet
  readonly #digest: Bytes32
  readonly #unchecked = new Map<number, HexBytes>()
  readonly #validSeats = new Set<number>()
  readonly #validSums: Array<HexBytes> = []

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
    const signature = Result.getOrThrow(aggregateSignatures(this.#validSums))
    return new QuorumCertificate({ signature, signers: bitmapOf([...this.#validSeats]) })
  }

  /**
   * Verifies the aggregate of some seats' signatures, and keeps it if valid. Otherwise bisects to find the valid ones.
   */
  #keepValid(seats: ReadonlyArray<number>): void {
    const signature = Result.getOrUndefined(aggregateSignatures(seats.map((seat) => this.#unchecked.get(seat)!)))
    const sum = signature && new QuorumCertificate({ signature, signers: bitmapOf(seats) })
    if (sum !== undefined && verifySum(this.#validators, this.#digest, sum)) {
      this.#validSums.push(sum.signature)
      for (const seat of seats) this.#validSeats.add(seat)
    } else if (seats.length > 1) {
      const half = Math.floor(seats.length / 2)
      this.#keepValid(seats.slice(0, half))
      this.#keepValid(seats.slice(half))
    }
  }
}
