/**
 * A proof system for simulations: proving takes virtual time and no work.
 *
 * A proof's bytes are 32 per leaf, a keccak256 over what a block proof would bind: the block before, the block, its
 * prover, fees and gas. So a proof is valid for one statement only, and every node can check it and detects changed
 * bytes (ST-3, OC-1). A cheater could make one without proving: the model covers honest work and wrong bytes, not
 * forgery.
 *
 * By default, neighbours are put together byte to byte, which is no work. With `mergeTime` merging takes time, and the
 * bytes also name the mergers.
 */
import { Clock, Context, Duration, Effect, Layer, Ref, Semaphore } from "effect"
import { concatHex, encodeAbiParameters, keccak256, size, slice, stringToHex } from "viem/utils"
import { BlockRef, type Header } from "../domain/Block.ts"
import type { BlockWitness } from "../domain/BlockWitness.ts"
import type { AllowedSystem } from "../domain/contracts/Update.ts"
import { type Address, type BlockHash, type Bytes32, type HexBytes, type ProofId, toAddress } from "../domain/Hash.ts"
import { AncestryProof, blockStatement, concatStatements, Leaf, Proof, Statement } from "../domain/Proof.ts"
import type { ProofTimes } from "../domain/ProofTimes.ts"
import { memoize } from "../domain/Memoize.ts"
import { seededRandom } from "../devnet/ledger/SeededRandom.ts"
import {
  ProofInvalid,
  ProofSystem,
  type ProvingFailed,
  type Submission,
  type SystemPart
} from "../proofs/ProofSystem.ts"
import { circuitMemory, recursiveCircuitMemory } from "../proofs/ProofMemory.ts"

/** The model's proof systems, by name, with their ids on L1. Each accepts only its own proofs. */
export const modelProofSystems = { groth16: { id: 1 }, ultrahonk: { id: 2 } } as const
type ModelSystem = keyof typeof modelProofSystems

/**
 * A system with one set of its keys. A proof that was made with other keys is not valid. The first keys have no name.
 */
type KeyedSystem = `${ModelSystem}${string}`

const leafTag = memoize((system: string) => keccak256(stringToHex(`lignum.model.leaf ${system}`)), String)

/** What a verifier names a system's keys by. */
export const modelVerifyingKeys = (system: ModelSystem, keys: string): Bytes32 => leafTag(system + keys) as Bytes32

const linkTag = keccak256(stringToHex("lignum.model.link"))

const hashLeaf = (
  system: KeyedSystem,
  parent: BlockHash,
  { blockHash, prover, proverFees, proverGas }: Leaf
): HexBytes =>
  keccak256(encodeAbiParameters(
    [
      { type: "bytes32" },
      { type: "bytes32" },
      { type: "bytes32" },
      { type: "address" },
      { type: "uint96" },
      { type: "uint64" }
    ],
    [leafTag(system), parent, blockHash, prover, proverFees, proverGas]
  ))

/** The proof of one block. All nodes and L1 check the same leaves again and again. */
const leafProof = memoize(
  hashLeaf,
  (system, parent, leaf) => [system, parent, leaf.blockHash, leaf.prover, leaf.proverFees, leaf.proverGas].join()
)

const leavesProof = (system: KeyedSystem, from: BlockHash, leaves: ReadonlyArray<Leaf>): HexBytes =>
  concatHex(leaves.map((leaf, i) => leafProof(system, leaves[i - 1]?.blockHash ?? from, leaf)))

/** The proof of a chain of links; each is from one of the hashes to the next. */
const linksProof = (path: ReadonlyArray<BlockHash>): HexBytes =>
  concatHex(path.slice(1).map((hash, i) => keccak256(concatHex([linkTag, path[i]!, hash]))))

const mergersProof = (mergers: ReadonlyArray<Address>): HexBytes => concatHex(mergers).toLowerCase() as HexBytes

/** Lengths of a leaf's and of a merger's part in a proof. */
const leafLength = 32
const mergerLength = 20

const mergersOf = ({ bytes, statement: { leaves } }: Proof): ReadonlyArray<Address> =>
  Array.from({ length: (size(bytes) - leafLength * leaves.length) / mergerLength }, (_, i) => {
    const start = leafLength * leaves.length + mergerLength * i
    return toAddress(slice(bytes, start, start + mergerLength))
  })

/** Whether a proof's leaves were proven with these keys. */
export const isProvenWith = ({ bytes, statement }: Proof, system: ModelSystem, keys: string): boolean =>
  bytes.startsWith(leavesProof(`${system}${keys}`, statement.from.hash, statement.leaves))

/** A verifier on the model's L1. A successor of the state update may have one with other keys (ST-10). */
export interface ModelVerifier extends AllowedSystem {
  readonly keys?: string
}

/** The keys with which L1 verifies a system's proofs. */
export const keysOnL1 = (systems: ReadonlyMap<number, ModelVerifier>, id: number): string => systems.get(id)?.keys ?? ""

export const modelSystemOf = (id: number): ModelSystem =>
  id === modelProofSystems.ultrahonk.id ? "ultrahonk" : "groth16"

/** What L1 holds a proof against. */
export interface ModelClaim {
  /** Id of the proof system. */
  readonly system: number
  readonly keys: string
  readonly from: BlockHash
  readonly leaves: ReadonlyArray<Leaf>
  readonly mergers: ReadonlyArray<Address>
  /**
   * The blocks at which the links of the ancestry proof begin and end: END, those between, the checkpoint's; empty
   * without one.
   */
  readonly path: ReadonlyArray<BlockHash>
}

/** The only proof of a claim that the model's verifier on L1 accepts (ST-3). */
export const modelProofOf = ({ from, keys, leaves, mergers, path, system }: ModelClaim): HexBytes =>
  concatHex([leavesProof(`${modelSystemOf(system)}${keys}`, from, leaves), mergersProof(mergers), linksProof(path)])

/** The `proof` bytes of an update, where one link leads from its end to the checkpoint's block. */
export const modelProofOnL1 = ({ from, leaves, to }: Statement, checkpoint: BlockRef): HexBytes =>
  concatHex([
    leavesProof("groth16", from.hash, leaves),
    to.hash === checkpoint.hash ? "0x" : linksProof([to.hash, checkpoint.hash])
  ])

/** A proof of a block by another prover, for proofs that come from outside the simulation. */
export const modelBlockProof = (
  parent: BlockRef,
  header: Header,
  prover: Address,
  system: ModelSystem = "groth16",
  keys: string = ""
): Proof => {
  const leaf = new Leaf({
    blockHash: header.hash,
    prover,
    proverFees: header.proverFees,
    proverGas: header.proverGasUsed
  })
  const bytes = leafProof(`${system}${keys}`, parent.hash, leaf)
  return new Proof({ statement: new Statement({ from: parent, leaves: [leaf] }), system, bytes })
}

/** A prover's machines. */
export interface ModelProofsOptions {
  readonly seed: string
  readonly system: ModelSystem
  /** The keys that its prover and its verifier use at this moment. */
  readonly keysOf: (part: SystemPart) => string
  /** How many proofs run at once. */
  readonly capacity: number
  /** How long a block takes by itself. */
  readonly blockTime: (witness: BlockWitness) => Duration.Duration
  /** How long a merge takes, and the final proof. Undefined: proofs are put together at no cost. */
  readonly mergeTime?: Duration.Duration
  /** How long the final proof takes, if not as long as a merge. */
  readonly submissionTime?: Duration.Duration
  /** The most blocks that one merge adds to a proof. Undefined: it only merges two proofs. */
  readonly maxAppended?: number
  /** How long a proof may hang. Default: as for a proof system that names no limit. */
  readonly timeLimit?: Duration.Duration
  /** What the system says of its proofs' times. Default: nothing. */
  readonly usualTimes?: ProofTimes
  /** Hears how long a machine has worked on a proof, finished or not. */
  readonly onWorked?: (millis: number) => void
  /** How long one link of an ancestry proof takes. */
  readonly linkTime: Duration.Duration
  /** By how much a proof may take longer, by chance: 0.1 for up to a tenth. */
  readonly jitter: number
  /** Blocks of one update at most. */
  readonly maxLeaves: number
  /** Headers that one link of an ancestry proof covers, both ends included. */
  readonly linkHeaders: number
}

export const defaultModelProofs: ModelProofsOptions = {
  seed: "model",
  system: "groth16",
  keysOf: () => "",
  capacity: 2,
  blockTime: () => Duration.seconds(4),
  linkTime: Duration.seconds(1),
  jitter: 0,
  maxLeaves: 16,
  linkHeaders: 33
}

const forL1 = ({ ancestry, proof }: Submission): HexBytes =>
  ancestry === undefined ? proof.bytes : concatHex([proof.bytes, ancestry.bytes])

/** What went on in a prover's machines, and how to break them. */
export class ModelProver extends Context.Service<ModelProver, {
  /** Block proofs that were begun, by block number, as often as they were. */
  readonly begun: Ref.Ref<ReadonlyArray<number>>
  /** Block proofs that were interrupted, by block number. */
  readonly interrupted: Ref.Ref<ReadonlyArray<number>>
  /** Proofs that were verified, valid or not, as often as they were. */
  readonly verified: Ref.Ref<ReadonlyArray<ProofId>>
  /** How long a block takes; a test may change it. */
  readonly blockTime: Ref.Ref<(witness: BlockWitness) => Duration.Duration>
  /** How proving a block ends instead of with a proof. */
  readonly failure: Ref.Ref<(block: number) => ProvingFailed | undefined>
}>()("lignum/simulation/ModelProver") {}

const make = Effect.fnUntraced(function*(options: ModelProofsOptions) {
  const { keysOf, mergeTime, submissionTime = mergeTime, system: id } = options
  // The planner leaves one machine to final proofs, if these take time.
  const capacity = options.capacity + (submissionTime === undefined ? 0 : 1)
  const machines = yield* Semaphore.make(capacity)
  const prover = ModelProver.of({
    begun: yield* Ref.make<ReadonlyArray<number>>([]),
    interrupted: yield* Ref.make<ReadonlyArray<number>>([]),
    verified: yield* Ref.make<ReadonlyArray<ProofId>>([]),
    blockTime: yield* Ref.make(options.blockTime),
    failure: yield* Ref.make<(block: number) => ProvingFailed | undefined>(() => undefined)
  })

  /** With its jitter, drawn by what is proven and for whom. */
  const stretched = (time: Duration.Duration, ...what: ReadonlyArray<string | number>) => {
    const thousandth = seededRandom(options.seed, "proving", ...what).integer(1_001)
    return Duration.millis(Math.round(Duration.toMillis(time) * (1 + (options.jitter * thousandth) / 1_000)))
  }

  const work = (time: Duration.Duration): Effect.Effect<void> =>
    Effect.acquireUseRelease(
      Clock.currentTimeMillis,
      () => Effect.sleep(time),
      (began) => Effect.map(Clock.currentTimeMillis, (now) => options.onWorked?.(now - began))
    )

  /** The time that a proof of proofs takes. */
  const recursively = (time: Duration.Duration | undefined, ...what: ReadonlyArray<string>) =>
    time === undefined ? Effect.void : machines.withPermits(1)(work(stretched(time, ...what)))

  /**
   * Makes one proof of neighbours.
   *
   * @param parts the proofs that it contains
   * @param statements those of the parts, then those of the blocks that it adds
   */
  const merged = Effect.fnUntraced(
    function*(
      parts: ReadonlyArray<Proof>,
      statements: readonly [Statement, ...ReadonlyArray<Statement>],
      merger: Address
    ) {
      // Callers put verified neighbours together.
      const statement = yield* Effect.orDie(Effect.fromOption(concatStatements(...statements)))
      const mergers = mergeTime === undefined
        ? []
        : [...parts.flatMap(mergersOf), ...statements.slice(1).map(() => merger)]
      yield* recursively(mergeTime, ...statements.map(({ to }) => to.hash))
      const keys = keysOf(mergeTime === undefined ? "verifier" : "prover")
      const bytes = concatHex([
        leavesProof(`${id}${keys}`, statement.from.hash, statement.leaves),
        mergersProof(mergers)
      ])
      return new Proof({ statement, system: id, bytes })
    }
  )

  const system = ProofSystem.of({
    id,
    verifyingKeys: leafTag(id),
    capacity,
    memoryFor: mergeTime === undefined ? circuitMemory : recursiveCircuitMemory,
    mergeWork: mergeTime !== undefined,
    updateWork: submissionTime !== undefined,
    maxLeaves: options.maxLeaves,
    ...(options.timeLimit === undefined ? {} : { timeLimit: options.timeLimit }),
    usualTimes: options.usualTimes ?? {},
    ...(mergeTime === undefined ? {} : { maxHeaders: 256 }),
    proveBlock: Effect.fnUntraced(function*(witness, account, onProgress) {
      const { header, parent } = witness
      yield* onProgress({ fraction: 0, stage: "proving" })
      yield* Ref.update(prover.begun, (all) => [...all, header.number])
      const time = (yield* Ref.get(prover.blockTime))(witness)
      yield* work(stretched(time, account, header.number)).pipe(
        Effect.onInterrupt(() => Ref.update(prover.interrupted, (all) => [...all, header.number]))
      )
      const failed = (yield* Ref.get(prover.failure))(header.number)
      if (failed !== undefined) return yield* failed
      return modelBlockProof(
        new BlockRef({ number: parent.number, hash: parent.hash }),
        header,
        account,
        id,
        keysOf("prover")
      )
    }, machines.withPermits(1)),
    proveAncestry: Effect.fnUntraced(function*(headers, onProgress) {
      yield* onProgress({ fraction: 0, stage: "proving" })
      const meets = headers.filter((_, i) => i % (options.linkHeaders - 1) === 0 && i > 0 && i < headers.length - 1)
        .map(({ hash }) => hash)
      const end = headers[0]!.hash
      const checkpointBlock = headers[headers.length - 1]!.hash
      yield* work(stretched(Duration.times(options.linkTime, meets.length + 1), "ancestry", end))
      return new AncestryProof({
        system: id,
        end,
        via: meets,
        checkpointBlock,
        bytes: linksProof([end, ...meets, checkpointBlock])
      })
    }, machines.withPermits(1)),
    merge: (left, right, merger) => merged([left, right], [left.statement, right.statement], merger),
    ...(options.maxAppended === undefined ? {} : {
      append: {
        maxAppended: options.maxAppended,
        prove: (before, blocks, merger) =>
          merged(
            [before],
            [
              before.statement,
              ...blocks.map(({ prover, witness: { header, parent } }) => blockStatement(parent, header, prover))
            ],
            merger
          )
      }
    }),
    verify: Effect.fnUntraced(function*(proof) {
      yield* Ref.update(prover.verified, (all) => [...all, proof.id])
      const { length } = proof.statement.leaves
      const dueSize = leafLength * length + (mergeTime === undefined ? 0 : mergerLength * (length - 1))
      if (isProvenWith(proof, id, keysOf("verifier")) && size(proof.bytes) === dueSize) return
      return yield* new ProofInvalid({ reason: "its bytes are not those of its statement" })
    }),
    verifyAncestry: ({ bytes, checkpointBlock, end, via }) =>
      bytes === linksProof([end, ...via, checkpointBlock])
        ? Effect.void
        : Effect.fail(new ProofInvalid({ reason: "its bytes are not those of its chain" })),
    mergersOf,
    proveForL1: (submission) => Effect.as(recursively(submissionTime, submission.proof.id), forL1(submission)),
    verifyForL1: (submission, bytes) =>
      bytes === forL1(submission)
        ? Effect.void
        : Effect.fail(new ProofInvalid({ reason: "its bytes are not those of its proofs" }))
  })
  return Context.make(ProofSystem, system).pipe(Context.add(ModelProver, prover))
})

/** A prover of the model's proofs. */
export const layer = (options: Partial<ModelProofsOptions> = {}): Layer.Layer<ProofSystem | ModelProver> =>
  Layer.effectContext(make({ ...defaultModelProofs, ...options }))
