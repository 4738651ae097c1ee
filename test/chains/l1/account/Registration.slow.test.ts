// @module-tag realtime
import { assert, describe } from "@effect/vitest"
import { Effect } from "effect"
import { numberToHex, parseEther, toFunctionSelector } from "viem"
import { toAddress } from "../../../../src/domain/Hash.ts"
import { Deployment } from "../../../../src/chains/l1/contracts/Deployment.ts"
import { leaveRegistry, registerProver, withdrawBond } from "../../../../src/chains/l1/account/Registration.ts"
import { startHostileProvider } from "../../../e2e/attacks/hostileProvider.ts"
import { account, live } from "../../../rollup/deploying.ts"

const trap = toAddress(`0x${"7a".repeat(20)}`)

/**
 * A contract that keeps all payments, asks for a bond, and never has a prover: it answers 0 to calls with arguments.
 */
const trapCode = (bond: bigint) => `0x3660051167${numberToHex(bond, { size: 8 }).slice(2)}025f5260205ff3` as const

describe("a prover's bond", () => {
  live("is not paid to a hostile contract", ({ chain, deploy, url }) =>
    Effect.gen(function*() {
      const deployment = new Deployment({ ...(yield* deploy)!, provers: trap })
      yield* Effect.promise(() => chain.setBalance({ address: account.address, value: parseEther("5") }))
      const register = (bond: string) =>
        Effect.andThen(
          Effect.promise(() => chain.setCode({ address: trap, bytecode: trapCode(parseEther(bond)) })),
          Effect.map(Effect.flip(registerProver({ account, deployment, url })), ({ message }) => message)
        )
      const lost = Effect.promise(() => chain.getBalance({ address: trap }))
      assert.match(yield* register("1"), /These contracts could keep a bond, so nothing was sent/)
      assert.strictEqual(yield* lost, 0n)
    }))

  live("is paid once at most, also if the provider never shows it", ({ chain, deploy, url }) =>
    Effect.gen(function*() {
      const deployment = (yield* deploy)!
      const provider = yield* startHostileProvider(url)
      const isRegistered = toFunctionSelector("isRegistered(address)")
      provider.lie(
        "eth_call",
        ([{ data }], ask) => data.startsWith(isRegistered) ? numberToHex(0, { size: 32 }) : ask()
      )
      const { message } = yield* Effect.flip(registerProver({ account, deployment, url: provider.url }))
      assert.match(message, /L1 does not show the transaction, which paid 0\.5 ETH/)
      assert.strictEqual(
        yield* Effect.promise(() => chain.getBalance({ address: deployment.provers })),
        parseEther("0.5")
      )
    }))

  live("is not paid above the prover's limit", ({ deploy, url }) =>
    Effect.gen(function*() {
      const { message } = yield* Effect.flip(
        registerProver({ account, deployment: (yield* deploy)!, url }, parseEther("0.4"))
      )
      assert.match(message, /a bond of 0\.5 ETH, and the limit is 0\.4 ETH/)
    }))

  live(
    "ST-6: comes back once, a day after the prover has left",
    ({ chain, deploy, url, wallet }) =>
      Effect.gen(function*() {
        const contracts = { account, deployment: (yield* deploy)!, url }
        assert.isUndefined(yield* leaveRegistry(contracts))
        assert.strictEqual(yield* registerProver(contracts), parseEther("0.5"))
        assert.strictEqual(yield* registerProver(contracts), 0n)
        assert.strictEqual(yield* withdrawBond(contracts), 0n)

        // The prover's node runs, and its transaction is still pending.
        yield* Effect.promise(() => chain.setIntervalMining({ interval: 1 }))
        yield* Effect.promise(() => wallet.sendTransaction({ to: account.address }))
        const unlocks = (yield* leaveRegistry(contracts))!
        yield* Effect.promise(() => chain.setAutomine(true))
        assert.deepStrictEqual(yield* leaveRegistry(contracts), unlocks)
        assert.include((yield* Effect.flip(withdrawBond(contracts))).message, `locked until ${unlocks.toISOString()}`)
        yield* Effect.promise(() => chain.setNextBlockTimestamp({ timestamp: BigInt(unlocks.getTime() / 1_000) }))
        yield* Effect.promise(() => chain.mine({ blocks: 1 }))
        const registry = { address: contracts.deployment.provers }
        assert.strictEqual(yield* Effect.promise(() => chain.getBalance(registry)), parseEther("0.5"))
        assert.strictEqual(yield* withdrawBond(contracts), parseEther("0.5"))
        assert.strictEqual(yield* Effect.promise(() => chain.getBalance(registry)), 0n)
        assert.strictEqual(yield* withdrawBond(contracts), 0n)
      })
  )
})
