/**
 * Describes the transition that an update made, as L1 committed to it. A redundant proof must match it (RW-4).
 */
import { Schema } from "effect"
import { keccak256 } from "viem/utils"
import { BlockNumber, Wei } from "../Amount.ts"
import { BlockRef } from "../Block.ts"
import { Address } from "../Hash.ts"
import { Leaf } from "../Proof.ts"

/** The newly proven blocks of an update, who was paid for them, and what a second proof of each earns. */
export class Transition extends Schema.Class<Transition>("lignum/Transition")({
  /** The tip before the update. */
  from: BlockRef,
  /** L1's id of the update's proof system. */
  system: Schema.Int,
  /** The blocks with the provers that were paid, oldest first. */
  leaves: Schema.NonEmptyArray(Leaf),
  /** The reward for a redundant proof of each block. */
  shares: Schema.Array(Wei),
  /** The turn-holder, who alone may bring it. */
  holder: Address,
  /** L1 time of the update in seconds. */
  settledAt: Schema.BigIntFromString
}) {
  /** The last block. */
  get to(): BlockRef {
    return new BlockRef({
      number: BlockNumber.make(this.from.number + this.leaves.length),
      hash: this.leaves[this.leaves.length - 1]!.blockHash
    })
  }
}

/** A transition as a caller states it. L1 checks it. */
export interface StatedTransition {
  readonly from: BlockRef
  readonly system: number
  readonly leaves: ReadonlyArray<Leaf>
  /** In wei. */
  readonly shares: ReadonlyArray<bigint>
  readonly holder: Address
  readonly settledAt: bigint
}

/** Converts a transition to the struct that the contract takes. */
export const encodeTransition = ({ from, holder, leaves, settledAt, shares, system }: StatedTransition) => ({
  from: from.hash,
  fromNumber: BigInt(from.number),
  system,
  leaves,
  shares,
  holder,
  settledAt
})

/** Encodes a value as one 32-byte ABI word: 64 hexadecimal digits without `0x`. */
const word = (value: bigint | number | `0x${string}`): string => BigInt(value).toString(16).padStart(64, "0")

/** `abi.encode(transition)`. A general encoder takes a quarter of a market simulation's time. */
const abiEncoded = ({ from, holder, leaves, settledAt, shares, system }: StatedTransition): `0x${string}` => {
  const leafWords = [
    leaves.length,
    ...leaves.flatMap((leaf) => [leaf.blockHash, leaf.prover, leaf.proverFees, leaf.proverGas])
  ]
  // The seven fields come first, with the offsets of the two arrays in their places.
  const fields = [from.hash, from.number, system, 32 * 7, 32 * (7 + leafWords.length), holder, settledAt]
  return `0x${[32, ...fields, ...leafWords, shares.length, ...shares].map(word).join("")}`
}

/** The lower 184 bits of keccak256(abi.encode(transition)): what L1 keeps of it, until a redundant proof is paid. */
export const transitionClaim = (transition: StatedTransition): bigint =>
  BigInt(keccak256(abiEncoded(transition))) & ((1n << 184n) - 1n)

/** The reward of a redundant proof. */
export interface RedundantEarnings {
  /** By block of the transition: its share where the holder proved it and another was paid, else zero. */
  readonly shares: ReadonlyArray<bigint>
  readonly total: bigint
}

/**
 * Computes the reward for a proof of a transition from the provers in its leaves. Copied leaves earn nothing (RW-4).
 *
 * @param provers one for each block of the transition
 */
export const redundantEarnings = (
  { holder, leaves, shares }: StatedTransition,
  provers: ReadonlyArray<Address>
): RedundantEarnings => {
  const earned: ReadonlyArray<bigint> = leaves.map(({ prover }, i) =>
    provers[i] === holder && prover !== holder ? shares[i] ?? 0n : 0n
  )
  return { shares: earned, total: earned.reduce((sum, share) => sum + share, 0n) }
}
