/** Settles updates on the real contracts, and compares their receipts with the simulator's gas. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import { expect } from "vitest"
import { forkGas } from "../../../src/domain/fees/ForkGas.ts"
import { gasOfLostRace, gasOfUpdate } from "../../../src/domain/fees/ReceiptGas.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { startGeth } from "../../e2e/geth/Geth.ts"
import { settingOf } from "./markets.ts"
import { realRollup } from "./receipts.ts"

export const compare = (
  system,
  updates: ReadonlyArray<readonly [blocks: number, interval: number]>,
  fork = "Osaka"
): Promise<void> =>
  Effect.gen(function*() {
    const market = marketOf(settingOf(1, { l1: { fork } }, { market: { highestBaseFee: "100 gwei" } }, system))
    const settle = yield* realRollup(market, fork === "Osaka" ? undefined : yield* startGeth(fork))
    const missing = system.merges ? forkGas[fork].honkProof : { update: 0n, lost: 0n }
    // The first update pays for new storage.
    yield* settle(4, 4)
    for (const [blocks, interval] of updates) {
      const { shape, ...receipts } = yield* settle(blocks, interval)
      const update = gasOfUpdate(market.gas, shape) - missing.update
      const lost = gasOfLostRace(market.gas, shape) - missing.lost
      for (const [name, gas] of Object.entries({ ...forkGas[fork].posting, update, lost })) {
        const what = `${name} of ${JSON.stringify(shape)} takes ${receipts[name]}, and ${gas} by the table`
        expect.soft(Math.abs(Number(gas) / receipts[name] - 1), what).toBeLessThan(0.05)
      }
    }
  }).pipe(Effect.scoped, Effect.provide(NodeServices.layer), Effect.runPromise)
