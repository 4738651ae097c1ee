// @module-tag realtime
import { assert, describe } from "@effect/vitest"
import { Effect } from "effect"
import { numberToHex, parseEther } from "viem"
import { toAddress } from "../../../../src/domain/Hash.ts"
import { Deployment } from "../../../../src/chains/l1/contracts/Deployment.ts"
import { leaveRegistry, registerProver, withdrawBond } from "../../../../src/chains/l1/account/Registration.ts"
import { account, live } from "../../../rollup/deploying.ts"

const trap = toAddress(`0x${"7a".repeat(20)}`)

/** A contract that keeps all payments, asks for a bond, and never has a prover: it answers 0 to calls with arguments. */
const trapCode = (bond: bigint) => `0x3660051167${numberToHex(bond, { size: 8 }).slice(2)}025f5260205ff3` as const

describe("a prover's bond", () => {
  live("is paid once at most, and not above the prover's limit, also to a hostile contract", ({ chain, deploy, url }) =>
    Effect.gen(function*() {
      const deployment = new Deployment({ ...(yield* deploy)!, provers: trap })
      yield* Effect.promise(() => chain.setBalance({ address: account.address, value: parseEther("5") }))
      const register = (bond: string) =>
        Effect.andThen(
          Effect.promise(() => chain.setCode({ address: trap, bytecode: trapCode(parseEther(bond)) })),
          Effect.map(Effect.flip(registerProver({ account, deployment, url })), ({ message }) => message)
        )
      const lost = Effect.promise(() => chain.getBalance({ address: trap }))
      assert.match(yield* register("1"), /L1 does not show the transaction, which paid 1 ETH/)
      assert.strictEqual(yield* lost, parseEther("1"))
      assert.match(yield* register("1.5"), /a bond of 1\.5 ETH, and the limit is 1 ETH/)
      assert.strictEqual(yield* lost, parseEther("1"))
    }))

  live("ST-6: comes back once, a day after the prover has left", ({ chain, deploy, url, wallet }) =>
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
    }))
})
