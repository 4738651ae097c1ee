import { assert, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { L1Account } from "../../../src/chains/l1/account/L1Account.ts"
import { TxManager } from "../../../src/chains/l1/account/TxManager.ts"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { zeroAddress } from "../../../src/domain/Hash.ts"
import { FundKeeper } from "../../../src/rollup/posting/FundKeeper.ts"
import { PostingGetters } from "../../../src/rollup/posting/PostingGetters.ts"

const refunding = (factor: number) => ({
  ...noMarketRules,
  refundMaxBaseFee: 1_000n,
  updateBlocks: 2,
  refunds: [{ updateGas: factor * 2_000_000, blockGas: 0, ancestryGas: 0, stepGas: 0, stepHeaders: 1 }]
})

/** The deposits for two checkpoints into an empty fund, with an upgrade between them. */
const depositsAround = Effect.fnUntraced(function*(factor: number, isCrossChecked: boolean) {
  const values: Array<bigint> = []
  let predecessors = 0
  const state = () => {
    const seen = {
      predecessors,
      tip: { number: 2 * predecessors },
      behind: { number: 0, totalProverFees: 0n },
      beyond: []
    }
    return { seen, nonce: predecessors, paid: 0n, fund: 0n, baseFee: 1n, balance: 10n ** 18n }
  }
  const limit = {
    allowed: (_, __, value) => Effect.succeed(value),
    count: (_, value) => Effect.sync(() => values.push(value))
  }
  const keeper = new FundKeeper({ parameters: { market: refunding(1) }, advance: 0n }, zeroAddress, state(), limit)
  const fundRules = Effect.sync(() => refunding(predecessors === 0 ? 1 : factor))
  for (; predecessors < 2; predecessors++) {
    yield* keeper.deposit({ id: `${predecessors}`, number: 2 * predecessors + 2 }, state(), 0n).pipe(
      Effect.provideService(PostingGetters, { isCrossChecked, fundRules }),
      Effect.provideService(L1Account, { address: zeroAddress }),
      Effect.provideService(TxManager, { offer: () => Effect.succeed("included") })
    )
  }
  return Number(values[1] / values[0])
}, Effect.provide(Logger.layer([])))

it.effect("ST-10: deposits follow a successor's refund, but not a steep one that a sole provider shows", () =>
  Effect.gen(function*() {
    assert.deepStrictEqual(
      [yield* depositsAround(3, false), yield* depositsAround(9, true), yield* depositsAround(9, false)],
      [3, 9, 1]
    )
  }))
