// @module-tag realtime
/**
 * anvil has no fee cap, so a proxy stands in for geth's. Under Osaka, the largest creation has a gas limit of 7
 * million.
 */
import { expect } from "@effect/vitest"
import { Effect } from "effect"
import { parseEther, parseGwei, parseTransaction, toHex } from "viem"
import { RpcRefusal, startHostileProvider } from "../../e2e/attacks/hostileProvider.ts"
import { commandsIn, entries } from "../deciding.ts"
import { live } from "../deploying.ts"

live(
  "deployments and upgrades keep within a provider's fee cap, or stop before the first transaction",
  (its) =>
    Effect.gen(function*() {
      const { deploying, ok, program, proposing, refused } = commandsIn(its)
      const capped = yield* startHostileProvider(its.url)
      let baseFee
      let refusals = 0
      capped.lie("eth_getBlockByNumber", async (_, ask) => ({
        ...await ask(),
        baseFeePerGas: toHex(parseGwei(baseFee))
      }))
      capped.lie("eth_sendRawTransaction", ([raw], ask) => {
        const { gas, maxFeePerGas } = parseTransaction(raw)
        if (gas * maxFeePerGas <= parseEther("0.2")) return ask()
        refusals++
        throw new RpcRefusal("tx fee (0.30 ether) exceeds the configured cap (0.20 ether)")
      })
      const uncapped = yield* startHostileProvider(its.url)
      uncapped.lie("eth_getBlockByNumber", async (_, ask) => ({
        ...await ask(),
        baseFeePerGas: toHex(parseGwei(baseFee))
      }))
      const configure = (url, keys) => {
        its.configure({ validators: [entries[0]], proofSystems: program(keys), l1: { ...its.configuration.l1, url } })
      }
      configure(capped.url, 1)

      for (const command of [deploying, proposing("upgrade")]) {
        const before = yield* its.sent
        baseFee = "40"
        expect(yield* Effect.promise(() => refused(command))).toMatch(/fee cap of 0.2 ETH .* needs 4\d.*--rpc.txfeecap/)
        expect(yield* its.sent).toBe(before)
        baseFee = "20"
        refusals = 0
        yield* Effect.promise(() => ok(command))
        expect(refusals).toBeGreaterThan(0)
      }

      baseFee = "40"
      configure([capped.url, uncapped.url], 2)
      yield* Effect.promise(() => ok(proposing("upgrade")))
    })
)
