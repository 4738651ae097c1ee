/**
 * Tells the person at a command what the command waits for, once a wait has lasted two seconds.
 */
import { Context, Effect } from "effect"

/** The waits that a command has already logged. Undefined in a daemon, whose alarms say what it waits for. */
export const NamedWaits = Context.Reference<Set<string> | undefined>("lignum/NamedWaits", {
  defaultValue: () => undefined
})

/**
 * Logs "waiting for …" once if the work takes over two seconds. Nested waits log nothing.
 *
 * @param what follows "waiting for"
 */
export const waitingFor = (what: string) => <A, E, R>(work: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  NamedWaits.use((named) => {
    if (named === undefined) return work
    const notice = Effect.gen(function*() {
      yield* Effect.sleep("2 seconds")
      if (!named.has(what)) yield* Effect.logInfo(`waiting for ${what}`)
      named.add(what)
      return yield* Effect.never
    })
    return Effect.raceFirst(Effect.provideService(work, NamedWaits, undefined), notice)
  })
