// @module-tag realtime
/** Each profile as the only provider: `doctor` passes it, and a batch settles. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { readCredits } from "../accounting/credits.ts"
import { makeEarningsSources } from "../../../../src/chains/l1/providers/EarningsSources.ts"
import { openCommandClient } from "../../../../src/chains/l1/L1Client.ts"
import { readRecentGas } from "../../../../src/chains/l1/gas/RecentGas.ts"
import { requestsCheck } from "../../../../src/prover/checks/RequestsCheck.ts"
import { clients, plans } from "./profiles.ts"
import { withWholeRollup } from "./WholeRollup.ts"

for (const [name, profile] of Object.entries({ ...clients, ...plans })) {
  it(`a validator, a poster and a node settle a batch behind ${name}`, () =>
    withWholeRollup(
      name,
      profile,
      function*({ alarms, awaitEvent, deployment, events, head, makeProver, providerFor, ...rollup }) {
        const { account: { address: account }, register, start } = yield* makeProver(0)
        const { url, use } = providerFor("commands")
        assert.isUndefined(yield* use(requestsCheck(url, { deployment, account, updateGas: 1_000_000n }).look))

        yield* register
        const stops = [yield* rollup.startValidator(), yield* rollup.startPoster(), yield* start()]
        const { at } = yield* awaitEvent("StateUpdated")
        yield* Effect.sleep("90 seconds")
        yield* Effect.all(stops)
        assert.deepStrictEqual([...alarms], [])

        // What confirms a node's earnings, and what `lignum rewards` and `lignum balance` read.
        const credits = events.filter(({ _tag }) => _tag === "Credited")
        const [{ earned }] = yield* use(makeEarningsSources(url, { ...deployment, account }))
        const { amount } = yield* earned({ from: at.block - 31, to: at.block })
        assert.deepStrictEqual([amount > 0n, amount], [true, credits.reduce((sum, credit) => sum + credit.amount, 0n)])
        assert.isNotEmpty(yield* use(readCredits({ deployment, url }, account, 120)))
        const { reader } = yield* use(openCommandClient({ url, deployment }))
        assert.isNotEmpty(
          (yield* Effect.promise(() => readRecentGas(reader, deployment.registry, head().number - 40))).updates
        )
      }
    ))
}
