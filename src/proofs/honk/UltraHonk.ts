/**
 * Proof system `ultrahonk`: one proof for any number of blocks. Provers merge neighbouring proofs of any provers, and
 * L1 verifies one proof for each update, at the same cost for any number of blocks (ST-3).
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Layer, Option, Result } from "effect"
import { bytesToHex, concat } from "viem/utils"
import { builtInSystems } from "../../domain/BuiltInSystems.ts"
import type { BlockWitness } from "../../domain/BlockWitness.ts"
import type { Address } from "../../domain/Hash.ts"
import { blockStatement, concatStatements, Proof, type ProofSystemId, type Statement } from "../../domain/Proof.ts"
import { withMachineLock } from "../../platform/process/MachineLock.ts"
import { blockInput } from "../circom/CircuitInputs.ts"
import type { KeyFileError } from "../keys/CircuitManifest.ts"
import type { NotProved } from "../groth16/CircuitProver.ts"
import { headerChains } from "../HeaderChain.ts"
import {
  type AppendedBlock,
  type OnProgress,
  ProofInvalid,
  ProofSystem,
  ProvingFailed,
  type Submission
} from "../ProofSystem.ts"
import type { WorkerLost } from "../WorkerPool.ts"
import * as Barretenberg from "./Barretenberg.ts"
import { loadHonkKeys } from "./HonkKeys.ts"
import * as HonkProver from "./HonkProver.ts"
import { decodeTree, encodeTree, type ProofTree } from "./ProofTree.ts"
import type { SetupUnusable } from "./Setup.ts"
import { recursiveCircuitMemory } from "../ProofMemory.ts"

const id: ProofSystemId = "ultrahonk"

const defaultMaxLeaves = builtInSystems.ultrahonk.maxBlocks

export interface UltraHonkOptions extends Barretenberg.BarretenbergOptions {
  /** Folder of the keys. */
  readonly keys: string
  /** Number of block proofs that run at once. */
  readonly workers: number
  readonly maxLeaves?: number
}

const toProvingFailed = (subject: string) => ({ reason, retry }: Pick<NotProved, "reason" | "retry">) =>
  new ProvingFailed({ subject, reason, retry })

/** Loads the keys, finds `bb`, starts the witness threads, and returns the UltraHonk proof system. */
const make = Effect.fn("UltraHonk.make")(
  function*({ keys: directory, maxLeaves = defaultMaxLeaves, workers, ...options }: UltraHonkOptions) {
    const keys = yield* loadHonkKeys(directory)
    const barretenberg = yield* Barretenberg.make(options)
    const prover = yield* HonkProver.make(barretenberg, keys, workers)
    const { maxHeaders } = prover
    const { headersOf, proveAncestry, verifyAncestry } = headerChains(id, maxHeaders)

    /**
     * Runs work under the machine's lock for large proofs, because merges and final proofs take 2 GB and all cores.
     * `settling` has priority, because an update is already worth money.
     */
    const merging = withMachineLock("proof")
    const settling = withMachineLock("proof", true)

    const rangeOf = ({ bytes, statement }: Proof): Result.Result<HonkProver.ProvenRange, string> =>
      Result.map(decodeTree(bytes, statement.leaves.length), (tree) => ({ statement, tree }))

    const verify = Effect.fn("UltraHonk.verify")(function*(proof: Proof) {
      const invalid = (reason: string) => new ProofInvalid({ reason })
      if (proof.system !== id) return yield* invalid(`it is a ${proof.system} proof`)
      const { leaves } = proof.statement
      if (leaves.length > maxLeaves)
        return yield* invalid(`it covers ${leaves.length} blocks, more than the ${maxLeaves} of one update`)
      const range = yield* Effect.mapError(Effect.fromResult(rangeOf(proof)), invalid)
      // If `bb` itself fails, that is not the proof's fault.
      if (!(yield* Effect.orDie(prover.verify(range)))) return yield* invalid("it does not verify")
    })

    /**
     * Verifies a proof that was made here, and returns it. A failure is not retried, because the result would be the
     * same.
     */
    const verified = (subject: string, proof: Proof) =>
      Effect.as(
        Effect.mapError(
          verify(proof),
          ({ reason }) =>
            new ProvingFailed({ subject, reason: `what came out does not verify: ${reason}`, retry: false })
        ),
        proof
      )

    const inputOf = (subject: string, witness: BlockWitness, prover: Address) =>
      Effect.mapError(
        Effect.fromResult(blockInput(witness, prover)),
        (reason) => new ProvingFailed({ subject, reason, retry: false })
      )

    /**
     * Makes a proof that contains other proofs. Only one such proof is made at a time on this machine. Verifies the
     * parts first, because `bb` proves a false part without complaint.
     */
    const recursively = Effect.fnUntraced(function*(
      { parts, statement, subject }: {
        readonly subject: string
        readonly parts: ReadonlyArray<Proof>
        readonly statement: Statement
      },
      onProgress: OnProgress,
      prove: (ranges: ReadonlyArray<HonkProver.ProvenRange>) => Effect.Effect<ProofTree, NotProved>
    ) {
      for (const part of parts) {
        yield* Effect.mapError(
          verify(part),
          ({ message }) => new ProvingFailed({ subject, reason: message, retry: false })
        )
      }
      yield* onProgress({ fraction: 0, stage: "waiting for this machine's large proofs" })
      const tree = yield* merging(
        Effect.andThen(
          onProgress({ fraction: 0, stage: "proving" }),
          prove(parts.map((part) => Result.getOrThrow(rangeOf(part))))
        )
      )
        .pipe(
          Effect.mapError(toProvingFailed(subject))
        )
      return yield* verified(subject, new Proof({ system: id, statement, bytes: encodeTree(tree) }))
    })

    const append = Effect.fn("UltraHonk.append")(
      function*(before: Proof, blocks: ReadonlyArray<AppendedBlock>, merger: Address, onProgress: OnProgress) {
        const subject = `the merge of blocks ${before.statement.from.number + 1} to ${
          before.statement.to.number + blocks.length
        }`
        let statement = before.statement
        const appended: Array<HonkProver.AppendedBlock> = []
        for (const { prover: account, witness } of blocks) {
          const block = blockStatement(witness.parent, witness.header, account)
          const longer = concatStatements(statement, block)
          if (Option.isNone(longer))
            return yield* new ProvingFailed({
              subject,
              reason: `block ${block.to.number} does not continue block ${statement.to.number}`,
              retry: false
            })
          statement = longer.value
          appended.push({ input: yield* inputOf(subject, witness, account), leaf: block.leaves[0] })
        }
        return yield* recursively(
          { subject, parts: [before], statement },
          onProgress,
          ([range]) => prover.append(range!, appended, merger)
        )
      }
    )

    const settlementOf = ({ ancestry, proof, submitter }: Submission): HonkProver.HonkSettlement => ({
      range: Result.getOrThrow(rangeOf(proof)),
      submitter,
      checkpointBlock: ancestry?.checkpointBlock ?? proof.statement.to.hash
    })

    const verifyForL1: ProofSystem["Service"]["verifyForL1"] = Effect.fn("UltraHonk.verifyForL1")(
      function*(submission, bytes) {
        const count = submission.proof.statement.leaves.length
        const merges = bytesToHex(Uint8Array.from(settlementOf(submission).range.tree.merges))
        const valid = bytes.startsWith(merges) &&
          (yield* Effect.orDie(prover.verifySettlement(settlementOf(submission), `0x${bytes.slice(2 + 2 * count)}`)))
        if (!valid) return yield* new ProofInvalid({ reason: "L1 would not verify it" })
      }
    )

    return ProofSystem.of({
      id,
      verifyingKeys: keys.manifest.verifyingKeysHash,
      // The planner leaves one to the final proof.
      capacity: workers + 1,
      memoryFor: recursiveCircuitMemory,
      mergeWork: true,
      updateWork: true,
      maxLeaves,
      maxHeaders,
      proveBlock: Effect.fn("UltraHonk.proveBlock")(function*(witness, account, onProgress) {
        const { header, parent } = witness
        const subject = `block ${header.number}`
        const input = yield* inputOf(subject, witness, account)
        yield* onProgress({ fraction: 0, stage: "proving" })
        const proof = yield* Effect.mapError(prover.proveBlock(input), toProvingFailed(subject))
        return yield* verified(
          subject,
          new Proof({
            system: id,
            statement: blockStatement(parent, header, account),
            bytes: encodeTree({ circuit: "block", merges: [0], mergers: [], proof })
          })
        )
      }),
      merge: Effect.fn("UltraHonk.merge")(function*(left, right, merger, onProgress) {
        const subject = `the merge of blocks ${left.statement.from.number + 1} to ${right.statement.to.number}`
        const statement = concatStatements(left.statement, right.statement)
        if (Option.isNone(statement))
          return yield* new ProvingFailed({
            subject,
            reason: "the second does not start where the first ends",
            retry: false
          })
        return yield* recursively(
          { subject, parts: [left, right], statement: statement.value },
          onProgress,
          ([first, second]) => prover.merge(first!, second!, merger)
        )
      }),
      ...(prover.maxAppended === 0 ? {} : { append: { maxAppended: prover.maxAppended, prove: append } }),
      mergersOf: (proof) => Result.getOrThrow(rangeOf(proof)).tree.mergers,
      verify,
      proveAncestry,
      verifyAncestry,
      proveForL1: Effect.fn("UltraHonk.proveForL1")(function*(submission, onProgress) {
        const { ancestry, proof } = submission
        const subject = `the update to block ${proof.statement.to.number}`
        yield* Effect.mapError(verify(proof), ({ reason }) => new ProvingFailed({ subject, reason, retry: false }))
        yield* onProgress({ fraction: 0, stage: "waiting for this machine's large proofs" })
        const settlement = settlementOf(submission)
        const made = yield* settling(Effect.andThen(
          onProgress({ fraction: 0, stage: "proving" }),
          prover.settle(settlement, headersOf(ancestry).map(({ fields }) => fields))
        )).pipe(Effect.mapError(toProvingFailed(subject)))
        const bytes = concat([bytesToHex(Uint8Array.from(settlement.range.tree.merges)), made])
        yield* Effect.mapError(
          verifyForL1(submission, bytes),
          ({ reason }) => new ProvingFailed({ subject, reason, retry: false })
        )
        return bytes
      }),
      verifyForL1
    })
  }
)

/** Proves and verifies with the keys of a folder. Fails when keys, setup or `bb` cannot be used. */
export const layer = (
  options: UltraHonkOptions
): Layer.Layer<ProofSystem, KeyFileError | SetupUnusable | Barretenberg.BarretenbergFailed | WorkerLost> =>
  Layer.effect(ProofSystem, make(options)).pipe(Layer.provide(NodeServices.layer))
