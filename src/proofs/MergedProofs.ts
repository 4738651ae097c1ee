/**
 * A proof system that merges two proofs into one, such as a zkVM with recursion. Merges are work:
 * provers share them, and L1 pays for them (RW-2).
 */
import { Effect, Option, Result, Schema, Semaphore } from "effect"
import { concat } from "viem/utils"
import type { Header } from "../domain/Block.ts"
import type { BlockWitness } from "../domain/BlockWitness.ts"
import { Address, BlockHash, Bytes32, type HexBytes, toHex32 } from "../domain/Hash.ts"
import { blockStatement, concatStatements, Leaf, Proof, type Statement } from "../domain/Proof.ts"
import type { BlockProver } from "./BundledProofs.ts"
import { headerChains } from "./HeaderChain.ts"
import {
  bytesOfHex,
  hexOf,
  largestInlineProof,
  loadFile,
  storeInFile,
  tooLarge,
  usualProofLimit
} from "./ProofFiles.ts"
import { statedMemory } from "./ProofMemory.ts"
import { type OnProgress, ProofInvalid, type ProofSystem, ProvingFailed } from "./ProofSystem.ts"
import { VerifiedClaims } from "./VerifiedClaims.ts"
import {
  decodeWorkTree,
  digestWork,
  encodeMerges,
  encodeWorkTree,
  joinWorkTrees,
  maxMergedBlocks,
  unmerged,
  type WorkTree,
  workTreeLength
} from "./WorkTree.ts"
import { currentBlockNoun } from "../platform/telemetry/Speaker.ts"

/** What the proof of a range claims. Its public values are `from`, `to` and `work`; the rest gives `work`. */
export const RangeClaim = Schema.Struct({
  /** The block before the first leaf. */
  from: BlockHash,
  to: BlockHash,
  /** The root of the hash tree over leaves and mergers. */
  work: Bytes32,
  leaves: Schema.NonEmptyArray(Schema.Struct(Leaf.fields)),
  merges: Schema.Array(Schema.Int),
  mergers: Schema.Array(Address)
})
export type RangeClaim = typeof RangeClaim.Type

/** Builds the public claim for a range of blocks that were merged as the work tree describes. */
export const rangeClaim = (
  from: BlockHash,
  leaves: RangeClaim["leaves"],
  { mergers, merges }: WorkTree = unmerged
): RangeClaim => ({
  from,
  to: leaves.at(-1)!.blockHash,
  work: toHex32(digestWork(leaves, { merges, mergers })),
  leaves,
  merges,
  mergers
})

/** The proof of one block, or of several that were merged. */
export interface ProvenRange {
  readonly statement: RangeClaim
  readonly proof: Uint8Array
}

/** Two verified neighbours, and what their merge must prove. */
export interface Merge {
  readonly statement: RangeClaim
  readonly left: ProvenRange
  readonly right: ProvenRange
  readonly merger: Address
}

export interface MergingProver extends Omit<BlockProver, "prove" | "verify" | "encode"> {
  /** Proves a block. A failure with `retry: false` quarantines its job at once (ND-4). */
  readonly prove: (
    statement: RangeClaim,
    witness: BlockWitness,
    onProgress: OnProgress
  ) => Effect.Effect<Uint8Array, ProvingFailed>
  /** Makes one proof of two. It counts as one of the `workers`. */
  readonly merge: (merge: Merge, onProgress: OnProgress) => Effect.Effect<Uint8Array, ProvingFailed>
  /** Succeeds only for a valid proof. Its bytes are untrusted. */
  readonly verify: (range: ProvenRange) => Effect.Effect<void, ProofInvalid>
  /** Makes the bytes that `_verify` of `WorkVerifier.sol` gets. */
  readonly encode: (
    update: { readonly submitter: Address; readonly range: ProvenRange; readonly ancestry: ReadonlyArray<Header> },
    onProgress: OnProgress
  ) => Effect.Effect<HexBytes, ProvingFailed>
}

/** Creates a `ProofInvalid` error with a reason. */
const invalid = (reason: string): ProofInvalid => new ProofInvalid({ reason })

/** Decodes the work tree at the start of a proof's bytes. */
const treeOf = ({ bytes, statement: { leaves } }: Proof): Result.Result<WorkTree, string> =>
  decodeWorkTree(bytes.slice(0, 2 + 2 * workTreeLength(leaves.length)) as HexBytes, leaves.length)

/**
 * Builds a `Proof` from its work tree and the prover's bytes, which follow the tree or, if they are large, go into a
 * file.
 */
const pack = (head: Pick<Proof, "system" | "statement">, tree: WorkTree, made: Uint8Array): Effect.Effect<Proof> =>
  made.length > largestInlineProof
    ? storeInFile({ ...head, bytes: encodeWorkTree(tree) }, made)
    : Effect.succeed(new Proof({ ...head, bytes: concat([encodeWorkTree(tree), hexOf(made)]) }))

/** Returns the prover's bytes of a proof, from after its work tree or from its file. Fails if it has both. */
const unpack = (proof: Proof): Effect.Effect<Uint8Array, ProofInvalid> => {
  const inline = bytesOfHex(`0x${proof.bytes.slice(2 + 2 * workTreeLength(proof.statement.leaves.length))}`)
  if (proof.files === undefined) return Effect.succeed(inline)
  return inline.length === 0 && proof.files.length === 1
    ? loadFile(proof)
    : Effect.fail(invalid("it has bytes beside its file"))
}

/** Makes a proof system from a prover that can merge. */
export const mergedProofs = Effect.fnUntraced(
  function*(prover: MergingProver): Effect.fn.Return<ProofSystem["Service"]> {
    const { id, maxHeaders, verifyingKeys, workers } = prover
    const { maxProofBytes = usualProofLimit } = prover
    const maxLeaves = Math.min(prover.maxBlocks, maxMergedBlocks)
    const { headersOf, proveAncestry, verifyAncestry } = headerChains(id, maxHeaders)
    const verified = new VerifiedClaims()
    const proving = yield* Semaphore.make(workers)
    const encoding = yield* Semaphore.make(1)

    const rangeOf = Effect.fnUntraced(function*(proof: Proof): Effect.fn.Return<ProvenRange, ProofInvalid> {
      const { from, leaves } = proof.statement
      if (proof.system !== id) return yield* invalid(`it is a ${proof.system} proof`)
      if (leaves.length > maxLeaves)
        return yield* invalid(`it covers ${leaves.length} blocks, more than the ${maxLeaves} of one update`)
      const tree = yield* Effect.mapError(Effect.fromResult(treeOf(proof)), invalid)
      return { statement: rangeClaim(from.hash, leaves, tree), proof: yield* unpack(proof) }
    })

    const verify = Effect.fn("MergedProofs.verify")(function*(proof: Proof) {
      if (verified.has(proof.id)) return
      yield* prover.verify(yield* rangeOf(proof))
      verified.add(proof.id)
    })

    /**
     * Verifies and loads a proof that another one is built on. A prover may accept an invalid input without an error.
     */
    const loadVerifiedPart = (subject: string, proof: Proof): Effect.Effect<ProvenRange, ProvingFailed> =>
      Effect.mapError(
        Effect.andThen(verify(proof), rangeOf(proof)),
        ({ message }) => new ProvingFailed({ subject, reason: message, retry: false })
      )

    /** Checks the size of what the prover has made, packs it as a `Proof`, and verifies it. */
    const accept = Effect.fnUntraced(
      function*(subject: string, statement: Statement, tree: WorkTree, made: Uint8Array) {
        const failed = (reason: string, retry: boolean) => new ProvingFailed({ subject, reason, retry })
        const refusal = tooLarge(made.length, maxProofBytes)
        if (refusal !== undefined) return yield* failed(refusal, false)
        const proof = yield* pack({ system: id, statement }, tree, made)
        yield* Effect.mapError(
          verify(proof),
          ({ reason }) => failed(`${id} does not accept its own proof: ${reason}`, true)
        )
        return proof
      }
    )

    const withProvingSlot = <A, E>(
      turns: Semaphore.Semaphore,
      onProgress: OnProgress,
      work: Effect.Effect<A, E>
    ): Effect.Effect<A, E> =>
      Effect.andThen(
        onProgress({ fraction: 0, stage: "waiting" }),
        turns.withPermit(Effect.andThen(onProgress({ fraction: 0, stage: "proving" }), work))
      )

    return {
      id,
      verifyingKeys,
      // The planner leaves one to the final proof.
      capacity: workers + 1,
      mergeWork: true,
      updateWork: true,
      maxLeaves,
      maxHeaders,
      maxProofBytes,
      memoryFor: statedMemory(prover.memory),
      proveBlock: Effect.fn("MergedProofs.proveBlock")(function*(witness, account, onProgress) {
        const statement = blockStatement(witness.parent, witness.header, account)
        const claim = rangeClaim(statement.from.hash, statement.leaves)
        const made = yield* withProvingSlot(
          proving,
          onProgress,
          Effect.suspend(() => prover.prove(claim, witness, onProgress))
        )
        return yield* accept(`${(yield* currentBlockNoun).one} ${witness.header.number}`, statement, unmerged, made)
      }),
      merge: Effect.fn("MergedProofs.merge")(function*(first, second, merger, onProgress) {
        const subject = `the merge of ${(yield* currentBlockNoun).many} ${
          first.statement.from.number + 1
        } to ${second.statement.to.number}`
        const failed = (reason: string) => new ProvingFailed({ subject, reason, retry: false })
        const statement = Option.getOrUndefined(concatStatements(first.statement, second.statement))
        if (statement === undefined) return yield* failed("the second does not start where the first ends")
        if (statement.leaves.length > maxLeaves) return yield* failed(`one update has at most ${maxLeaves} blocks`)
        const left = yield* loadVerifiedPart(subject, first)
        const right = yield* loadVerifiedPart(subject, second)
        const tree = joinWorkTrees(left.statement, right.statement, merger)
        const merge = { statement: rangeClaim(statement.from.hash, statement.leaves, tree), left, right, merger }
        const made = yield* withProvingSlot(proving, onProgress, Effect.suspend(() => prover.merge(merge, onProgress)))
        return yield* accept(subject, statement, tree, made)
      }),
      mergersOf: (proof) => Result.getOrThrow(treeOf(proof)).mergers,
      verify,
      proveAncestry,
      verifyAncestry,
      proveForL1: Effect.fn("MergedProofs.proveForL1")(function*({ ancestry, proof, submitter }, onProgress) {
        const range = yield* loadVerifiedPart(
          `the update to ${(yield* currentBlockNoun).one} ${proof.statement.to.number}`,
          proof
        )
        const update = { submitter, range, ancestry: headersOf(ancestry) }
        const made = yield* withProvingSlot(
          encoding,
          onProgress,
          Effect.suspend(() => prover.encode(update, onProgress))
        )
        return concat([encodeMerges(range.statement), made])
      }),
      // The settler calls the verifier contract before it sends an update.
      verifyForL1: () => Effect.void,
      restart: (part) => Effect.sync(() => part === "verifier" ? verified.clear() : undefined)
    }
  }
)
