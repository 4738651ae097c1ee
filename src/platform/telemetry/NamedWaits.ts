/**
 * Tells the person at a command what the command waits for, once a wait has lasted two seconds.
 */
import { Context, Effect } from "effect"

/** The waits that a command has named so far. Undefined in a daemon, whose alarms say what it lacks. */
export const NamedWaits = Context.Reference<Set<string> | undefined>("lignum/NamedWaits", {
  defaultValue: () => undefined
})

/**
 * Names a wait once. The waits inside it stay silent.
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
