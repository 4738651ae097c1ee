/**
 * Transactions of the model's L1: what is called, by whom, at which fees, as bytes that say all of it.
 *
 * There is no signature: `raw` is the transaction's JSON, and every holder of the bytes can send them, as with signed
 * ones. So a node that crashed resumes from the bytes in its store.
 */
import { Schema } from "effect"
import { hexToString, keccak256, stringToHex } from "viem/utils"
import { Wei } from "../domain/Amount.ts"
import { Checkpoint, QuorumCertificate } from "../domain/Checkpoint.ts"
import { type CallGas, callGasOf, flagGas, lateUpdateGas, redundantGas, updateGas } from "../domain/fees/CallGas.ts"
import { settlementGasOf } from "../domain/fees/Quote.ts"
import { Address, BlockHash, HexBytes, TransactionHash } from "../domain/Hash.ts"
import { Statement } from "../domain/Proof.ts"
import { memoize } from "../domain/Memoize.ts"
import { Transition } from "../domain/contracts/Transition.ts"
import { modelProofSystems } from "./ModelProofs.ts"

const Update = Schema.Struct({
  statement: Statement,
  submitter: Address,
  system: Schema.Int,
  tooFew: Schema.Int,
  mergers: Schema.Array(Address),
  checkpoints: Schema.Array(Checkpoint),
  ancestry: Schema.Array(BlockHash),
  proof: HexBytes
})

const RedundantProof = Schema.Struct({
  transition: Transition,
  system: Schema.Int,
  provers: Schema.Array(Address),
  mergers: Schema.Array(Address),
  proof: HexBytes
})

/** What can be called: all that a node calls, and what consensus, operators and users do beside. */
export const ModelCall = Schema.Union([
  Schema.Struct({ kind: Schema.Literal("update"), update: Update }),
  Schema.Struct({ kind: Schema.Literal("redundant"), redundant: RedundantProof }),
  Schema.Struct({ kind: Schema.Literal("announce") }),
  Schema.Struct({ kind: Schema.Literal("revert"), fallback: Checkpoint, oldest: Checkpoint }),
  Schema.Struct({ kind: Schema.Literal("claim"), account: Address }),
  Schema.Struct({ kind: Schema.Literal("flag"), petition: Schema.optionalKey(Schema.Boolean) }),
  Schema.Struct({ kind: Schema.Literal("book"), prover: Address }),
  /** A checkpoint with its certificate (CP-1, CP-2). */
  Schema.Struct({ kind: Schema.Literal("checkpoint"), checkpoint: Checkpoint, certificate: QuorumCertificate }),
  /** Installs the named successor (ST-10). */
  Schema.Struct({ kind: Schema.Literal("install") }),
  /** Joins the order of turns, for the bond (ST-6). */
  Schema.Struct({ kind: Schema.Literal("join") }),
  Schema.Struct({ kind: Schema.Literal("leave") }),
  /** Pays for future pots (RW-1). */
  Schema.Struct({ kind: Schema.Literal("fund"), amount: Wei }),
  /** Credits debts for which the vault has the money (RW-9). */
  Schema.Struct({ kind: Schema.Literal("payDebts"), blocks: Schema.Int }),
  /** Pays for bonuses and bounties (RW-6, ST-6). */
  Schema.Struct({ kind: Schema.Literal("endow"), amount: Wei }),
  /** Pays into the settlement fund (RW-11). */
  Schema.Struct({ kind: Schema.Literal("fundSettlement"), amount: Wei }),
  /** Moves redundancy shares whose time is over to the protocol reserve (RW-4). */
  Schema.Struct({ kind: Schema.Literal("lapse") }),
  /** Nothing: it uses its nonce. */
  Schema.Struct({ kind: Schema.Literal("nothing") })
])
export type ModelCall = typeof ModelCall.Type

export class ModelTransaction extends Schema.Class<ModelTransaction>("lignum/simulation/ModelTransaction")({
  sender: Address,
  nonce: Schema.Int,
  /** The most that it may use. */
  gas: Schema.BigIntFromString,
  /** Wei per gas, as in EIP-1559. */
  maxFeePerGas: Schema.BigIntFromString,
  maxPriorityFeePerGas: Schema.BigIntFromString,
  call: ModelCall
}) {}

const Raw = Schema.fromJsonString(Schema.toCodecJson(ModelTransaction))
const decodeRaw = Schema.decodeUnknownSync(Raw)
const encodeRaw = Schema.encodeSync(Raw)

/** A transaction as bytes. */
export const rawOf = (transaction: ModelTransaction): HexBytes => HexBytes.make(stringToHex(encodeRaw(transaction)))

/** The name that L1 gives to bytes. */
export const hashOf = memoize((raw: HexBytes) => TransactionHash.make(keccak256(raw)), String, 100)

/** Bytes as a transaction; throws on any other bytes, which no node of the model sends. */
export const transactionOf = memoize((raw: HexBytes): ModelTransaction => decodeRaw(hexToString(raw)), String, 100)

/** The gas of calls with the proof system that has this id on L1. */
const gasOfSystem = (id: number): CallGas => callGasOf(id === modelProofSystems.ultrahonk.id ? "ultrahonk" : "groth16")

const gasOfUpdate = ({ checkpoints, statement: { leaves, to }, system }: typeof Update.Type): bigint =>
  updateGas(gasOfSystem(system), leaves.length, checkpoints.at(-1)?.number === to.number)

const { checkpoint: checkpointGas } = settlementGasOf("groth16", { blocksPerUpdate: 1, blocksPerCheckpoint: 1 })

/**
 * Gas that each call uses, about as measured with the contracts (`contracts/snapshots/`).
 *
 * @param isLate whether an update came after a rival's. L1 then verifies nothing, and its sender pays only for the
 *   bytes (ST-1).
 */
export const modelGas = (call: ModelCall, isLate = false): bigint => {
  switch (call.kind) {
    case "update":
      return isLate ? lateUpdateGas(call.update.statement.leaves.length) : gasOfUpdate(call.update)
    case "redundant":
      return redundantGas(gasOfSystem(call.redundant.system), call.redundant.provers.length)
    case "checkpoint":
      return checkpointGas
    case "payDebts":
      return 30_000n + 11_000n * BigInt(call.blocks)
    case "flag":
      return flagGas
    case "revert":
    case "install":
      return 120_000n
    case "book":
    case "join":
    case "leave":
      return 100_000n
    case "announce":
    case "claim":
    case "fund":
    case "endow":
    case "fundSettlement":
    case "lapse":
      return 60_000n
    case "nothing":
      return 21_000n
  }
}
