// @module-tag realtime
/** The models' gas of new storage against receipts of the real contracts: Osaka's on anvil, and Amsterdam's on geth. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import { builtInSystems } from "../../../src/domain/BuiltInSystems.ts"
import { forkGas } from "../../../src/domain/fees/ForkGas.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { prover } from "../../domain/builders.ts"
import { startGeth } from "../../e2e/geth/Geth.ts"
import { hasGo } from "../../support/go.ts"
import { settingOf } from "./markets.ts"
import { headerOf, realRollup } from "./receipts.ts"

const blocks = 48
const fees = BigInt(blocks) * headerOf(1).proverFees
const payees = Array.makeBy(blocks, (i) => prover(100 + i))

for (const fork of ["Osaka", "Amsterdam"]) {
  it.live.skipIf(fork === "Amsterdam" && !hasGo)(
    `a new payee and a debt are within 5 percent under ${fork}`,
    () =>
      Effect.gen(function*() {
        const market = marketOf(settingOf(1, { l1: { fork } }, {}, builtInSystems.ultrahonk))
        const settle = yield* realRollup(market, fork === "Osaka" ? undefined : yield* startGeth(fork))
        const plays = [{ fees }, { fees, payees }, { fees, payees }, { fees }, { fees: 1n }]
        const receipts = yield* Effect.forEach(plays, (play) => settle(blocks, blocks, play))
        const [, fresh, known, funded, owed] = receipts.map(({ update }) => update / blocks)
        for (const [name, gas] of Object.entries({ newPayee: fresh - known, debt: owed - funded })) {
          expect.soft(Math.abs(Number(forkGas[fork][name]) / gas - 1), `${name} takes ${gas}`).toBeLessThan(0.05)
        }
      }).pipe(Effect.provide(NodeServices.layer))
  )
}
