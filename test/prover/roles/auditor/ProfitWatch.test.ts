/** The services are STAND-INS, because only the times of the requests matter. */
import { assert, it } from "@effect/vitest"
import { Clock, Effect, Stream } from "effect"
import { TestClock } from "effect/testing"
import { L1 } from "../../../../src/chains/l1/L1.ts"
import { RollupView } from "../../../../src/chains/l1/RollupView.ts"
import { watchProfit } from "../../../../src/prover/roles/auditor/ProfitWatch.ts"
import { Outbox } from "../../../../src/prover/roles/outbox/Outbox.ts"
import { Store } from "../../../../src/prover/store/Store.ts"

it.effect("a credit does not delay the look for the gas of commands", () =>
  Effect.gen(function*() {
    const minutes = []
    const seen = { own: { claimed: 0n, credited: 1n } }
    const credit = Stream.fromEffect(Effect.delay(Effect.succeed(seen), "4 minutes"))
    yield* watchProfit(() => Effect.void).pipe(
      Effect.provideService(L1, {
        nextNonce: Effect.map(Clock.currentTimeMillis, (now) => minutes.push(now / 60_000))
      }),
      Effect.provideService(RollupView, { present: Effect.succeed(seen), changes: credit }),
      Effect.provideService(Outbox, { changes: Stream.never }),
      Effect.provideService(Store, {
        countCredits: () => Effect.void,
        inFlight: Effect.succeedNone,
        profitBook: Effect.undefined
      }),
      Effect.forkChild
    )
    yield* TestClock.adjust("11 minutes")
    assert.deepStrictEqual(minutes, [0, 5, 10])
  }))
