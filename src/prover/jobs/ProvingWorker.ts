/**
 * The proving worker of a host. It takes jobs that the host can do, runs as many at once as it has slots, and reports
 * the results (ND-4). It keeps no important state. When it stops, it returns its jobs. When it is killed, its leases
 * expire.
 */
import {
  Clock,
  Context,
  type Duration,
  Effect,
  FiberHandle,
  FiberMap,
  FiberSet,
  Latch,
  Layer,
  Option,
  Queue,
  Stream,
  SubscriptionRef
} from "effect"
import os from "node:os"
import { limitFactor } from "../../domain/ProofTimes.ts"
import { machineMebibytes } from "../../platform/process/MachineMemory.ts"
import { runLoops } from "../../platform/process/RoleFibers.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { allSystems, ProvingFailed } from "../../proofs/ProofSystem.ts"
import { logEvent } from "../../platform/telemetry/Log.ts"
import { measureProof } from "../../platform/telemetry/Measures.ts"
import { recordStage } from "../../platform/telemetry/Traces.ts"
import type { CancelReason } from "../../proofs/command/ProtocolLines.ts"
import { WhyCancelled } from "../../proofs/command/RequestLimit.ts"
import { Purse } from "../../proofs/Purse.ts"
import { observeIfWatched } from "../../platform/telemetry/Alarms.ts"
import { Purchases } from "../store/Purchases.ts"
import { type FailedAttempt, type Health, healthy, HostHealth } from "./HostHealth.ts"
import { type JobHandedOver, type Lacking, makeHostOutages } from "./HostOutages.ts"
import { HostProvers } from "./HostProvers.ts"
import { makeJobPurse } from "./JobPurse.ts"
import { signOffTimeout, type Revocation } from "./HostSession.ts"
import { type Capabilities, Jobs, type Lease, type OutputInvalid } from "./Jobs.ts"
import { aboutOf, perform, proofSystemOf, proverGasOf } from "./ProofJobs.ts"
import { timeLimitOf, withTimeLimit } from "./TimeLimit.ts"
import { Restarts } from "./Restarts.ts"
import { ServiceHealth } from "./ServiceHealth.ts"
import { pauseAfter } from "../../platform/telemetry/Retry.ts"
import { plainText } from "../../platform/errors/PlainText.ts"

/** This process as a proving host. Its proof systems determine what it can prove, and how many proofs at once. */
export interface ProvingHost extends Pick<Capabilities, "sizes" | "cores" | "memory"> {
  /** Name of this host for the operator's other hosts. */
  readonly name: string
  /** How long a job may report no progress. By default, its proof system says so. */
  readonly timeLimit?: Duration.Duration | undefined
  /** The prover gas that time limits are meant for. A larger block gets more time. */
  readonly blockGas?: bigint
}

/** By default, a host accepts jobs of any size and may use the whole machine, or all of its container. */
export const ProvingHost = Context.Reference<ProvingHost>("lignum/ProvingHost", {
  defaultValue: () => ({
    name: os.hostname(),
    sizes: ["small", "big"],
    cores: os.availableParallelism(),
    memory: machineMebibytes()
  })
})

/** The state of a worker's slots. */
export interface WorkerStatus extends Health {
  /** Number of concurrent jobs. */
  readonly slots: number
  readonly running: number
  /** Slots that back off after a failure. */
  readonly resting: number
  /** Whether it accepts no more jobs, because the host is about to stop. */
  readonly draining: boolean
}

/** The back-off of a slot after a failure. */
const slotBackoff = { first: "1 second", longest: "1 minute" } as const

const keyOf = ({ attempt, job }: Pick<Lease, "attempt" | "job">) => `${job}#${attempt}`

export class ProvingWorker extends Context.Service<ProvingWorker, {
  /** The current status, then every change. */
  readonly changes: Stream.Stream<WorkerStatus>
  /**
   * Accepts no more jobs, and waits up to `within` for the running ones. Then returns the rest, so that other hosts can
   * do them at once.
   */
  readonly drain: (within: Duration.Input) => Effect.Effect<void>
}>()("lignum/ProvingWorker") {
  /** Registers this process as a proving host, and takes, proves and reports jobs until the scope closes. */
  static readonly layer = Layer.effect(
    ProvingWorker,
    Effect.gen(function*() {
      const jobs = yield* Jobs
      const systems = yield* allSystems
      const { blockGas = Infinity, name, timeLimit, ...machine } = yield* ProvingHost
      const purchases = yield* Purchases
      const provers = new HostProvers(systems, machine)
      const { slots } = provers.can
      const host = yield* jobs.host({ name, can: provers.can })
      /** Why each attempt would be interrupted. A proving program is told after the attempt's fiber has ended. */
      const endings = new Map<string, { reason: CancelReason }>()
      let lacking: Lacking = {}
      const announce = Effect.suspend(() => host.resize({ ...provers.can, ...lacking }))
      const outages = yield* makeHostOutages({
        host,
        jobs,
        announce: (now) => Effect.andThen(Effect.sync(() => lacking = now), announce)
      })
      const inHand = yield* FiberMap.make<string, void, never>()
      const restarts = new Restarts()
      const health = new HostHealth()
      const service = new ServiceHealth()
      /** Ends all back-offs when it is released. */
      const resume = yield* Latch.make()
      const rests = yield* FiberSet.make()
      const intake = yield* FiberHandle.make()
      const changed = yield* Queue.sliding<void>(1)
      const status = yield* SubscriptionRef.make<WorkerStatus>({
        slots,
        running: 0,
        resting: 0,
        ...healthy,
        draining: false
      })
      const change = (next: (now: WorkerStatus) => Partial<WorkerStatus>) =>
        Effect.tap(
          SubscriptionRef.updateAndGet(status, (now) => ({ ...now, ...next(now) })),
          Queue.offer(changed, undefined)
        )

      const backOff = (failures: number) => Effect.timeoutOption(resume.await, pauseAfter(slotBackoff, failures))

      /** Makes a slot back off, longer with every failure. Another host may do the job meanwhile. */
      const backOffSlot = Effect.fnUntraced(function*(failures: number) {
        yield* change(({ resting }) => ({ resting: resting + 1 }))
        yield* FiberSet.run(
          rests,
          Effect.andThen(backOff(failures), change(({ resting }) => ({ resting: resting - 1 })))
        )
      })

      /** Counts a failure against this host, until its next success in that class of jobs. */
      const countFailure = Effect.fnUntraced(function*(attempt: FailedAttempt, message: string) {
        const failures = health.failed(attempt, message)
        yield* change(() => health.worst)
        yield* backOffSlot(failures)
      })

      /**
       * Handles a refusal of the proving service. If the job is at fault, it is quarantined. Otherwise the slot backs
       * off, unless the host is draining, and then returns the job. The job keeps its slot meanwhile, or it would take
       * the other slots, too, and no other job could show that the service is up.
       */
      const awaitService = Effect.fnUntraced(function*(lease: Lease, attempt: FailedAttempt, reason: string) {
        const { isDown, isJobAtFault, refusals } = yield* service.refused(attempt, reason)
        if (isDown) yield* outages.hearOfService(true)
        if (isJobAtFault) return yield* host.failed(lease, reason, false)
        const since = yield* Clock.currentTimeMillis
        yield* host.progress({ job: lease.job, attempt: lease.attempt, since, fraction: 0, stage: "backing off" })
        if (!(yield* SubscriptionRef.get(status)).draining) yield* backOff(refusals)
        return yield* host.giveBack([lease], reason)
      })

      const onJobFailure = Effect.fnUntraced(
        function*(lease: Lease, began: number, error: ProvingFailed | OutputInvalid | JobHandedOver) {
          if (error._tag === "JobHandedOver") {
            yield* Effect.logWarning(`leaving ${lease.spec.subject} to another host, because ${error.reason}`)
            return yield* host.giveBack([lease], plainText(error.reason))
          }
          const attempt = { spec: lease.spec, began, ended: yield* uptime }
          yield* Effect.logWarning(error.message)
          if (error._tag === "OutputInvalid") return yield* countFailure(attempt, error.message)
          // Postgres cannot store a NUL, which a prover's reason may have.
          const reason = plainText(error.reason)
          if (error.byService === true) return yield* Effect.asVoid(awaitService(lease, attempt, reason))
          yield* host.failed(lease, reason, error.retry)
          // If the inputs cannot succeed, the host is not at fault.
          if (error.retry)
            yield* error.byLedger === true ? backOffSlot(lease.attempt) : countFailure(attempt, error.message)
        }
      )

      const work = Effect.fnUntraced(
        function*(lease: Lease, began: number) {
          const { attempt, job, spec } = lease
          const since = yield* Clock.currentTimeMillis
          const onProgress = (at: { readonly fraction: number; readonly stage: string }) =>
            host.progress({ job, attempt, since, ...at })
          yield* onProgress({ fraction: 0, stage: "starting" })
          const system = systems.find((each) => proofSystemOf(each) === spec.requires.proofSystem)
          if (system !== undefined)
            yield* Effect.andThen(provers.makeRoomFor(system), restarts.restartIfFailing(system, lease))
          const purse = purchases === undefined ? yield* Purse : yield* makeJobPurse(purchases, jobs, spec)
          const ending: { reason: CancelReason } = { reason: "interrupted" }
          endings.set(keyOf(lease), ending)
          const stored = attempt === 1 ? undefined : Option.getOrUndefined(yield* jobs.get(job))
          const factor = limitFactor(Number(yield* proverGasOf(spec)), Number(blockGas))
          const limit = timeLimitOf(timeLimit, system, stored?.attempts ?? [], factor)
          const proving = withTimeLimit(
            { subject: spec.subject, ...limit },
            onProgress,
            (hear) => perform(systems, spec, hear)
          )
          const output = yield* outages.guard(lease, proving).pipe(
            Effect.provideService(Purse, purse),
            Effect.provideService(WhyCancelled, () => ending.reason),
            Effect.catchDefect((defect) =>
              Effect.fail(new ProvingFailed({ subject: spec.subject, reason: String(defect), retry: true }))
            ),
            measureProof(spec.kind)
          )
          yield* host.done(lease, output)
          const seconds = ((yield* uptime) - began) / 1_000
          const { subject } = spec
          yield* logEvent("ProofMade", "job is done", { subject, seconds, attempt })
          yield* recordStage("proven", Option.toArray(aboutOf(job)).map(({ block }) => block.hash), since, {
            subject,
            attempt
          })
          health.succeeded(spec, yield* uptime)
          yield* change(() => health.worst)
          yield* service.succeeded(spec, began)
          yield* outages.hearOfService(false)
        },
        (proving, lease, began) =>
          restarts.watch(lease.spec, proving).pipe(
            Effect.catch((error) => onJobFailure(lease, began, error)),
            // A database that takes no writes must not keep the host from stopping. The lease then expires.
            Effect.onInterrupt(() => Effect.timeoutOption(host.giveBack([lease]), signOffTimeout)),
            Effect.ensuring(Effect.sync(() => endings.delete(keyOf(lease)))),
            Effect.ensuring(change(({ running }) => ({ running: running - 1 })))
          )
      )

      const begin = Effect.fnUntraced(function*(leases: ReadonlyArray<Lease>) {
        yield* change(({ running }) => ({ running: running + leases.length }))
        for (const lease of leases) yield* FiberMap.run(inHand, keyOf(lease), work(lease, yield* uptime))
      })

      const takeMore = Effect.gen(function*() {
        const now = yield* SubscriptionRef.get(status)
        const free = now.slots - now.running - now.resting
        if (free <= 0) return yield* Queue.take(changed)
        // Jobs that were taken must be started, even after an interrupt.
        return yield* Effect.uninterruptibleMask((restore) => Effect.flatMap(restore(host.take(free)), begin))
      })

      const stop = Effect.fnUntraced(function*(lease: Revocation) {
        yield* Effect.logDebug(`stops ${lease.job}: ${lease.why}`)
        const ending = endings.get(keyOf(lease))
        if (ending !== undefined && lease.why !== "expired") ending.reason = "unneeded"
        yield* FiberMap.remove(inHand, keyOf(lease))
        if (lease.why !== "expired") yield* service.forget(lease.job)
      })

      const resize = Effect.fnUntraced(function*(can: Capabilities) {
        yield* announce
        const { draining } = yield* change(() => ({ slots: can.slots }))
        if (!draining) yield* FiberHandle.run(intake, Effect.forever(takeMore))
      })

      const reportName = (isTaken: boolean) =>
        observeIfWatched("the host's name", isTaken ? { _tag: "HostSuperseded", host: name } : undefined)

      yield* runLoops({
        "stop revoked jobs": Stream.runForEach(host.revoked, stop),
        "watch the host's name": Stream.runForEach(host.superseded, reportName),
        "hear retries": Stream.runForEach(jobs.retries, () => Effect.andThen(restarts.hearRetry, resume.release))
      })
      yield* FiberHandle.run(intake, Effect.forever(takeMore))
      yield* runLoops({
        "follow the provers": provers.follow(resize),
        "take jobs": FiberHandle.join(intake),
        "do jobs": FiberMap.join(inHand)
      })

      const drain = Effect.fn("ProvingWorker.drain")(function*(within: Duration.Input) {
        yield* change(() => ({ draining: true }))
        yield* FiberHandle.clear(intake)
        yield* host.drain
        yield* resume.release
        yield* Effect.timeoutOption(FiberMap.awaitEmpty(inHand), within)
        yield* FiberMap.clear(inHand)
      })

      return ProvingWorker.of({ changes: SubscriptionRef.changes(status), drain })
    })
  )
}
