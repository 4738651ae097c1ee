// @module-tag realtime
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { parseEther, toHex } from "viem"
import { registerProver } from "../../../src/chains/l1/account/Registration.ts"
import { startHostileProvider } from "../../e2e/attacks/hostileProvider.ts"
import { account, live, transactions } from "../deploying.ts"

live(
  "behind a sole provider whose estimates are low, no creation reverts, and each payment is made once",
  (its) =>
    Effect.gen(function*() {
      const low = yield* startHostileProvider(its.url)
      low.lie("eth_estimateGas", async (_, ask) => toHex(Math.max(Math.floor(0.6 * Number(await ask())), 21_000)))
      its.configure({ reserve: "2 ETH", l1: { ...its.configuration.l1, url: low.url } })
      const deployment = yield* its.deploy
      assert.strictEqual(yield* its.sent, transactions + 1, "only the payment to the reserve is sent twice")
      yield* registerProver({ account, deployment, url: low.url })
      assert.strictEqual(yield* its.sent, transactions + 3)
      const balanceOf = (address) => Effect.promise(() => its.chain.getBalance({ address }))
      assert.deepStrictEqual(
        [yield* balanceOf(deployment.vault), yield* balanceOf(deployment.provers)],
        [parseEther("2"), parseEther("0.5")]
      )
    })
)
