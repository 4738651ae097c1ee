/**
 * UltraHonk proofs of blocks, of merges, and final proofs.
 *
 * A block takes a fraction of the CPU time that Groth16 takes. A merge takes as much as some 50 small blocks, and about
 * 2 GB of memory. Adding several small blocks to a proof takes half of that CPU time.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, type Scope } from "effect"
import { readFile } from "node:fs/promises"
import os from "node:os"
import { bytesToHex, hexToBytes } from "viem/utils"
import { type Address, type BlockHash, fieldOrder, type HexBytes } from "../../domain/Hash.ts"
import type { Leaf, Statement } from "../../domain/Proof.ts"
import { NotProved, notProved } from "../groth16/CircuitProver.ts"
import type { BlockProgram } from "../circom/CircuitParameters.ts"
import type { CircuitInput } from "../circom/WitnessCalculator.ts"
import * as WorkerPool from "../WorkerPool.ts"
import { digestWork } from "../WorkTree.ts"
import {
  type Barretenberg,
  type BarretenbergFailed,
  type BarretenbergOptions,
  type HonkProof,
  make as makeBarretenberg,
  type ProvingKey
} from "./Barretenberg.ts"
import type { HonkKeys } from "./HonkKeys.ts"
import { compileBlock } from "./NoirCompiler.ts"
import { headerInput, noirBlock, noirBlockInput, type NoirInput, type NoirValue } from "./NoirInputs.ts"
import type { Execution } from "./NoirWitnessWorker.ts"
import { appendToTree, joinTrees, type PartCircuit, partCircuits, type ProofTree, proofLength } from "./ProofTree.ts"
import { moduleUrl } from "../../platform/process/ModuleUrl.ts"

const fieldBytes = 32

/** Bytes of heap and buffers above which a witness thread is replaced. */
const memoryLimit = 500_000_000

/** Encodes public signals as 32 big-endian bytes each, as `bb` reads them. */
const toBytes = (signals: ReadonlyArray<bigint>): Uint8Array =>
  Buffer.from(signals.map((signal) => signal.toString(16).padStart(2 * fieldBytes, "0")).join(""), "hex")

/** Splits bytes into field elements. */
const toFields = (bytes: Uint8Array): ReadonlyArray<`0x${string}`> =>
  Array.from(
    { length: bytes.length / fieldBytes },
    (_, i) => bytesToHex(bytes.subarray(i * fieldBytes, (i + 1) * fieldBytes))
  )

/** Whether bytes are whole, reduced field elements, as `bb` expects them. */
const areFields = (bytes: Uint8Array): boolean =>
  bytes.length % fieldBytes === 0 && toFields(bytes).every((field) => BigInt(field) < fieldOrder)

/** A range of blocks with its proof. */
export interface ProvenRange {
  readonly statement: Statement
  readonly tree: ProofTree
}

/** A block to add to a proof, as the append circuit needs it. */
export interface AppendedBlock {
  /** The inputs of `circuits/block.circom`. */
  readonly input: CircuitInput
  readonly leaf: Leaf
}

/**
 * The headers that lead from an update's last block to its checkpoint, as the fields of each. Empty if that block has
 * the checkpoint.
 */
export type HeaderFields = ReadonlyArray<ReadonlyArray<bigint>>

/** What a final proof is about. */
export interface HonkSettlement {
  readonly range: ProvenRange
  /** The account that is paid for the submission (ST-8). */
  readonly submitter: Address
  readonly checkpointBlock: BlockHash
}

/** Converts a failure of `bb` into a `NotProved` that may be retried. */
const failed = (error: BarretenbergFailed) => new NotProved({ reason: error.message, retry: true })

/** Executes programs and proves their witnesses. */
const makeExecution = Effect.fnUntraced(function*(barretenberg: Barretenberg, workers: number) {
  const witnesses = yield* WorkerPool.make<Execution, Uint8Array>({
    name: "noir",
    size: workers,
    script: moduleUrl("./NoirWitnessWorker.ts", import.meta.url),
    workerData: {},
    memoryLimit
  })
  return {
    witness: ({ program }: ProvingKey, input: NoirInput): Effect.Effect<Uint8Array, NotProved> =>
      Effect.mapError(witnesses.run({ program, input }), notProved),
    prove: (key: ProvingKey, witness: Uint8Array, threads?: number): Effect.Effect<HonkProof, NotProved> =>
      Effect.mapError(barretenberg.prove(key, witness, threads), failed),
    verify: (
      key: ProvingKey,
      signals: ReadonlyArray<bigint>,
      proof: Uint8Array
    ): Effect.Effect<boolean, BarretenbergFailed> =>
      areFields(proof) ? barretenberg.verify(key, { publicInputs: toBytes(signals), proof }) : Effect.succeed(false)
  }
})

/** Compiles the block circuit, and proves blocks alone. Its threads stop with the scope. */
export const makeBlockProver = Effect.fn("HonkProver.makeBlockProver")(
  function*(parameters: BlockProgram, options: BarretenbergOptions = {}) {
    const barretenberg = yield* makeBarretenberg(options)
    const block = yield* Effect.flatMap(compileBlock(parameters), (program) => barretenberg.makeKey(program, "proof"))
    const { prove, verify, witness } = yield* makeExecution(barretenberg, 1)
    return {
      block,
      /** Computes the witness of `circuits/block.circom`'s inputs. Fails if they break a rule. */
      witness: (input: CircuitInput) => witness(block, noirBlockInput(input)),
      /** Proves a witness. Interrupting it kills the prover at once (OC-4). */
      prove: (witness: Uint8Array) => Effect.map(prove(block, witness), ({ proof }) => proof),
      /** Returns whether a proof is valid for the public inputs of a block. */
      verify: (signals: ReadonlyArray<bigint>, proof: Uint8Array) =>
        proof.length === proofLength ? verify(block, signals, proof) : Effect.succeed(false)
    }
  },
  Effect.provide(NodeServices.layer)
)

/** Makes the prover of blocks, merges, appends and final proofs. Its threads stop with the scope. */
export const make = Effect.fn("HonkProver.make")(function*(
  barretenberg: Barretenberg,
  { append, block, manifest: { maxAppended, maxHeaders }, merge, settle }: HonkKeys,
  workers = 1
): Effect.fn.Return<HonkProver, WorkerPool.WorkerLost, Scope.Scope> {
  const { prove, verify, witness } = yield* makeExecution(barretenberg, workers)
  const threads = os.availableParallelism()
  const [mergeKey, appendKey] = [merge, append].map((key) => key === undefined ? "0x0" : bytesToHex(key.hash)) as [
    HexBytes,
    HexBytes
  ]
  const keys: Readonly<Record<PartCircuit, ProvingKey | undefined>> = { block, merge, append }
  const fieldsOf = new Map<PartCircuit, ReadonlyArray<HexBytes>>()
  for (const circuit of partCircuits) {
    const key = keys[circuit]?.key
    if (key !== undefined) fieldsOf.set(circuit, toFields(yield* Effect.promise(() => readFile(key))))
  }

  /** A range as an input of the circuits that verify it. */
  const partOf = ({ statement: { from, leaves, to }, tree }: ProvenRange): NoirValue => {
    const merged = tree.circuit !== "block"
    const [{ prover, proverFees, proverGas }] = leaves
    return {
      circuit: String(partCircuits.indexOf(tree.circuit)),
      key: fieldsOf.get(tree.circuit)!,
      proof: toFields(hexToBytes(tree.proof)),
      from: from.hash,
      to: to.hash,
      work: merged ? String(digestWork(leaves, tree)) : "0",
      prover: merged ? "0" : prover,
      fees: merged ? "0" : String(proverFees),
      gas: merged ? "0" : String(proverGas)
    }
  }

  return {
    maxHeaders,
    proveBlock: Effect.fnUntraced(function*(input) {
      const { proof } = yield* prove(block, yield* witness(block, noirBlockInput(input)))
      return bytesToHex(proof)
    }),
    merge: Effect.fnUntraced(function*(left, right, merger) {
      const shape = joinTrees(left.tree, right.tree, merger)
      const leaves = [...left.statement.leaves, ...right.statement.leaves]
      const { proof } = yield* prove(
        merge,
        yield* witness(merge, {
          from: left.statement.from.hash,
          to: right.statement.to.hash,
          work: String(digestWork(leaves, shape)),
          merge_key: mergeKey,
          append_key: appendKey,
          merger,
          left: partOf(left),
          right: partOf(right)
        }),
        threads
      )
      return { ...shape, proof: bytesToHex(proof) }
    }),
    maxAppended,
    append: Effect.fnUntraced(function*(range, blocks, merger) {
      if (append === undefined || blocks.length === 0 || blocks.length > maxAppended) {
        return yield* new NotProved({
          reason: `these keys add 1 to ${maxAppended} blocks to a proof, not ${blocks.length}`,
          retry: false
        })
      }
      const shape = appendToTree(range.tree, blocks.length, merger)
      const leaves = [...range.statement.leaves, ...blocks.map(({ leaf }) => leaf)] as const
      // The circuit needs a valid block in every place, so the last block fills the rest.
      const places = Array.from({ length: maxAppended }, (_, i) => blocks[Math.min(i, blocks.length - 1)]!)
      const { proof } = yield* prove(
        append,
        yield* witness(append, {
          from: range.statement.from.hash,
          to: leaves.at(-1)!.blockHash,
          work: String(digestWork(leaves, shape)),
          merge_key: mergeKey,
          append_key: appendKey,
          merger,
          before: partOf(range),
          blocks: places.map(({ input }) => noirBlock(input)),
          provers: places.map(({ leaf }) => leaf.prover),
          count: String(blocks.length)
        }),
        threads
      )
      return { ...shape, proof: bytesToHex(proof) }
    }),
    verify: ({ statement: { from, leaves, to }, tree }) => {
      const key = keys[tree.circuit]
      if (key === undefined) return Effect.succeed(false)
      const [{ prover, proverFees, proverGas }] = leaves
      const work = tree.circuit === "block"
        ? [BigInt(prover), proverFees, proverGas]
        : [digestWork(leaves, tree), BigInt(mergeKey), BigInt(appendKey)]
      return verify(key, [BigInt(from.hash), BigInt(to.hash), ...work], hexToBytes(tree.proof))
    },
    settle: Effect.fnUntraced(function*({ checkpointBlock, range, submitter }, headers) {
      const { from, leaves, to } = range.statement
      const unused = headerInput(Array.from({ length: 9 }, () => 0n))
      const { proof } = yield* prove(
        settle,
        yield* witness(settle, {
          from: from.hash,
          end: to.hash,
          checkpoint: checkpointBlock,
          work: String(digestWork(leaves, range.tree)),
          _submitter: submitter,
          blocks: partOf(range),
          headers: Array.from({ length: maxHeaders }, (_, i) => i < headers.length ? headerInput(headers[i]!) : unused),
          count: String(headers.length)
        }),
        threads
      )
      return bytesToHex(proof)
    }),
    verifySettlement: ({ checkpointBlock, range: { statement: { from, leaves, to }, tree }, submitter }, proof) =>
      verify(settle, [
        BigInt(from.hash),
        BigInt(to.hash),
        BigInt(checkpointBlock),
        digestWork(leaves, tree),
        BigInt(submitter)
      ], hexToBytes(proof))
  }
})

export interface HonkProver {
  /** The maximum number of headers between the last block of an update and its checkpoint. */
  readonly maxHeaders: number
  /** Proves a block, given the inputs of `circuits/block.circom`. The proof is not verified yet. */
  readonly proveBlock: (input: CircuitInput) => Effect.Effect<HexBytes, NotProved>
  /**
   * Merges two verified neighbours in the name of a prover. The proof is not verified yet: a false part gives a false
   * merge.
   */
  readonly merge: (left: ProvenRange, right: ProvenRange, merger: Address) => Effect.Effect<ProofTree, NotProved>
  /** The maximum number of blocks that `append` takes; 0 if the rollup's blocks are too large. */
  readonly maxAppended: number
  /**
   * Adds the next blocks to a verified range, in the name of a prover. They are proven inside. The proof is not
   * verified yet.
   */
  readonly append: (
    range: ProvenRange,
    blocks: ReadonlyArray<AppendedBlock>,
    merger: Address
  ) => Effect.Effect<ProofTree, NotProved>
  /** Returns whether the proof of a range is valid. */
  readonly verify: (range: ProvenRange) => Effect.Effect<boolean, BarretenbergFailed>
  /** Makes the proof that L1 verifies. It is not verified yet. */
  readonly settle: (settlement: HonkSettlement, headers: HeaderFields) => Effect.Effect<HexBytes, NotProved>
  /** Returns whether L1 would accept the proof. */
  readonly verifySettlement: (settlement: HonkSettlement, proof: HexBytes) => Effect.Effect<boolean, BarretenbergFailed>
}
