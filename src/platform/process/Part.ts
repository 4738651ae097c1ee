/**
 * Tells code when the part of the program that runs it has stopped. A part is a role or a loop, which may restart, or
 * move to another host, while its process keeps running.
 */
import { Context, Deferred, Effect, type Scope } from "effect"

/** An effect that completes when the current role or loop has stopped. */
export const PartStopped = Context.Reference<Effect.Effect<void>>("lignum/PartStopped", {
  defaultValue: () => Effect.never
})

/** Runs an effect, and the fibers that it forks, as a part that stops when the scope closes. */
export const asPart = Effect.fnUntraced(function*<A, E, R>(
  effect: Effect.Effect<A, E, R>
): Effect.fn.Return<A, E, R | Scope.Scope> {
  const stopped = Deferred.makeUnsafe<void>()
  yield* Effect.addFinalizer(() => Deferred.succeed(stopped, undefined))
  return yield* Effect.provideService(effect, PartStopped, Deferred.await(stopped))
})
