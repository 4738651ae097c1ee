/**
 * Makes each kind of proof: takes it from the store, or builds its job and stores the result.
 */
import { Array, Effect, Option } from "effect"
import { findAny } from "../../../chains/ledger/Failover.ts"
import { headersUpTo, type LedgerSource } from "../../../chains/ledger/LedgerSource.ts"
import type { BlockRef, Header } from "../../../domain/Block.ts"
import { type AncestryProof, concatStatements, type Proof, type ProofSystemId } from "../../../domain/Proof.ts"
import { type ProofInvalid, type ProofSystem, ProvingFailed } from "../../../proofs/ProofSystem.ts"
import { type JobId, JobSpec } from "../../jobs/Jobs.ts"
import * as ProofJobs from "../../jobs/ProofJobs.ts"
import type { WitnessReader } from "../../witnesses/WitnessReader.ts"
import type { JobRequests } from "./JobRequests.ts"
import { BlockReplaced } from "./ProofFailure.ts"
import type { ProofReview, ReviewParts } from "./ProofReview.ts"
import { currentBlockNoun } from "../../../platform/telemetry/Speaker.ts"

type System = ProofSystem["Service"]

interface Parts extends ReviewParts {
  readonly ledger: LedgerSource["Service"]
  readonly readWitness: WitnessReader
  readonly requests: JobRequests
  readonly review: ProofReview
}

/** A progress callback for work that takes no time. */
const noProgress = (): Effect.Effect<void> => Effect.void

export class ProofRequests {
  readonly #parts: Parts

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /** Returns this node's stored proof of a block, or else has a job prove the block and stores the result. */
  readonly proveBlock = Effect.fnUntraced(function*(this: ProofRequests, block: BlockRef, id: ProofSystemId) {
    const { account, requests, store, systems } = this.#parts
    const system = yield* this.#systemOf(id, `${(yield* currentBlockNoun).one} ${block.number}`)
    const made = yield* store.blockProof(block.hash, account, id)
    if (Option.isSome(made)) return made.value
    const job = ProofJobs.blockJobId(block, account, id)
    const output = yield* requests.outputOf(job, (hasFailed) =>
      this.#fetchWitness(block, job, hasFailed).pipe(
        Effect.flatMap((witness) => ProofJobs.blockJob(system, witness, account)),
        Effect.map((spec) => system === systems[0] ? spec : new JobSpec({ ...spec, priority: ProofJobs.leastPriority }))
      ))
    this.#parts.readWitness.onProven(block.number)
    return yield* this.#keep(output)
  })

  /**
   * Returns a stored or new proof that `end` is an ancestor of the checkpoint's block. Fails with `BlockReplaced` if
   * the ledger does not link them.
   */
  readonly proveAncestry = Effect.fnUntraced(function*(this: ProofRequests, end: BlockRef, checkpoint: BlockRef) {
    const { ledger, requests, store, systems } = this.#parts
    const system = systems[0]!
    const made = yield* store.ancestry(end.hash, checkpoint.hash)
    if (Option.isSome(made) && made.value.system === system.id) return made.value
    const { one } = yield* currentBlockNoun
    const headers = yield* Effect.mapError(
      findAny(ledger, (server) => headersUpTo(server, end.number, checkpoint), Option.isSome),
      ({ message }) =>
        new ProvingFailed({ subject: `the ancestry of ${one} ${end.number}`, reason: message, retry: true })
    )
    const job = ProofJobs.ancestryJobId(end, checkpoint)
    const [first, ...rest] = Option.getOrElse(headers, (): ReadonlyArray<Header> => [])
    if (first?.hash !== end.hash) return yield* this.#replaced(checkpoint, job)
    // Where ancestry is limited, the final proof covers it, and there is nothing to prove yet.
    if (system.maxHeaders !== undefined) return yield* system.proveAncestry([first, ...rest], noProgress)
    // The checkpoint's hash determines the headers, so a second reading would give the same ones.
    const output = yield* requests.outputOf(job, () => ProofJobs.ancestryJob(system, [first, ...rest]))
    const proof = yield* Effect.orDie(ProofJobs.ancestryBytes.decode(output))
    yield* store.putAncestry(proof)
    return proof
  })

  /**
   * Merges consecutive proofs into one, from left to right. Fails if they have a gap or are of different proof systems.
   */
  readonly merge = Effect.fnUntraced(function*(this: ProofRequests, parts: ProofJobs.Neighbours) {
    let [merged, ...rest] = parts
    const subject = `the merge of ${(yield* currentBlockNoun).many} ${merged.statement.from.number + 1} to ${
      parts.at(-1)!.statement.to.number
    }`
    const system = yield* this.#systemOf(merged.system, subject)
    const refused = (reason: string) => new ProvingFailed({ subject, reason, retry: false })
    if (rest.some((part) => part.system !== system.id)) return yield* refused("the proofs are of several proof systems")
    if (Option.isNone(concatStatements(merged.statement, ...rest.map(({ statement }) => statement)))) {
      return yield* refused("one of the proofs does not start where the one before it ends")
    }
    while (rest.length > 0) {
      const candidates = rest.slice(0, system.append?.maxAppended ?? 0)
      const appended = Array.takeWhile(candidates, ({ statement }) => statement.leaves.length === 1)
      const next = rest.slice(0, Math.max(appended.length, 1))
      merged = yield* this.#mergeOnce(system, subject, [merged, ...next], appended)
      rest = rest.slice(next.length)
    }
    return merged
  })

  /** Verifies a proof and its ancestry proof, and makes from them the final proof that the state update submits. */
  readonly proveForL1 = Effect.fnUntraced(function*(this: ProofRequests, proof: Proof, ancestry?: AncestryProof) {
    const { account, requests, review } = this.#parts
    const submission = { submitter: account, proof, ancestry }
    const subject = `the update to ${(yield* currentBlockNoun).one} ${proof.statement.to.number}`
    const system = yield* this.#systemOf(proof.system, subject)
    const doubt = () => review.doubt(system, [proof], ancestry)
    yield* Effect.andThen(system.verify(proof), ancestry === undefined ? Effect.void : system.verifyAncestry(ancestry))
      .pipe(
        Effect.tapError(doubt),
        Effect.mapError(({ message }: ProofInvalid) => new ProvingFailed({ subject, reason: message, retry: false }))
      )
    if (!system.updateWork) return yield* Effect.tapError(system.proveForL1(submission, noProgress), doubt)
    const output = yield* requests.outputOf(
      ProofJobs.submissionJobId(submission),
      (hasFailed) =>
        Effect.andThen(
          hasFailed ? expectValid(subject, doubt()) : Effect.void,
          ProofJobs.submissionJob(system, submission)
        )
    )
    return yield* Effect.orDie(ProofJobs.submissionBytes.decode(output))
  })

  /**
   * Makes one proof of neighbours in one step.
   *
   * @param appended all parts but the first, if they are blocks that the new proof proves again; empty if it merges two
   *   proofs
   */
  readonly #mergeOnce = Effect.fnUntraced(function*(
    this: ProofRequests,
    system: System,
    subject: string,
    parts: ProofJobs.Neighbours,
    appended: ReadonlyArray<Proof>
  ) {
    const { account, requests, review } = this.#parts
    const doubt = () => review.doubt(system, parts)
    if (!system.mergeWork) return yield* Effect.tapError(system.merge(parts[0], parts[1]!, account, noProgress), doubt)
    const job = ProofJobs.mergeJobId(ProofJobs.mergeRef(parts))
    const output = yield* requests.outputOf(
      job,
      (hasFailed) =>
        (hasFailed ? expectValid(subject, doubt()) : Effect.void).pipe(
          Effect.andThen(Effect.forEach(appended, ({ statement }) => this.#fetchWitness(statement.to, job, hasFailed))),
          Effect.flatMap((witnesses) => ProofJobs.mergeJob(system, parts, witnesses, account))
        )
    )
    return yield* this.#keep(output)
  })

  /** Decodes a job's output as a proof, stores it and returns it. */
  #keep(output: Uint8Array): Effect.Effect<Proof> {
    return Effect.tap(Effect.orDie(ProofJobs.proofBytes.decode(output)), this.#parts.store.putProof)
  }

  /**
   * Fetches a block's witness, and retries until the ledger answers. If the ledger has replaced the block (CP-4),
   * cancels the job and fails.
   */
  readonly #fetchWitness = Effect.fnUntraced(
    function*(this: ProofRequests, block: BlockRef, job: JobId, hasFailed: boolean) {
      const witness = yield* this.#parts.readWitness(block.number, block.hash, hasFailed)
      return witness.header.hash === block.hash ? witness : yield* this.#replaced(block, job)
    }
  )

  /** Cancels the job of a block that the ledger has replaced, and fails with `BlockReplaced`. */
  #replaced(block: BlockRef, job: JobId): Effect.Effect<never, BlockReplaced> {
    const failure = new BlockReplaced({ block })
    return Effect.andThen(this.#parts.jobs.cancel([job], failure.message), Effect.fail(failure))
  }

  /** Finds this node's proof system with an id. Fails without a retry if the node lacks it. */
  #systemOf(id: ProofSystemId, subject: string): Effect.Effect<System, ProvingFailed> {
    const found = this.#parts.systems.find((each) => each.id === id)
    return found === undefined
      ? Effect.fail(new ProvingFailed({ subject, reason: `this node cannot use the proof system ${id}`, retry: false }))
      : Effect.succeed(found)
  }
}

/** Fails without a retry if `isInvalid` finds an invalid part, because that part must be proven again first. */
const expectValid = (subject: string, isInvalid: Effect.Effect<boolean>): Effect.Effect<void, ProvingFailed> =>
  Effect.flatMap(isInvalid, (invalid) =>
    invalid
      ? Effect.fail(
        new ProvingFailed({ subject, reason: "one of its parts is not valid, and is made again", retry: false })
      )
      : Effect.void)
