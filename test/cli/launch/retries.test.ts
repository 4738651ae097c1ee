/** Which failures end a step of `up` or `join`, and when a running command goes back to a payment. */
import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Logger } from "effect"
import { TestClock } from "effect/testing"
import { keepTrying, Unavailable } from "../../../src/cli/launch/keepTrying.ts"
import { judgeAfterConsent, judgeByProbes } from "../../../src/cli/launch/outages.ts"
import { awaitLoss } from "../../../src/cli/launch/reorgs.ts"
import { NoConsent } from "../../../src/cli/support/confirmation.ts"

/** Runs a loop whose attempts have these results, and returns how many attempts it has made before it ended. */
const countAttempts = Effect.fnUntraced(function*(loop, results) {
  let attempts = 0
  const fiber = yield* Effect.forkChild(Effect.exit(loop(Effect.suspend(() => results[attempts++]))))
  yield* TestClock.adjust("1 minute")
  yield* Fiber.join(fiber)
  return attempts
}, Effect.provide(Logger.layer([])))

const refused = Effect.fail(new NoConsent({ reason: "the answer was not yes" }))
const unavailable = Effect.fail(new Unavailable({ reason: "the port is taken" }))
const failed = Effect.fail(new Error("L1 does not confirm the contracts"))
const works = Effect.succeed(true)
const isDown = Effect.succeed(false)

it.effect.each([
  ["after the consent, a failure is retried", judgeAfterConsent, [failed, failed, failed], 4],
  ["after the consent, a refused question is not asked again", judgeAfterConsent, [failed, refused], 2],
  ["before it, a refused question ends the step, also in an outage", judgeByProbes(true, [isDown]), [refused], 1],
  ["without `--yes`, the first failure ends the step", judgeByProbes(false, [isDown]), [unavailable], 1],
  ["with `--yes`, a repeated failure ends the step", judgeByProbes(true, [works, works]), [failed, failed], 2],
  ["with `--yes`, one failing probe keeps it trying", judgeByProbes(true, [works, isDown]), [failed, failed], 3],
  ["an outage between two failures keeps it trying", judgeByProbes(true, [works]), [failed, unavailable, failed], 4]
])("%s", ([, judge, failures, expected]) => {
  const loop = (attempt) => keepTrying(attempt, { what: "pay", judge })
  return Effect.map(countAttempts(loop, [...failures, works, works]), (attempts) => expect(attempts).toBe(expected))
})

it.effect("a payment counts as lost only once L1 says so, and not while L1 is down", () => {
  const answers = [Effect.succeed(false), failed, Effect.succeed(false), Effect.succeed(true)]
  return Effect.map(countAttempts(awaitLoss, answers), (attempts) => expect(attempts).toBe(4))
})
