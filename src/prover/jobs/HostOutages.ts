/**
 * Tells the other hosts what this worker lacks, and frees the jobs that wait for it (ND-4).
 *
 * A job waits for its witness file for as long as the ledger or the disk is away. That is right on a single node. In a
 * cluster, the job must leave once the wait is an alarm, if another host has no such alarm. The download continues
 * without the job. Otherwise this host would look sound at once, and get the job back.
 *
 * Example: A waits 30 seconds for the file of block 7, and B takes the job. If B waits too, the job stays with B, and
 * nothing counts against it. A takes other blocks again when its download succeeds.
 *
 * A broken download is continued or repeated, and does not count against the job. The job also waits if its file would
 * leave less than 64 MiB on the disk. The attempt fails only if the file's hash differs, or if a request for a missing
 * part of the witness fails, because the next attempt may get a better witness.
 */
import { Array, Deferred, Effect, Equal, Exit, Fiber, FiberHandle, Option, Schema, Scope, Stream } from "effect"
import { type Condition, explainCondition } from "../../domain/Condition.ts"
import { type Dependency, outageIn } from "../../domain/conditions/Dependencies.ts"
import { OnLastingFailure } from "../../platform/telemetry/Retry.ts"
import { type FetchWitnessFile, WitnessFiles } from "../../proofs/WitnessFile.ts"
import { isWorthATry, standsAside } from "./HostChoice.ts"
import type { Capabilities, Host, Jobs, JobSpec, Lease } from "./Jobs.ts"

/** The job waits for something that another host has. */
export class JobHandedOver extends Schema.TaggedError<JobHandedOver>()("JobHandedOver", { reason: Schema.String }) {}

/**
 * For how long a download continues after its job has ended. The ledger may then prune the file, so only a new job can
 * show whether it is back.
 */
const downloadLingers = "4 minutes"

/** For how long a refusal of the proving service holds. Only an order can show that the service is back. */
const refusalHolds = "4 minutes"

export type Lacking = Pick<Capabilities, "isStuck" | "lacks">

interface Parts {
  readonly host: Pick<Host, "name" | "resumed">
  readonly jobs: Jobs["Service"]
  /** Is called before any job leaves. */
  readonly announce: (lacking: Lacking) => Effect.Effect<void>
}

export interface HostOutages {
  /** Runs a job's work, and ends it if it waits for its witness file while another host can do the job. */
  readonly guard: <A, E>(lease: Lease, work: Effect.Effect<A, E>) => Effect.Effect<A, E | JobHandedOver>
  /** Records whether the proving service has refused this host's orders for long enough to raise an alarm. */
  readonly hearOfService: (isDown: boolean) => Effect.Effect<void>
}

/** Creates the tracker of this host's outages. It announces each change, and hands waiting jobs to other hosts. */
export const makeHostOutages = Effect.fnUntraced(function*(
  { announce, host, jobs }: Parts
): Effect.fn.Return<HostOutages, never, Scope.Scope> {
  const workerScope = yield* Effect.scope
  const serviceExpiry = yield* FiberHandle.make<void>()
  const byWaiter = new Map<object, Dependency>()
  const lacks = (): ReadonlyArray<Dependency> => Array.dedupe(byWaiter.values()).sort()

  const stuck = new Set<object>()
  const lacking = (): Lacking => ({
    ...byWaiter.size > 0 && { lacks: lacks() },
    ...stuck.size > 0 && { isStuck: true }
  })

  const note = (waiter: object, dependency: Dependency | undefined, keepsJob: boolean = false): Effect.Effect<void> =>
    Effect.suspend(() => {
      const before = lacking()
      if (keepsJob) stuck.add(waiter)
      else stuck.delete(waiter)
      if (dependency === undefined) byWaiter.delete(waiter)
      else byWaiter.set(waiter, dependency)
      return Equal.equals(lacking(), before) ? Effect.void : announce(lacking())
    })

  const hasStandIn = Effect.fnUntraced(function*(spec: JobSpec, dependency: Dependency) {
    const hosts = Option.getOrUndefined(yield* Stream.runHead(jobs.changes))?.hosts ?? []
    const attempts = Option.getOrUndefined(yield* jobs.get(spec.id))?.attempts ?? []
    const failuresOf = (name: string): number =>
      attempts.filter((each) => each.host === name && each.outcome === "failed").length
    const others = hosts.filter(({ name }) => name !== host.name && isWorthATry(failuresOf(name)))
    return standsAside({ lacks: [dependency] }, others, spec)
  })

  const fetchFor =
    (lease: Lease, leave: Deferred.Deferred<never, JobHandedOver>) => (fetch: FetchWitnessFile): FetchWitnessFile =>
      Effect.fnUntraced(function*(header, file) {
        const scope = yield* Scope.fork(workerScope)
        const close = Scope.close(scope, Exit.void)
        let hasWaited = false
        const onLastingFailure = Effect.fnUntraced(function*(condition: Condition) {
          const dependency = outageIn(condition)
          if (dependency === undefined) return
          hasWaited = true
          const keepsJob = !(yield* hasStandIn(lease.spec, dependency))
          yield* note(scope, dependency, keepsJob)
          if (keepsJob) return
          yield* Deferred.fail(leave, new JobHandedOver({ reason: explainCondition(condition) }))
        })
        const download = yield* fetch(header, file).pipe(
          Effect.provideService(
            OnLastingFailure,
            (condition) => Deferred.isDoneUnsafe(leave) ? Effect.void : onLastingFailure(condition)
          ),
          Scope.provide(scope),
          Effect.ensuring(Effect.forkIn(note(scope, undefined), workerScope)),
          Effect.forkIn(scope)
        )
        const jobHasEnded = Effect.andThen(Effect.ignore(jobs.outcome(lease.job)), Effect.sleep(downloadLingers))
        const linger = Effect.andThen(Effect.raceFirst(Fiber.await(download), jobHasEnded), close)
        yield* Effect.addFinalizer(() => Deferred.isDoneUnsafe(leave) ? Effect.forkIn(linger, workerScope) : close)
        return yield* Effect.interruptible(
          Effect.tap(Fiber.join(download), () => hasWaited ? host.resumed(lease) : Effect.void)
        )
      }, Effect.uninterruptible)

  return {
    guard: (lease, work) =>
      Effect.flatMap(
        Deferred.make<never, JobHandedOver>(),
        (leave) =>
          Effect.raceFirst(Effect.updateService(work, WitnessFiles, fetchFor(lease, leave)), Deferred.await(leave))
      ),
    hearOfService: Effect.fnUntraced(function*(isDown) {
      const end = note(serviceExpiry, undefined)
      if (!isDown) return yield* end
      yield* FiberHandle.run(serviceExpiry, Effect.delay(end, refusalHolds))
      yield* note(serviceExpiry, "the proving service")
    })
  }
})
