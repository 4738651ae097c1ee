import { Effect, Schedule } from "effect"

/** Asks for five minutes, until an answer is true. */
export const until = (holds) =>
  Effect.tryPromise(async () => await holds() || Promise.reject(new Error(`not yet: ${holds}`))).pipe(
    Effect.retry({ schedule: Schedule.spaced("500 millis"), times: 600 })
  )
