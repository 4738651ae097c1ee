/**
 * The proving worker of a host. It takes jobs that the host can do, runs as many at once as it has slots, and reports the results (ND-4).
 * It keeps no important state. When it stops, it returns its jobs. When it is killed, its leases expire.
 */
import { Clock, Context, type Duration, Effect, FiberHandle, FiberMap, FiberSet, Layer, Option, Queue, Stream, SubscriptionRef } from "effect"
import os from "node:os"
import { limitFactor } from "../../domain/ProofTimes.ts"
import { machineMebibytes } from "../../platform/process/MachineMemory.ts"
import { RoleFibers } from "../../platform/process/RoleFibers.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { allSystems, ProvingFailed } from "../../proofs/ProofSystem.ts"
import { logEvent } from "../../platform/telemetry/Log.ts"
import { measureProof } from "../../platform/telemetry/Measures.ts"
import { reached } from "../../platform/telemetry/Traces.ts"
import type { CancelReason } from "../../proofs/command/Messages.ts"
import { WhyCancelled } from "../../proofs/command/RequestLimit.ts"
import { Purse } from "../../proofs/Purse.ts"
import { observeIfWatched } from "../../platform/telemetry/Alarms.ts"
import { Purchases } from "../store/Purchases.ts"
import { HostProvers } from "./HostProvers.ts"
import { purseOf } from "./JobPurse.ts"
import { farewell, type Revocation } from "./HostSession.ts"
import { type Capabilities, Jobs, type Lease } from "./Jobs.ts"
import { aboutOf, perform, proofSystemOf, proverGasOf } from "./ProofJobs.ts"
import { timeLimitOf, withTimeLimit } from "./TimeLimit.ts"
import { Restarts } from "./Restarts.ts"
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
export interface WorkerStatus {
  /** Number of concurrent jobs. */
  readonly slots: number
  readonly running: number
  /** Slots that back off after a failure. */
  readonly resting: number
  /** Failures since the last success. After many in a row, the cause is the host and not the jobs. */
  readonly failures: number
  readonly lastFailure: string
  /** Whether it accepts no more jobs, because the host is about to stop. */
  readonly draining: boolean
}

/** The back-off of a slot after a failure. */
const restPause = { first: "1 second", longest: "1 minute" } as const

const keyOf = ({ attempt, job }: Pick<Lease, "attempt" | "job">) => `${job}#${attempt}`

const isByService = (error: unknown): error is ProvingFailed & { readonly byService: true } => {
  return error instanceof ProvingFailed && error.byService === true
}

export class ProvingWorker extends Context.Service<ProvingWorker, {
  /** The current status, then every change. */
  readonly changes: Stream.Stream<WorkerStatus>
  /** Accepts no more jobs, and waits up to `within` for the running ones. Then returns the rest, so that other hosts can do them at once. */
  readonly drain: (within: Duration.Input) => Effect.Effect<void>
}>()("lignum/ProvingWorker") {
  static readonly layer = Layer.effect(
    ProvingWorker,
    Effect.gen(function*() {
      const jobs = yield* Jobs
      const systems = yield* allSystems
      const fibers = yield* RoleFibers
      const { blockGas = Infinity, name, timeLimit, ...machine } = yield* ProvingHost
      const purchases = yield* Purchases
      const provers = new HostProvers(systems, machine)
      const { slots } = provers.can
      const host = yield* jobs.host({ name, can: provers.can })
      /** Why each attempt would be interrupted. A command hears of it after the attempt's fiber has ended. */
      const endings = new Map<string, { reason: CancelReason }>()
      const inHand = yield* FiberMap.make<string, void, never>()
      const restarts = new Restarts()
      const rests = yield* FiberSet.make()
      const intake = yield* FiberHandle.make()
      const changed = yield* Queue.sliding<void>(1)
      const status = yield* SubscriptionRef.make<WorkerStatus>({ slots, running: 0, resting: 0, failures: 0, lastFailure: "", draining: false })
      const change = (next: (now: WorkerStatus) => Partial<WorkerStatus>) =>
        Effect.tap(SubscriptionRef.updateAndGet(status, (now) => ({ ...now, ...next(now) })), Queue.offer(changed, undefined))

      /** Makes a slot back off, longer with every failure. Another host may do the job meanwhile. */
      const rest = Effect.fnUntraced(function*(failures: number) {
        yield* change(({ resting }) => ({ resting: resting + 1 }))
        yield* FiberSet.run(rests, Effect.delay(change(({ resting }) => ({ resting: resting - 1 })), pauseAfter(restPause, failures)))
      })

      /** Counts a failure against this host, until its next success. */
      const countFailure = (lastFailure: string) =>
        Effect.flatMap(change(({ failures }) => ({ failures: failures + 1, lastFailure })), ({ failures }) => rest(failures))

      /** An outage of any length must not bring a job into quarantine, so the job is only returned. */
      const awaitService = Effect.fnUntraced(function*(lease: Lease, { message, reason }: ProvingFailed) {
        yield* Effect.logWarning(message)
        yield* observeIfWatched("the proving service", { _tag: "ProofServiceFailing", reason }, { isSample: true })
        yield* rest(lease.attempt)
        yield* host.giveBack([lease])
      })

      const work = Effect.fnUntraced(
        function*(lease: Lease) {
          const { attempt, job, spec } = lease
          const [since, began] = [yield* Clock.currentTimeMillis, yield* uptime]
          const onProgress = (at: { readonly fraction: number; readonly stage: string }) => host.progress({ job, attempt, since, ...at })
          yield* onProgress({ fraction: 0, stage: "starting" })
          const system = systems.find((each) => proofSystemOf(each) === spec.requires.proofSystem)
          if (system !== undefined) yield* Effect.andThen(provers.makeRoomFor(system), restarts.restartIfFailing(system, attempt))
          const purse = purchases === undefined ? yield* Purse : yield* purseOf(purchases, jobs, spec)
          const ending: { reason: CancelReason } = { reason: "interrupted" }
          endings.set(keyOf(lease), ending)
          const stored = attempt === 1 ? undefined : Option.getOrUndefined(yield* jobs.get(job))
          const factor = limitFactor(Number(yield* proverGasOf(spec)), Number(blockGas))
          const limit = timeLimitOf(timeLimit, system, stored?.attempts ?? [], factor)
          const output = yield* withTimeLimit({ subject: spec.subject, ...limit }, onProgress, (hear) => perform(systems, spec, hear)).pipe(
            Effect.provideService(Purse, purse),
            Effect.provideService(WhyCancelled, () => ending.reason),
            Effect.catchDefect((defect) => Effect.fail(new ProvingFailed({ subject: spec.subject, reason: String(defect), retry: true }))),
            measureProof(spec.kind)
          )
          yield* host.done(lease, output)
          const seconds = ((yield* uptime) - began) / 1_000
          const { subject } = spec
          yield* logEvent("ProofMade", "job is done", { subject, seconds, attempt })
          yield* reached("proven", Option.toArray(aboutOf(job)).map(({ block }) => block.hash), since, { subject, attempt })
          yield* change(() => ({ failures: 0 }))
          yield* observeIfWatched("the proving service", undefined)
        },
        (proving, lease) =>
          restarts.watch(lease.spec, proving).pipe(
            Effect.catchIf(isByService, (failure) => awaitService(lease, failure)),
            Effect.catchTags({
              // Postgres cannot store a NUL, which a prover's reason may have.
              ProvingFailed: ({ byLedger, message, reason, retry }) =>
                Effect.andThen(
                  Effect.andThen(Effect.logWarning(message), host.failed(lease, plainText(reason), retry)),
                  // If the inputs cannot succeed, the host is not at fault.
                  !retry ? Effect.void : byLedger === true ? rest(lease.attempt) : countFailure(message)
                ),
              OutputInvalid: ({ message }) => Effect.andThen(Effect.logWarning(message), countFailure(message))
            }),
            // A database that takes no writes must not keep the host from stopping. The lease then expires.
            Effect.onInterrupt(() => Effect.timeoutOption(host.giveBack([lease]), farewell)),
            Effect.ensuring(Effect.sync(() => endings.delete(keyOf(lease)))),
            Effect.ensuring(change(({ running }) => ({ running: running - 1 })))
          )
      )

      const begin = Effect.fnUntraced(function*(leases: ReadonlyArray<Lease>) {
        yield* change(({ running }) => ({ running: running + leases.length }))
        for (const lease of leases) yield* FiberMap.run(inHand, keyOf(lease), work(lease))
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
      })

      const resize = Effect.fnUntraced(function*(can: Capabilities) {
        yield* host.resize(can)
        const { draining } = yield* change(() => ({ slots: can.slots }))
        if (!draining) yield* FiberHandle.run(intake, Effect.forever(takeMore))
      })

      yield* fibers.fork(Stream.runForEach(host.revoked, stop))
      yield* FiberHandle.run(intake, Effect.forever(takeMore))
      yield* fibers.fork(provers.follow(resize))
      yield* fibers.fork(FiberHandle.join(intake))
      yield* fibers.fork(FiberMap.join(inHand))

      const drain = Effect.fn("ProvingWorker.drain")(function*(within: Duration.Input) {
        yield* change(() => ({ draining: true }))
        yield* FiberHandle.clear(intake)
        yield* host.drain
        yield* Effect.timeoutOption(FiberMap.awaitEmpty(inHand), within)
        yield* FiberMap.clear(inHand)
      })

      return ProvingWorker.of({ changes: SubscriptionRef.changes(status), drain })
    })
  )
}
