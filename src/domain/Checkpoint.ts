/**
 * L1 checkpoints: what consensus, the black box, outputs to the registry (CP-1, CP-2).
 */
import { Schema } from "effect"
import { encodeAbiParameters, keccak256, stringToHex } from "viem/utils"
import { BlockNumber, ChainTotal } from "./Amount.ts"
import { BlockRef, type Header } from "./Block.ts"
import { type Address, BlockHash, type Bytes32, CheckpointId, HexBytes, StateRoot } from "./Hash.ts"

/**
 * Prover fees and prover gas of all blocks from genesis to a block (RW-8): L1 pays for no more than the validators
 * certify.
 */
export interface ProverTotals {
  /** In wei. */
  readonly fees: bigint
  readonly gas: bigint
}

export const noTotals: ProverTotals = { fees: 0n, gas: 0n }

/** Adds the fees and gas of more blocks to the totals. */
export const addBlocks = (
  before: ProverTotals,
  headers: ReadonlyArray<Pick<Header, "proverFees" | "proverGasUsed">>
): ProverTotals =>
  headers.reduce(
    ({ fees, gas }, { proverFees, proverGasUsed }) => ({ fees: fees + proverFees, gas: gas + proverGasUsed }),
    before
  )

/** A block's hash and state commitment, chained to the checkpoint before. */
export class Checkpoint extends Schema.Class<Checkpoint>("lignum/Checkpoint")({
  parent: CheckpointId,
  number: BlockNumber,
  blockHash: BlockHash,
  stateRoot: StateRoot,
  /** The totals up to the block (RW-8). */
  totalProverFees: ChainTotal,
  totalProverGas: ChainTotal
}) {
  #id: CheckpointId | undefined

  /** The registry's key: keccak256(abi.encode(the six fields in their order)). */
  get id(): CheckpointId {
    return this.#id ??= CheckpointId.make(
      keccak256(encodeAbiParameters([{ type: "tuple", components: checkpointAbi }], [encodeCheckpoint(this)]))
    )
  }

  /** The number and hash of the checkpointed block. */
  get block(): BlockRef {
    return new BlockRef({ number: this.number, hash: this.blockHash })
  }

  /** The prover fees, in wei, and the prover gas of all blocks from genesis to this checkpoint. */
  get totals(): ProverTotals {
    return { fees: this.totalProverFees, gas: this.totalProverGas }
  }
}

const checkpointAbi = [
  { name: "parentId", type: "bytes32" },
  { name: "number", type: "uint64" },
  { name: "blockHash", type: "bytes32" },
  { name: "stateRoot", type: "bytes32" },
  { name: "totalProverFees", type: "uint128" },
  { name: "totalProverGas", type: "uint128" }
] as const

/** Converts a checkpoint to the struct that the contracts take. */
export const encodeCheckpoint = (
  { blockHash, number, parent, stateRoot, totalProverFees, totalProverGas }: Checkpoint
) => ({
  parentId: parent,
  number: BigInt(number),
  blockHash,
  stateRoot,
  totalProverFees,
  totalProverGas
})

/** Builds the checkpoint of a block, on a parent checkpoint and with the totals up to that block. */
export const nextCheckpoint = (parent: CheckpointId, header: Header, totals: ProverTotals): Checkpoint =>
  new Checkpoint({
    parent,
    number: header.number,
    blockHash: header.hash,
    stateRoot: header.stateRoot,
    totalProverFees: totals.fees,
    totalProverGas: totals.gas
  })

/** The signatures of a checkpoint's or a decision's digest, and who signed. */
export class QuorumCertificate extends Schema.Class<QuorumCertificate>("lignum/QuorumCertificate")({
  /** 65 bytes for each signer, in the order of the set. For BLS12-381, one aggregate of 128 bytes. */
  signature: HexBytes,
  /** Bit i stands for validator i of the set in force. */
  signers: Schema.BigIntFromString
}) {}

/** A checkpoint as consensus hands it to L1. */
export class CertifiedCheckpoint extends Schema.Class<CertifiedCheckpoint>("lignum/CertifiedCheckpoint")({
  checkpoint: Checkpoint,
  certificate: QuorumCertificate
}) {}

/** Where a certificate is valid: its digest is separated by chain, registry and validator set (CP-2). */
export interface CertificateDomain {
  readonly chainId: bigint
  readonly registry: Address
  /** Epoch of the validator set; a hand-over (CP-3) moves it on by one. */
  readonly epoch: bigint
}

const checkpointTag = keccak256(stringToHex("lignum.checkpoint.v1"))

/** The 32 bytes that validators sign for a checkpoint (CP-2). */
export const checkpointDigest = (domain: CertificateDomain, id: CheckpointId): Bytes32 =>
  keccak256(encodeAbiParameters(
    [{ type: "bytes32" }, { type: "uint256" }, { type: "address" }, { type: "uint64" }, { type: "bytes32" }],
    [checkpointTag, domain.chainId, domain.registry, domain.epoch, id]
  ))

/** The checkpoint of the genesis block, the root of every registry. */
export const genesisCheckpoint = (block: BlockRef, stateRoot: StateRoot): Checkpoint =>
  new Checkpoint({
    parent: CheckpointId.make(`0x${"0".repeat(64)}`),
    number: block.number,
    blockHash: block.hash,
    stateRoot,
    totalProverFees: 0n,
    totalProverGas: 0n
  })
