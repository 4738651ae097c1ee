/**
 * The prover pool: requests proofs for this operator. It stores jobs, waits for their results even if hosts die meanwhile (ND-4), and keeps
 * a result once it is verified (OC-1). The `ProvingWorker`s, here and on other hosts, do the proving.
 */
import { Array, Context, Duration, Effect, FiberHandle, Layer, Option, Schema, Stream } from "effect"
import { Rpc, RpcGroup } from "effect/rpc"
import { BlockNumber } from "../../../domain/Amount.ts"
import { BlockRef, type Header, ProvableBlock } from "../../../domain/Block.ts"
import { Idle } from "../../../domain/planning/Idle.ts"
import { HexBytes } from "../../../domain/Hash.ts"
import { AncestryProof, concatStatements, Proof, ProofSystemId } from "../../../domain/Proof.ts"
import { type JobId, Jobs, JobSpec, type JobState, type JobsView, OutputCheck } from "../../jobs/Jobs.ts"
import {
  aboutOf,
  ancestryBytes,
  ancestryJob,
  ancestryJobId,
  blockJob,
  blockJobId,
  leastPriority,
  mergeJob,
  mergeJobId,
  MergeRef,
  mergeRef,
  Neighbours,
  proofBytes,
  ProofJobKind,
  proofSystemOf,
  submissionBytes,
  submissionJob,
  submissionJobId
} from "../../jobs/ProofJobs.ts"
import { L1 } from "../../../chains/l1/L1.ts"
import { findAny } from "../../../chains/ledger/Failover.ts"
import { headersUpTo, LedgerSource } from "../../../chains/ledger/LedgerSource.ts"
import { RoleFibers } from "../../../platform/process/RoleFibers.ts"
import { allSystems, type ProofInvalid, type ProofSystem, ProvingFailed } from "../../../proofs/ProofSystem.ts"
import { Deadline } from "../../rpc/Deadline.ts"
import { connectRole, type RoleShape } from "../../rpc/RoleService.ts"
import type { RoleTransport } from "../../rpc/RoleTransport.ts"
import { Store } from "../../store/Store.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import { Refusals } from "./Refusals.ts"
import { makeWitnessReader } from "../../witnesses/WitnessReader.ts"

/** A proof that is being made. */
export const RunningProof = Schema.Struct({
  kind: ProofJobKind,
  /** The last block to prove, or the block whose ancestry to prove. */
  block: BlockNumber,
  host: Schema.String,
  stage: Schema.String,
  /** From 0 to 1. */
  fraction: Schema.Finite,
  /** Milliseconds since 1970. */
  since: Schema.Finite
})
export type RunningProof = typeof RunningProof.Type

export class PoolStatus extends Schema.Class<PoolStatus>("lignum/PoolStatus")({
  /** Number of concurrent proofs on all hosts that accept jobs. */
  capacity: Schema.Int,
  hosts: Schema.Array(Schema.Struct({ name: Schema.String, slots: Schema.Int, forUpdates: Schema.optionalKey(Schema.Int), draining: Schema.Boolean })),
  running: Schema.Array(RunningProof),
  /** Jobs that wait for a host. */
  waiting: Schema.Int,
  /** Quarantined jobs, which wait for the operator (ND-4). */
  quarantined: Schema.Int,
  /** Why a host is idle, or `null` while all are busy (ND-5). */
  idle: Schema.NullOr(Idle)
}) {}

/** A revert replaced the block to prove (CP-4), so its proof is no longer needed. */
export class BlockReplaced extends Schema.TaggedError<BlockReplaced>()("BlockReplaced", { block: BlockRef }) {
  override get message() {
    return `the ledger has replaced block ${this.block.number} (${this.block.hash}), so it needs no proof`
  }
}

/** A job failed too often or cannot succeed. It is kept for replay (ND-4). */
export class Quarantined extends Schema.TaggedError<Quarantined>()("Quarantined", {
  job: Schema.String,
  attempts: Schema.Int,
  reason: Schema.String
}) {
  override get message() {
    return `${this.job} is quarantined after ${this.attempts} attempts: ${this.reason}; see \`lignum jobs show ${this.job}\``
  }
}

/** Errors of a proof request. */
export const ProofFailure = Schema.Union([ProvingFailed, BlockReplaced, Quarantined])

export const ProverPoolRpcs = RpcGroup.make(
  /** This node's proof of a block, from the store or newly made. Interrupting the call stops waiting, but not the work. */
  Rpc.make("proveBlock", { payload: { block: ProvableBlock, system: ProofSystemId }, success: Proof, error: ProofFailure }).annotate(
    Deadline,
    Duration.infinity
  ),
  /** A proof that `end` is an ancestor of a checkpoint's block (ST-2), from the store or newly made. */
  Rpc.make("proveAncestry", { payload: { end: BlockRef, checkpoint: BlockRef }, success: AncestryProof, error: ProofFailure }).annotate(
    Deadline,
    Duration.infinity
  ),
  /** One proof of verified neighbours, in this node's name. Interrupting the call stops waiting, but not the work. */
  Rpc.make("merge", { payload: { parts: Neighbours }, success: Proof, error: ProofFailure }).annotate(Deadline, Duration.infinity),
  /** The `proof` bytes of a state update, for this node's account. `ancestry` is absent if the last block has the checkpoint. */
  Rpc.make("proveForL1", {
    payload: { proof: Proof, ancestry: Schema.optionalKey(AncestryProof) },
    success: HexBytes,
    error: ProofFailure
  }).annotate(Deadline, Duration.infinity),
  /**
   * Reports that L1 calls the result of `proveForL1` invalid. `pieces` are the parts that `merge` got. Returns at once.
   * Report every refusal: the pool decides what is made again, and when.
   */
  Rpc.make("refused", {
    payload: { pieces: Schema.Array(Proof), proof: Proof, ancestry: Schema.optionalKey(AncestryProof) }
  }),
  /** Cancels this node's proofs of these blocks, and these merges. Workers stop at once (OC-4). */
  Rpc.make("cancel", { payload: { blocks: Schema.Array(BlockRef), merges: Schema.Array(MergeRef), reason: Schema.String } }),
  /** The blocks whose proofs of the system in use were requested, possibly by an earlier planner, and are not in the store yet. */
  Rpc.make("asked", { success: Schema.Array(BlockRef) }),
  /** Deletes the finished jobs of blocks up to `upTo`, which are settled, and cancels merges that no caller waits for. Quarantined jobs are kept. */
  Rpc.make("settled", { payload: { upTo: BlockNumber } }),
  Rpc.make("changes", { success: PoolStatus, stream: true })
)

/** For work that takes no time. */
const noProgress = () => Effect.void

/** Exceeds the number of jobs that are ever kept. */
const noLimit = 100_000

/** How long a job may lack a suitable host before it becomes an alarm. A host may just be restarting. */
const missingHostGrace = Duration.minutes(1)

const whyIdle = ({ hosts }: JobsView): Idle =>
  hosts.length === 0 ? { _tag: "NoHost" } : hosts.every(({ draining }) => draining) ? { _tag: "HostsStopping" } : { _tag: "NothingWaits" }

/** The proofs that the hosts work on. */
export const runningProofs = ({ hosts }: JobsView): ReadonlyArray<RunningProof> =>
  hosts.flatMap(({ name, running }) =>
    running.flatMap(({ fraction, job, since, stage }) =>
      Option.toArray(Option.map(aboutOf(job), ({ block, kind }) => ({ kind, block: block.number, host: name, stage, fraction, since })))
    )
  )

const statusOf = (view: JobsView): PoolStatus => {
  const { counts, hosts } = view
  const capacity = hosts.reduce((sum, { can, draining }) => sum + (draining ? 0 : can.slots - (can.forUpdates ?? 0)), 0)
  return new PoolStatus({
    capacity,
    hosts: hosts.map(({ can: { forUpdates = 0, slots }, draining, name }) => ({ name, slots, ...(forUpdates > 0 && { forUpdates }), draining })),
    running: runningProofs(view),
    waiting: counts.ready,
    quarantined: counts.quarantined,
    idle: counts.running < capacity || capacity === 0 ? whyIdle(view) : null
  })
}

export class ProverPool extends Context.Service<ProverPool, RoleShape<typeof ProverPoolRpcs>>()("lignum/ProverPool") {
  /** Client of the role through the transport, in this or another process. */
  static readonly layerRemote: Layer.Layer<ProverPool, never, RoleTransport> = connectRole("prover-pool", ProverPoolRpcs, ProverPool)

  static readonly layer = Layer.effect(
    ProverPool,
    Effect.gen(function*() {
      const jobs = yield* Jobs
      const ledger = yield* LedgerSource
      const systems = yield* allSystems
      const [system] = systems
      const check = yield* OutputCheck
      const store = yield* Store
      const { account } = yield* L1
      const alarms = yield* Alarms
      const fibers = yield* RoleFibers
      /** Delays the alarm about jobs that no host can do. */
      const stuck = yield* FiberHandle.make()
      const readWitness = yield* makeWitnessReader
      /** Jobs that a caller here waits for. */
      const awaited = new Set<JobId>()

      /** Waits for a job's output and verifies it, because another host may have written it (OC-1). */
      const outputOf = Effect.fnUntraced(function*(spec: JobSpec): Effect.fn.Return<Uint8Array, ProvingFailed | Quarantined> {
        const { id, subject } = spec
        const again = (reason: string) => new ProvingFailed({ subject, reason, retry: true })
        yield* jobs.submit([spec])
        const outcome = yield* Effect.acquireUseRelease(
          Effect.sync(() => awaited.add(id)),
          () => Effect.mapError(jobs.outcome(id), ({ message }) => again(message)),
          () => Effect.sync(() => awaited.delete(id))
        )
        switch (outcome._tag) {
          case "Done":
            yield* Effect.catch(check(spec, outcome.output), ({ message }) => Effect.andThen(jobs.forget([id]), Effect.fail(again(message))))
            return outcome.output
          case "Cancelled":
            return yield* again(`it was cancelled: ${outcome.reason}`)
          case "Quarantined":
            return yield* new Quarantined({ job: id, attempts: outcome.attempts, reason: outcome.reason })
        }
      })

      const unavailable = (subject: string) => ({ message }: { readonly message: string }) => new ProvingFailed({ subject, reason: message, retry: true })

      const replaced = (block: BlockRef, job: JobId) => {
        const failure = new BlockReplaced({ block })
        return Effect.andThen(jobs.cancel([job], failure.message), Effect.fail(failure))
      }

      /** Asks the ledger for a block's witness until it answers. If the ledger has replaced the block (CP-4), cancels the job and fails. */
      const witnessOf = Effect.fnUntraced(function*(block: BlockRef, job: JobId) {
        const witness = yield* readWitness(block.number, block.hash)
        return witness.header.hash === block.hash ? witness : yield* replaced(block, job)
      })

      /** One of this node's proof systems. */
      const systemOf = (id: ProofSystemId, subject: string) => {
        const found = systems.find((each) => each.id === id)
        return found === undefined
          ? Effect.fail(new ProvingFailed({ subject, reason: `this node cannot use the proof system ${id}`, retry: false }))
          : Effect.succeed(found)
      }

      const proveBlock = Effect.fn("ProverPool.proveBlock")(function*({ block, system: id }: { readonly block: BlockRef; readonly system: ProofSystemId }) {
        const system = yield* systemOf(id, `block ${block.number}`)
        const made = yield* store.blockProof(block.hash, account, id)
        if (Option.isSome(made)) return made.value
        const job = yield* blockJob(system, yield* witnessOf(block, blockJobId(block, account, id)), account)
        const spec = system === systems[0] ? job : new JobSpec({ ...job, priority: leastPriority })
        const proof = yield* Effect.orDie(proofBytes.decode(yield* outputOf(spec)))
        yield* store.putProof(proof)
        return proof
      })

      const proveAncestry = Effect.fn("ProverPool.proveAncestry")(function*(
        { checkpoint, end }: { readonly end: BlockRef; readonly checkpoint: BlockRef }
      ) {
        const made = yield* store.ancestry(end.hash, checkpoint.hash)
        if (Option.isSome(made) && made.value.system === system.id) return made.value
        const found = findAny(ledger, (server) => headersUpTo(server, end.number, checkpoint), Option.isSome)
        const headers = yield* Effect.mapError(found, unavailable(`the ancestry of block ${end.number}`))
        const [first, ...rest] = Option.getOrElse(headers, (): ReadonlyArray<Header> => [])
        if (first?.hash !== end.hash) return yield* replaced(checkpoint, ancestryJobId(end, checkpoint))
        // Where ancestry is limited, the proof for L1 covers it, and there is nothing to prove yet.
        if (system.maxHeaders !== undefined) return yield* system.proveAncestry([first, ...rest], noProgress)
        const proof = yield* Effect.orDie(ancestryBytes.decode(yield* outputOf(yield* ancestryJob(system, [first, ...rest]))))
        yield* store.putAncestry(proof)
        return proof
      })

      /**
       * Makes one proof of neighbours in one step.
       *
       * @param appended all parts but the first, if they are blocks that the new proof proves again; empty if it merges two proofs
       */
      const mergeOnce = Effect.fnUntraced(function*(system: ProofSystem["Service"], parts: Neighbours, appended: ReadonlyArray<Proof>) {
        if (!system.mergeWork) return yield* system.merge(parts[0], parts[1]!, account, noProgress)
        const job = mergeJobId(mergeRef(parts))
        const witnesses = yield* Effect.forEach(appended, ({ statement }) => witnessOf(statement.to, job))
        const proof = yield* Effect.orDie(proofBytes.decode(yield* outputOf(yield* mergeJob(system, parts, witnesses, account))))
        yield* store.putProof(proof)
        return proof
      })

      const merge = Effect.fn("ProverPool.merge")(function*({ parts }: { readonly parts: Neighbours }) {
        let [merged, ...rest] = parts
        const subject = `the merge of blocks ${merged.statement.from.number + 1} to ${parts.at(-1)!.statement.to.number}`
        const system = yield* systemOf(merged.system, subject)
        const refused = (reason: string) => new ProvingFailed({ subject, reason, retry: false })
        if (rest.some((part) => part.system !== system.id)) return yield* refused("the proofs are of several proof systems")
        if (Option.isNone(concatStatements(merged.statement, ...rest.map(({ statement }) => statement)))) {
          return yield* refused("one of the proofs does not start where the one before it ends")
        }
        while (rest.length > 0) {
          const appended = Array.takeWhile(rest.slice(0, system.append?.maxAppended ?? 0), ({ statement }) => statement.leaves.length === 1)
          const next = rest.slice(0, Math.max(appended.length, 1))
          merged = yield* mergeOnce(system, [merged, ...next], appended)
          rest = rest.slice(next.length)
        }
        return merged
      })

      const proveForL1 = Effect.fn("ProverPool.proveForL1")(function*({ ancestry, proof }: { readonly proof: Proof; readonly ancestry?: AncestryProof }) {
        const submission = { submitter: account, proof, ancestry }
        const subject = `the update to block ${proof.statement.to.number}`
        const system = yield* systemOf(proof.system, subject)
        const invalid = ({ message }: ProofInvalid) => new ProvingFailed({ subject, reason: message, retry: false })
        yield* Effect.mapError(system.verify(proof), invalid)
        if (ancestry !== undefined) yield* Effect.mapError(system.verifyAncestry(ancestry), invalid)
        if (!system.updateWork) return yield* system.proveForL1(submission, noProgress)
        return yield* Effect.orDie(submissionBytes.decode(yield* outputOf(yield* submissionJob(system, submission))))
      })

      const refusals = new Refusals()
      const refused = Effect.fn("ProverPool.refused")(function*({ ancestry, proof }: { readonly proof: Proof; readonly ancestry?: AncestryProof }) {
        const id = submissionJobId({ submitter: account, proof, ancestry })
        const made = Option.getOrUndefined(yield* jobs.get(id))?.attempts.find(({ outcome }) => outcome === "done")
        if (made?.endedAt != null && refusals.note(id, made.endedAt - made.startedAt, yield* uptime)) yield* jobs.forget([id])
      })

      /** This node's jobs in some states. */
      const about = (states: ReadonlyArray<JobState>) =>
        Effect.map(
          jobs.list({ states, most: noLimit }),
          (all) => all.flatMap(({ id }) => Option.toArray(Option.map(aboutOf(id), (about) => ({ id, ...about }))))
        )

      const asked = Effect.fn("ProverPool.asked")(function*() {
        const all = (yield* about(["ready", "running", "done"])).filter(({ block, id }) => id === blockJobId(block, account, system.id))
        const open = yield* Effect.filter(all, ({ block }) => Effect.map(store.blockProof(block.hash, account, system.id), Option.isNone))
        return open.map(({ block }) => block)
      })

      const settled = Effect.fn("ProverPool.settled")(function*({ upTo }: { readonly upTo: BlockNumber }) {
        // An earlier planner may have left merges behind, which run before all blocks.
        const left = (yield* about(["ready", "running"])).filter(({ block, id, kind }) => kind === "merge" && block.number <= upTo && !awaited.has(id))
        if (left.length > 0) yield* jobs.cancel(left.map(({ id }) => id), "its blocks are settled")
        const over = (yield* about(["done", "cancelled"])).filter(({ block, id }) => block.number <= upTo && !awaited.has(id))
        yield* jobs.forget(over.map(({ id }) => id))
      })

      // Another proof system took over, the keys are new, or an earlier version named its jobs differently.
      const isUseless = ({ id, requires }: Pick<JobSpec, "id" | "requires">) => {
        const system = systems.find((each) => proofSystemOf(each) === requires.proofSystem)
        return system === undefined || Option.exists(aboutOf(id), ({ block, kind }) => kind === "block" && id !== blockJobId(block, account, system.id))
      }
      const useless = (yield* jobs.list({ states: ["ready", "running"], most: noLimit })).filter(isUseless)
      if (useless.length > 0) yield* jobs.cancel(useless.map(({ id }) => id), "this node no longer needs it")

      const tellStuck = Stream.runForEach(
        Stream.take(jobs.changes, 1),
        ({ unroutable: [first, ...others] }) =>
          first === undefined ? Effect.void : alarms.raise({ _tag: "JobsStuck", jobs: 1 + others.length, first: first.job, missing: first.missing })
      )
      yield* fibers.fork(Stream.runForEach(jobs.changes, ({ unroutable }) =>
        unroutable.length === 0
          ? Effect.andThen(FiberHandle.clear(stuck), alarms.end("JobsStuck"))
          : FiberHandle.run(stuck, Effect.delay(tellStuck, missingHostGrace), { onlyIfMissing: true })))

      return ProverPool.of({
        proveBlock,
        proveAncestry,
        merge,
        proveForL1,
        refused,
        cancel: Effect.fn("ProverPool.cancel")(({ blocks, merges, reason }) =>
          jobs.cancel([...blocks.flatMap((block) => systems.map(({ id }) => blockJobId(block, account, id))), ...merges.map(mergeJobId)], reason)
        ),
        asked,
        settled,
        changes: () => Stream.map(jobs.changes, statusOf)
      })
    })
  )
}
