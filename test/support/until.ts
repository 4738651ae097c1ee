/** The one way in which a test waits for something. */
import { Cause, Clock, Duration, Effect, Exit } from "effect"
import { inspect } from "node:util"

interface Waiting {
  /** Judges an answer. By default, any truthy one ends the wait. */
  readonly holds?: (answer: any) => boolean
  readonly within?: Duration.Input
  /** The pause between two questions, or an effect that moves a test's clock on. */
  readonly every?: Duration.Input | Effect.Effect<unknown>
}

const describe = (last: Exit.Exit<unknown, unknown> | undefined): string => {
  if (last === undefined) return "no answer came"
  if (Exit.isFailure(last)) return `the last question failed: ${Cause.pretty(last.cause)}`
  return `the last answer was ${inspect(last.value, { depth: 3, maxStringLength: 2_000 })}`
}

/**
 * Repeats a question until its answer holds, and returns that answer. A question is an effect or a function, and one
 * that fails counts as "not yet". The deadline follows the `Clock`, so it works in virtual time, too.
 *
 * @example `yield* until("block 4 is settled", readTip, { holds: (tip) => tip >= 4 })`
 */
export const until = (what: string, question, waiting: Waiting = {}) =>
  Effect.gen(function*() {
    const { every = "100 millis", holds = Boolean, within = "5 minutes" } = waiting
    const ask = Effect.isEffect(question) ? question : Effect.promise(async () => question())
    const pause = Effect.isEffect(every) ? every : Effect.sleep(every)
    const limit = Duration.fromInputUnsafe(within)
    const deadline = (yield* Clock.currentTimeMillis) + Duration.toMillis(limit)
    let last: Exit.Exit<unknown, unknown> | undefined
    const giveUp = () => Effect.die(new Error(`waited ${Duration.format(limit)} until ${what}, but ${describe(last)}`))
    const poll = Effect.gen(function*() {
      while (true) {
        last = yield* Effect.exit(ask)
        if (Exit.isSuccess(last) && holds(last.value)) return last.value
        if ((yield* Clock.currentTimeMillis) >= deadline) return yield* giveUp()
        yield* pause
      }
    })
    // A timer also ends a question that hangs, unless only the pause moves the clock.
    return yield* Effect.isEffect(every) ? poll : Effect.timeoutOrElse(poll, { duration: limit, orElse: giveUp })
  })
