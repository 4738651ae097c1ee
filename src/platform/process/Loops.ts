/**
 * Keeps a program's loops running. Nothing joins a forked loop, so a defect would end the loop without a word,
 * and the process would stay up.
 */
import { Effect, Option, type Scope } from "effect"
import { Alarms } from "../telemetry/Alarms.ts"
import { type Child, supervise, type SupervisorOptions } from "./Supervisor.ts"

/** Restarts a failed child alone, after 250 ms at first and without a limit. Other children keep running. */
export const supervision: SupervisorOptions = { backoff: "250 millis", maxBackoff: "15 seconds", window: "5 minutes" }

/** Returns supervisor options that raise `RoleFailing` for as long as a child is unhealthy. */
export const alarmed = (alarms: Alarms["Service"], options: SupervisorOptions = supervision): SupervisorOptions => ({
  ...options,
  onUnhealthy: (role, failure) =>
    alarms.observe(
      `the supervisor of the ${role}`,
      failure === null ? undefined : { _tag: "RoleFailing", role, failure }
    )
})

const logged: SupervisorOptions = {
  ...supervision,
  onUnhealthy: (name, failure) =>
    failure === null
      ? Effect.logInfo(`the ${name} works again`)
      : Effect.logError(`the ${name} fails again and again, and will restart: ${failure}`)
}

/** Wraps a loop as a supervised child. A loop that returns counts as failed, so it restarts. */
const childOf = <R>(name: string, loop: Effect.Effect<unknown, unknown, R>): Child<R> => ({
  name,
  start: Effect.map(
    Effect.context<R>(),
    (context) => Effect.andThen(Effect.provideContext(loop, context), Effect.fail("it ended unexpectedly"))
  )
})

/**
 * Runs loops until the scope closes, and restarts each one that fails, dies or ends. Each run has a scope of its own.
 * A loop that keeps failing raises `RoleFailing`, if the context has `Alarms`.
 *
 * @param loops by names that follow "the" in a message, such as "checkpoint-poster"
 */
export const superviseLoops = Effect.fnUntraced(function*<R = never>(
  loops: Readonly<Record<string, Effect.Effect<unknown, unknown, R>>>
): Effect.fn.Return<void, never, R | Scope.Scope> {
  const alarms = yield* Effect.serviceOption(Alarms)
  const options = Option.isNone(alarms) ? logged : alarmed(alarms.value)
  yield* supervise(Object.entries(loops).map(([name, loop]) => childOf(name, loop)), options)
})
