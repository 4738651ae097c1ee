/**
 * A proof system that proves single blocks, and makes one final proof from them, such as most zkVMs do.
 *
 * Proofs of neighbouring blocks are put together without work, so L1 pays for no merges.
 */
import { Effect, Option, Schema, Semaphore } from "effect"
import type { Header } from "../domain/Block.ts"
import type { BlockWitness } from "../domain/BlockWitness.ts"
import { type Address, BlockHash, type Bytes32, HexBytes } from "../domain/Hash.ts"
import { blockStatement, concatStatements, Leaf, type Proof, type ProofSystemId } from "../domain/Proof.ts"
import { headerChains } from "./HeaderChain.ts"
import { bundle, loadBlockProofBytes, packBlock, unbundle } from "./Bundle.ts"
import { bytesOfHex, hexOf, largestInlineProof, tooLarge, usualProofLimit } from "./ProofFiles.ts"
import { type StatedMemory, statedMemory } from "./ProofMemory.ts"
import { type OnProgress, ProofInvalid, type ProofSystem, ProvingFailed } from "./ProofSystem.ts"
import { VerifiedClaims } from "./VerifiedClaims.ts"
import { currentBlockNoun } from "../platform/telemetry/Speaker.ts"

/** What the proof of a block claims: the public inputs of the built-in circuits, by the same names. */
export const BlockClaim = Schema.Struct({ parentHash: BlockHash, ...Leaf.fields })
export type BlockClaim = typeof BlockClaim.Type

/** The proof of one block. */
export const ProvenBlock = Schema.Struct({ statement: BlockClaim, proof: HexBytes })
export type ProvenBlock = typeof ProvenBlock.Type

export interface BlockProver {
  /** The rollup's name for the proof system. */
  readonly id: ProofSystemId
  /** The answer of L1's verifier to `verifyingKeysHash`. */
  readonly verifyingKeys: Bytes32
  /** The maximum number of blocks that are proven at once. */
  readonly workers: number
  /** The maximum number of blocks in one update, limited by what L1 verifies in one transaction. */
  readonly maxBlocks: number
  /** The maximum number of headers from an update's last block to its checkpoint. */
  readonly maxHeaders: number
  /** The maximum size of one proof in bytes, up to 10 MiB. All provers need the same value. Default: 60,000. */
  readonly maxProofBytes?: number | undefined
  /** The MiB that a host needs for each request. Default: any host may try. */
  readonly memory?: StatedMemory | undefined
  /** Proves a block. A failure with `retry: false` quarantines its job at once (ND-4). */
  readonly prove: (
    statement: BlockClaim,
    witness: BlockWitness,
    onProgress: OnProgress
  ) => Effect.Effect<HexBytes, ProvingFailed>
  /**
   * Succeeds only for a valid proof. Its bytes are untrusted. Valid proofs are cached, so it usually runs once for
   * each.
   */
  readonly verify: (block: ProvenBlock) => Effect.Effect<void, ProofInvalid>
  /**
   * Makes the `proof` bytes of an update from verified proofs. `ancestry` has the headers after the last block, up to
   * the checkpoint's block. It is empty if the last block has the checkpoint.
   */
  readonly encode: (
    update: {
      readonly submitter: Address
      readonly blocks: ReadonlyArray<ProvenBlock>
      readonly ancestry: ReadonlyArray<Header>
    }
  ) => Effect.Effect<HexBytes, ProvingFailed>
}

/** The proof of one block, in binary. */
export interface BinaryBlock {
  readonly statement: BlockClaim
  readonly proof: Uint8Array
}

/** A `BlockProver` whose proofs are binary. */
export interface BinaryBlockProver extends Omit<BlockProver, "prove" | "verify" | "encode"> {
  readonly prove: (
    statement: BlockClaim,
    witness: BlockWitness,
    onProgress: OnProgress
  ) => Effect.Effect<Uint8Array, ProvingFailed>
  readonly verify: (block: BinaryBlock) => Effect.Effect<void, ProofInvalid>
  readonly encode: (
    update: {
      readonly submitter: Address
      readonly blocks: ReadonlyArray<BinaryBlock>
      readonly ancestry: ReadonlyArray<Header>
    },
    onProgress: OnProgress
  ) => Effect.Effect<HexBytes, ProvingFailed>
}

/** Loads a single-block proof's bytes, and pairs them with the block's public inputs. */
const loadBlock = (proof: Proof): Effect.Effect<BinaryBlock, ProofInvalid> => {
  const { from, leaves: [leaf] } = proof.statement
  return Effect.map(loadBlockProofBytes(proof), (bytes) => ({
    statement: { ...leaf, parentHash: from.hash },
    proof: bytes
  }))
}

/** Converts a block's binary proof to hexadecimal, and keeps its statement. */
const inHex = ({ proof, statement }: BinaryBlock): ProvenBlock => ({ statement, proof: hexOf(proof) })

/** Number of an update's proofs that are in memory at once while they are verified. */
const verifiedAtOnce = 8

/** Makes a proof system from the prover of single blocks. */
export const bundledProofs = (prover: BlockProver): Effect.Effect<ProofSystem["Service"]> =>
  bundledBinaryProofs({
    id: prover.id,
    verifyingKeys: prover.verifyingKeys,
    workers: prover.workers,
    maxBlocks: prover.maxBlocks,
    maxHeaders: prover.maxHeaders,
    maxProofBytes: prover.maxProofBytes,
    memory: prover.memory,
    prove: (statement, witness, onProgress) => Effect.map(prover.prove(statement, witness, onProgress), bytesOfHex),
    verify: (block) => prover.verify(inHex(block)),
    encode: ({ blocks, ...update }) => prover.encode({ ...update, blocks: blocks.map(inHex) })
  })

/** Like `bundledProofs`, without the cost of hexadecimal text. */
export const bundledBinaryProofs = Effect.fnUntraced(
  function*(prover: BinaryBlockProver): Effect.fn.Return<ProofSystem["Service"]> {
    const { maxProofBytes = usualProofLimit } = prover
    // Peers of a system that states no limit may be of a version that knows no files.
    const inlineUpTo = prover.maxProofBytes === undefined ? usualProofLimit : largestInlineProof
    const { id, maxBlocks, maxHeaders, verifyingKeys, workers } = prover
    const { headersOf, proveAncestry, verifyAncestry } = headerChains(id, maxHeaders)
    const verified = new VerifiedClaims()
    const proving = yield* Semaphore.make(workers)
    const encoding = yield* Semaphore.make(1)

    const verifyBlock = Effect.fnUntraced(function*(proof: Proof) {
      if (verified.has(proof.id)) return
      yield* prover.verify(yield* loadBlock(proof))
      verified.add(proof.id)
    })

    const verify = Effect.fn("BundledProofs.verify")(function*(proof: Proof) {
      const invalid = (reason: string) => new ProofInvalid({ reason })
      if (proof.system !== id) return yield* invalid(`it is a ${proof.system} proof`)
      const { leaves } = proof.statement
      if (leaves.length > maxBlocks)
        return yield* invalid(`it covers ${leaves.length} blocks, more than the ${maxBlocks} of one update`)
      const blocks = yield* Effect.mapError(
        Effect.fromOption(unbundle(proof)),
        () => invalid(`it does not consist of ${leaves.length} proofs`)
      )
      yield* Effect.forEach(blocks, verifyBlock, { concurrency: verifiedAtOnce, discard: true })
    })

    const proveBlock: ProofSystem["Service"]["proveBlock"] = Effect.fn("BundledProofs.proveBlock")(
      function*(witness, account, onProgress) {
        const { header, parent } = witness
        const statement = blockStatement(parent, header, account)
        const subject = `${(yield* currentBlockNoun).one} ${header.number}`
        const failed = (reason: string, retry: boolean) => new ProvingFailed({ subject, reason, retry })
        yield* onProgress({ fraction: 0, stage: "waiting" })
        const made = yield* proving.withPermit(Effect.andThen(
          onProgress({ fraction: 0, stage: "proving" }),
          prover.prove({ ...statement.leaves[0], parentHash: parent.hash }, witness, onProgress)
        ))
        const refusal = tooLarge(made.length, maxProofBytes)
        if (refusal !== undefined) return yield* failed(refusal, false)
        const proof = yield* packBlock({ system: id, statement }, made, inlineUpTo)
        yield* Effect.mapError(
          verify(proof),
          ({ reason }) => failed(`${id} does not accept its own proof: ${reason}`, true)
        )
        return proof
      }
    )

    const merge: ProofSystem["Service"]["merge"] = Effect.fn("BundledProofs.merge")(function*(left, right) {
      const subject = `the merge up to ${(yield* currentBlockNoun).one} ${right.statement.to.number}`
      const failed = (reason: string) => new ProvingFailed({ subject, reason, retry: false })
      const statement = yield* Effect.mapError(
        Effect.fromOption(concatStatements(left.statement, right.statement)),
        () => failed("the second does not start where the first ends")
      )
      const proof = bundle(statement, left, right)
      yield* Effect.mapError(verify(proof), ({ message }) => failed(message))
      return proof
    })

    return {
      id,
      verifyingKeys,
      // The planner leaves one to the final proof.
      capacity: workers + 1,
      mergeWork: false,
      updateWork: true,
      maxLeaves: maxBlocks,
      maxHeaders,
      maxProofBytes,
      memoryFor: statedMemory(prover.memory),
      proveBlock,
      proveAncestry,
      merge,
      mergersOf: () => [],
      verify,
      verifyAncestry,
      proveForL1: Effect.fn("BundledProofs.proveForL1")(function*({ ancestry, proof, submitter }, onProgress) {
        yield* onProgress({ fraction: 0, stage: "waiting" })
        const subject = `the update to ${(yield* currentBlockNoun).one} ${proof.statement.to.number}`
        const load = Effect.mapError(
          Effect.forEach(Option.getOrThrow(unbundle(proof)), loadBlock),
          ({ reason }) => new ProvingFailed({ subject, reason, retry: false })
        )
        return yield* encoding.withPermit(Effect.andThen(
          onProgress({ fraction: 0, stage: "proving" }),
          Effect.flatMap(
            load,
            (blocks) => prover.encode({ submitter, blocks, ancestry: headersOf(ancestry) }, onProgress)
          )
        ))
      }),
      // The settler calls the verifier contract before it sends an update.
      verifyForL1: () => Effect.void,
      restart: (part) => Effect.sync(() => part === "verifier" ? verified.clear() : undefined)
    }
  }
)
