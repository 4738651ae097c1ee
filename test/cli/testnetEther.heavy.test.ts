// @module-tag realtime
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { runNodes } from "../../src/laboratory/market/NodeEngine.ts"
import { startGeth } from "../e2e/geth/Geth.ts"
import { hasGo } from "../support/go.ts"
import { configured, expectCreationGas, gwei } from "./testnetEther.ts"

it.live.skipIf(!hasGo)(
  "a deployment takes the table's gas under Amsterdam",
  () => Effect.flatMap(startGeth("Amsterdam"), ({ fund, url }) => expectCreationGas("Amsterdam", url, fund))
)

/**
 * The ether is printed for one of two provers. A sole one sends twice as many updates, so it must claim its refunds.
 */
it.live("a whole node settles a day alone with no more than the printed ether", () =>
  Effect.gen(function*() {
    const { forGas, market } = yield* configured(gwei / 10n)
    const [group] = market.groups
    const sole = { ...group, accounts: group.accounts.slice(0, 1), funds: forGas }
    const { blocks, outcome } = yield* runNodes({ ...market, groups: [sole], seconds: 24 * 3_600 })
    const claims = blocks.flatMap(({ transactions }) => transactions).filter(({ transaction }) =>
      transaction.call.kind === "claim"
    )
    expect(outcome.longestWait).toBeLessThan(3_600)
    expect([outcome.missedRuns, outcome.shortRefunds]).toEqual([0, 0])
    expect(outcome.provers[0].gas, "the ether lasts only with claims").toBeGreaterThan(forGas)
    expect(claims).not.toEqual([])
  }))
