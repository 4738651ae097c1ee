/**
 * A rollup's block, as everyone but the rollup itself sees it: a header. Its hash is Poseidon2, which circuits open
 * cheaply, or keccak256, which zkVMs and contracts open cheaply.
 */
import { Schema } from "effect"
import { keccak256 } from "viem/utils"
import { BlockNumber, ProverGas, ProverPrice, Uint64, Wei } from "./Amount.ts"
import { BlockHash, fieldOrder, InboxHash, poseidon2, StateRoot, toHex32, TransactionsRoot } from "./Hash.ts"
import { memoize } from "./Memoize.ts"

/** The multiplier 1.0 of the L1 signal (FM-3), as the fixed-point number that headers carry. */
export const signalOne = 1_000_000n

/** The inbox field of a rollup that takes no messages from L1. */
export const noInbox = InboxHash.make(toHex32(0n))

/** A point of the chain that a proof starts or ends at. */
export class BlockRef extends Schema.Class<BlockRef>("lignum/BlockRef")({
  number: BlockNumber,
  hash: BlockHash
}) {}

/**
 * Hashes a header's fields with Poseidon2. It is cached, because each role decodes its own copy, and a hash takes about
 * a millisecond.
 */
const hashOf = memoize(
  (fields: ReadonlyArray<bigint>) => BlockHash.make(toHex32(poseidon2(...fields))),
  (fields) => fields.join()
)

/** keccak256 over ABI-encoded words. Without its top three bits, it is below the field order like every block hash. */
const keccakOf = (words: ReadonlyArray<bigint>): BlockHash => {
  const digest = keccak256(`0x${words.map((word) => toHex32(word).slice(2)).join("")}`)
  return BlockHash.make(toHex32(BigInt.asUintN(253, BigInt(digest))))
}

/**
 * The order of the fields is the order in which they are hashed. Their widths make sure that no two headers have the
 * same hash.
 */
const HeaderFields = Schema.Struct({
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
  timestamp: Uint64,
  /** Absent for Poseidon2. Genesis fixes it for the whole chain, and it is not hashed itself. */
  hashing: Schema.optionalKey(Schema.Literal("keccak256"))
})

const roots = ["stateRoot", "transactionsRoot", "inbox"] as const

/** Checks that a Poseidon2 header's roots are field elements. A larger root would have the hash of its remainder. */
export const rootsFitHashing = Schema.makeFilter((header: typeof HeaderFields.Type) => {
  const tooLarge = header.hashing === undefined && roots.find((root) => BigInt(header[root]) >= fieldOrder)
  return !tooLarge ||
    `the ${tooLarge} of block ${header.number} is too large for a Poseidon2 header: ` +
      `roots of 256 bits need "hashing": "keccak256" in every header, from genesis on`
})

/** A block's header. */
export class Header extends Schema.Class<Header>("lignum/Header")(HeaderFields.check(rootsFitHashing)) {
  /** The nine field elements that the Poseidon2 hash and the circuits are over. */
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
    return this.#hash ??= this.hashing === "keccak256"
      ? keccakOf([...this.fields.slice(0, -1), this.signalMultiplier, this.timestamp])
      : hashOf(this.fields)
  }

  /** The block's number and hash. */
  get ref(): BlockRef {
    return new BlockRef({ number: this.number, hash: this.hash })
  }
}

/** The name of a header's hash function. */
export const hashingOf = ({ hashing }: Pick<Header, "hashing">): "poseidon2" | "keccak256" => hashing ?? "poseidon2"

/** Says why a header cannot be in the chain of an earlier one, if their hash functions differ. */
export const hashingChange = (earlier: Header, header: Header): string | undefined =>
  header.hashing === earlier.hashing
    ? undefined
    : `block ${header.number} is hashed with ${hashingOf(header)} and block ${earlier.number} with ${
      hashingOf(earlier)
    }: ` +
      "every header needs the `hashing` of genesis"

/** Whether a header is the first of its chain. Its number need not be 0. */
export const isGenesis = ({ parentHash }: Pick<Header, "parentHash">): boolean => BigInt(parentHash) === 0n

/** A block that can be proven: genesis has no parent to start from. */
export const ProvableBlock = BlockRef.check(Schema.makeFilter(({ number }) => number > 0 || "a block after genesis"))
