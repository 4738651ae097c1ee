// @module-tag realtime
/** Real calls on anvil. `needsGas` reverts with gas to spare, so no receipt could show the cause. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { createPublicClient, createTestClient, http } from "viem"
import { ranOutOfGas } from "../../../src/chains/l1/gas/OutOfGas.ts"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"

const account = `0x${"11".repeat(20)}`
const to = `0x${"22".repeat(20)}`
/** Reverts unless 200,000 gas are left. */
const needsGas = "0x62030d405a11600c575f5ffd5b00"

it.live("L1 tells a lack of gas from a plain revert", () =>
  Effect.gen(function*() {
    const { url } = yield* Anvil.start({ port: 0, chainId: 31_337 })
    const chain = createTestClient({ mode: "anvil", transport: http(url) })
    const ask = Effect.fnUntraced(function*(bytecode, gas) {
      yield* Effect.promise(() => chain.setCode({ address: to, bytecode }))
      return yield* ranOutOfGas(createPublicClient({ transport: http(url) }), { account, to, gas })
    })
    expect([yield* ask(needsGas, 100_000n), yield* ask(needsGas, 300_000n), yield* ask("0x5f5ffd", 100_000n)]).toEqual([
      true,
      false,
      false
    ])
    expect(yield* ask("0x60015f5500", 25_000n), "a call that halts").toBe(true)
  }).pipe(Effect.provide(NodeServices.layer)))
