/**
 * Runs the loops of a role, each under its name. The role fails when any of them fails, and the failure says which.
 */
import { Cause, Context, Effect, FiberSet, Layer } from "effect"
import { oneLine } from "../errors/Failure.ts"
import { isPlanned } from "./Supervisor.ts"

type Loop = Effect.Effect<unknown, unknown, any>

export class LoopFailed extends Error {
  constructor(loop: string, cause: Cause.Cause<unknown>) {
    super(`in the loop "${loop}": ${oneLine(cause)}`, { cause: Cause.squash(cause) })
  }
}

/** Whether a loop really failed, and was neither just interrupted nor ended for a planned restart. */
const isFailure = (cause: Cause.Cause<unknown>): boolean => !Cause.hasInterruptsOnly(cause) && !isPlanned(cause)

export class RoleFibers extends Context.Service<RoleFibers, {
  /** Runs a loop for as long as the role lives. */
  readonly fork: <R>(name: string, loop: Effect.Effect<unknown, unknown, R>) => Effect.Effect<void, never, R>
  /** Fails with the first failure of any loop. */
  readonly failure: Effect.Effect<never, unknown>
}>()("lignum/RoleFibers") {
  /** Provides a set of fibers that end with the layer. A loop's failure is wrapped in `LoopFailed` with its name. */
  static readonly layer = Layer.effect(
    RoleFibers,
    Effect.gen(function*() {
      const fibers = yield* FiberSet.make<unknown, unknown>()
      return RoleFibers.of({
        fork: (name, loop) => {
          const named = Effect.catchCauseIf(loop, isFailure, (cause) => Effect.fail(new LoopFailed(name, cause)))
          return Effect.asVoid(FiberSet.run(fibers, named))
        },
        failure: Effect.andThen(FiberSet.join(fibers), Effect.never)
      })
    })
  )
}

/** Starts loops in their order. A loop that the settings switch off is `false` or `undefined`. */
export const runLoops = <Loops extends Readonly<Record<string, Loop | false | undefined>>>(
  loops: Loops
): Effect.Effect<void, never, RoleFibers | Effect.Services<Extract<Loops[keyof Loops], Loop>>> =>
  RoleFibers.use(({ fork }) =>
    Effect.forEach(Object.entries(loops), ([name, loop]) => loop ? fork(name, loop) : Effect.void, { discard: true })
  )
