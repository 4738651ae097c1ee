/**
 * A rollup's block, as everyone but the rollup itself sees it: a header. Its hash is Poseidon2 over the header, so that circuits open it
 * cheaply.
 */
import { Schema } from "effect"
import { BlockNumber, ProverGas, ProverPrice, Uint64, Wei } from "./Amount.ts"
import { BlockHash, InboxHash, poseidon2, StateRoot, toHex32, TransactionsRoot } from "./Hash.ts"
import { remembered } from "./Remembered.ts"

/** The multiplier 1.0 of the L1 signal (FM-3), as the fixed-point number that headers carry. */
export const signalOne = 1_000_000n

/** The inbox field of a rollup that takes no messages from L1. */
export const noInbox = InboxHash.make(toHex32(0n))

/** A point of the chain that a proof starts or ends at. */
export class BlockRef extends Schema.Class<BlockRef>("lignum/BlockRef")({
  number: BlockNumber,
  hash: BlockHash
}) {}

/** Each role decodes its own copy of a header, and one hash takes about a millisecond. */
const hashOf = remembered((fields: ReadonlyArray<bigint>) => BlockHash.make(toHex32(poseidon2(...fields))), (fields) => fields.join())

/**
 * A block's header; the order of the fields is the order in which they are hashed. Their widths make sure that no two headers have the
 * same hash.
 */
export class Header extends Schema.Class<Header>("lignum/Header")({
  parentHash: BlockHash,
  number: BlockNumber,
  stateRoot: StateRoot,
  transactionsRoot: TransactionsRoot,
  /** Set by consensus and bound by the block's hash; only a rollup's own circuit may prove more of it. */
  inbox: InboxHash,
  proverGasUsed: ProverGas,
  /** Price snapshot: later moves of the price never invalidate a pending block (FM-4). */
  proverPrice: ProverPrice,
  /** Prover fees collected from the block's transactions: the block's pot on L1 (RW-1). */
  proverFees: Wei,
  /** Multiplier of the L1 signal in force, in millionths. */
  signalMultiplier: Uint64,
  /** Seconds since 1970. */
  timestamp: Uint64
}) {
  /** The nine field elements that the hash and the circuits are over. */
  get fields(): ReadonlyArray<bigint> {
    return [
      BigInt(this.parentHash),
      BigInt(this.number),
      BigInt(this.stateRoot),
      BigInt(this.transactionsRoot),
      BigInt(this.inbox),
      this.proverGasUsed,
      this.proverPrice,
      this.proverFees,
      (this.signalMultiplier << 64n) + this.timestamp
    ]
  }

  #hash: BlockHash | undefined

  /** The block's hash. It is computed once, because that takes much longer than reading the header. */
  get hash(): BlockHash {
    return this.#hash ??= hashOf(this.fields)
  }

  get ref(): BlockRef {
    return new BlockRef({ number: this.number, hash: this.hash })
  }
}

/** A block that can be proven: genesis has no parent to start from. */
export const ProvableBlock = BlockRef.check(Schema.makeFilter(({ number }) => number > 0 || "a block after genesis"))
