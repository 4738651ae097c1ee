/** The one way in which a test or a benchmark waits for something. */
import { Cause, Clock, Duration, Effect, Exit } from "effect"
import { inspect } from "node:util"

export interface Waiting<A> {
  /** Judges an answer. By default, any truthy one ends the wait. */
  readonly holds?: (answer: A) => boolean
  readonly within?: Duration.Input
  /** The pause between two questions, or an effect that moves a test's clock on. */
  readonly every?: Duration.Input | Effect.Effect<unknown>
}

/** For a question that fails until it has its answer. */
export const succeeds: Waiting<unknown> = { holds: () => true }

const describe = (last: Exit.Exit<unknown, unknown> | undefined): string => {
  if (last === undefined) return "no answer came"
  if (Exit.isFailure(last)) return `the last question failed: ${inspect(Cause.squash(last.cause))}`
  return `the last answer was ${inspect(last.value, { depth: 3 })}`
}

const isAssertion = (error: unknown): boolean => error instanceof Error && error.name === "AssertionError"

/**
 * Repeats a question until its answer holds, and returns that answer. A question that fails counts as "not yet", unless
 * an assertion failed. The deadline follows the `Clock`, so it works in virtual time, too.
 *
 * @example `yield* until("block 4 is settled", readTip, { holds: (tip) => tip >= 4 })`
 */
export const until = Effect.fnUntraced(function*<A, R = never>(
  what: string,
  question: Effect.Effect<A, unknown, R> | (() => A | Promise<A>),
  { every = "100 millis", holds = Boolean, within = "5 minutes" }: Waiting<A> = {}
): Effect.fn.Return<A, never, R> {
  const ask = Effect.isEffect(question) ? question : Effect.suspend(() => {
    const answer = question()
    // Virtual time would run on while it waits for a promise.
    return answer instanceof Promise ? Effect.promise(() => answer) : Effect.succeed(answer)
  })
  const limit = Duration.fromInputUnsafe(within)
  const deadline = (yield* Clock.currentTimeMillis) + Duration.toMillis(limit)
  let last: Exit.Exit<A, unknown> | undefined
  const giveUp = () =>
    Effect.die(new Cause.TimeoutError(`waited ${Duration.format(limit)} until ${what}, but ${describe(last)}`))
  const poll = Effect.gen(function*() {
    while (true) {
      last = yield* Effect.exit(ask)
      if (Exit.isSuccess(last) && holds(last.value)) return last.value
      if (Exit.isFailure(last) && isAssertion(Cause.squash(last.cause))) return yield* Effect.orDie(last)
      if ((yield* Clock.currentTimeMillis) >= deadline) return yield* giveUp()
      yield* Effect.isEffect(every) ? every : Effect.sleep(every)
    }
  })
  // A timer also ends a question that hangs, unless only the pause moves the clock.
  return yield* Effect.isEffect(every) ? poll : Effect.timeoutOrElse(poll, { duration: limit, orElse: giveUp })
})

/** The same with other defaults, for tests that share a clock or a pace. */
export const untilWith = (usual: Waiting<unknown>): typeof until => (what, question, waiting) =>
  until(what, question, { ...usual, ...waiting })
