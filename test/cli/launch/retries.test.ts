/** Which failures end a step of `up` or `join`, and when a running command goes back to a payment. */
import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Logger } from "effect"
import { TestClock } from "effect/testing"
import { isConsentRefused, isPermanent, keepTrying, Unavailable } from "../../../src/cli/launch/keepTrying.ts"
import { awaitLoss } from "../../../src/cli/launch/reorgs.ts"
import { NoConsent } from "../../../src/cli/support/confirmation.ts"
import { writeFailed } from "../../../src/platform/files/HashedFile.ts"
import { readL1, withL1Client } from "../../../src/chains/l1/L1Client.ts"
import { ProviderOf } from "../../../src/chains/l1/providers/HttpProvider.ts"
import { ProviderError } from "../../../src/chains/l1/providers/Provider.ts"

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
const full = Object.assign(new Error("no space"), { code: "ENOSPC" })

it.effect.each([
  ["after the consent, a failure is retried", isConsentRefused, [failed, failed, failed], 4],
  ["after the consent, a refused question is not asked again", isConsentRefused, [failed, refused], 2],
  ["before it, a refused question ends the step", isPermanent, [refused], 1],
  ["before it, a refusal ends the step, also after an outage", isPermanent, [unavailable, unavailable, failed], 3],
  ["before it, a full disk is waited for", isPermanent, [Effect.die(full), Effect.fail(writeFailed("a")(full))], 3]
])("%s", ([, isFinal, failures, expected]) => {
  const loop = (attempt) => keepTrying(attempt, { what: "pay", isFinal })
  return Effect.map(countAttempts(loop, [...failures, works, works]), (attempts) => expect(attempts).toBe(expected))
})

it.effect("a payment counts as lost only once L1 says so, and not while L1 is down", () => {
  const answers = [Effect.succeed(false), failed, Effect.succeed(false), Effect.succeed(true)]
  return Effect.map(countAttempts(awaitLoss, answers), (attempts) => expect(attempts).toBe(4))
})

it.effect.each([
  ["a rate limit", { status: 429, code: 429, reason: "rate limit" }, true],
  ["a used-up quota", { code: -32_005, reason: "daily request count exceeded, upgrade your plan" }, true],
  ["a gateway's error", { status: 502, reason: "HTTP status 502" }, true],
  ["an unknown error", { code: -32_603, reason: "internal error" }, true],
  ["a missing method", { code: -32_601, reason: "the method does not exist" }, false],
  ["a plan without the method", { status: 403, reason: "HTTP status 403" }, false],
  ["another chain", undefined, false]
])("a provider that tells its height: %s", ([, error, isWaitedFor]) =>
  Effect.gen(function*() {
    const head = { number: "0x1", hash: `0x${"11".repeat(32)}`, timestamp: "0x0" }
    let attempts = 0
    const request = ({ method }) => {
      if (method === "eth_chainId") return Effect.succeed(error === undefined ? "0x2" : "0x1")
      if (method === "eth_getBlockByNumber") return Effect.succeed(head)
      return attempts > 3 ? Effect.succeed("0x7") : Effect.fail(new ProviderError(error))
    }
    const read = withL1Client(readL1("reading", (l1) => (attempts++, l1.getGasPrice())), {
      url: "http://l1",
      chainId: 1
    })
    const step = yield* keepTrying(read, { what: "read L1", isFinal: isPermanent }).pipe(
      Effect.provideService(ProviderOf, () => ({ name: "l1", request })),
      Effect.provide(Logger.layer([])),
      Effect.isSuccess,
      Effect.forkChild
    )
    while (step.pollUnsafe() === undefined) yield* TestClock.adjust("10 seconds")
    expect([yield* Fiber.join(step), attempts]).toEqual(isWaitedFor ? [true, 4] : [false, 1])
  }))
