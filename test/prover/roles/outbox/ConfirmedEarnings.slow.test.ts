/** Which earnings offset the daily budget, and from which time (ND-3). */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { ConfirmedEarnings } from "../../../../src/prover/roles/outbox/ConfirmedEarnings.ts"

/** STAND-IN for a provider that states the same earnings for each range of blocks. */
const provider = (finalized, amount) => ({
  finalized: finalized === undefined ? Effect.fail("unavailable") : Effect.succeed(finalized),
  earned: () => amount === undefined ? Effect.fail("unavailable") : Effect.succeed({ amount, at: 3 })
})
const period = { from: 40, to: 90, amount: 7n, at: 3 }

it.effect.each([
  ["agree", [provider(90, 7n), provider(90, 7n)], [period], 5_000, undefined],
  ["agree, and one is ahead", [provider(95, 7n), provider(90, 7n)], [period], 5_000, undefined],
  ["disagree", [provider(90, 7n), provider(90, 8n)], [], 5_000, "Disagreement"],
  [
    "agree only with one that is behind",
    [provider(90, 7n), provider(90, 8n), provider(89, 7n)],
    [],
    5_000,
    "Disagreement"
  ],
  ["give one amount", [provider(90, 7n), provider(90)], [], 5_000, "NoAnswer"],
  ["give one finalized block", [provider(90, 7n), provider(undefined, 7n)], [], -Infinity, "NoAnswer"],
  ["are only one", [provider(90, 7n)], [], -Infinity, "OneProvider"]
])(
  "earnings count only if two providers confirm them: the providers %s",
  ([, earningsSources, confirmed, confirmedAt, unconfirmed]) =>
    Effect.gen(function*() {
      const earnings = new ConfirmedEarnings(
        { deployedAt: 40, earningsSources },
        { dailyBudget: 100n },
        yield* Effect.scope
      )
      yield* TestClock.adjust(5_000)
      yield* earnings.confirm([{ cost: 90n, at: 0 }], 20n, true)
      expect(earnings.known).toEqual({ confirmed, confirmedAt, unconfirmed })
    })
)
