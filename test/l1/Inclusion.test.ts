import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Logger } from "effect"
import { createTestClient, http, publicActions } from "viem"
import { mnemonicToAccount } from "viem/accounts"
import { anvil } from "viem/chains"
import { toAddress } from "../../src/domain/Hash.ts"
import * as Anvil from "../../src/devnet/anvil/Anvil.ts"
import { offerUntil, type Payer, ReplaceAfter, withAccount } from "../../src/chains/l1/account/Inclusion.ts"

const account = mnemonicToAccount("test test test test test test test test test test test junk")
const recipient = toAddress(`0x${"12".repeat(20)}`)
const gwei = 10n ** 9n

/** An L1 that makes a block only on demand, and an account that pays 1 ETH there. */
const setting = Effect.gen(function*() {
  const { url } = yield* Anvil.start({ port: 0, chainId: anvil.id })
  const chain = createTestClient({ mode: "anvil", chain: anvil, transport: http(url) }).extend(publicActions)
  yield* Effect.promise(() => chain.setAutomine(false))
  const nonceAt = (blockTag: "latest" | "pending") => Effect.promise(() => chain.getTransactionCount({ address: account.address, blockTag }))
  const mine = (baseFeePerGas: bigint) =>
    Effect.promise(async () => {
      await chain.setNextBlockBaseFeePerGas({ baseFeePerGas })
      await chain.mine({ blocks: 1 })
    })
  return {
    mine,
    pay: (options: Partial<Payer> = {}) =>
      offerUntil(
        { url, chainId: anvil.id, account, ...options },
        "the payment",
        { nonce: 0, to: recipient, data: "0x", value: 10n ** 18n },
        Effect.map(nonceAt("latest"), (nonce) => nonce > 0)
      ),
    /** The fee per gas that the waiting transaction offers. */
    offered: Effect.promise(async () => BigInt(Object.values((await chain.getTxpoolContent()).pending)[0]?.[0]?.maxFeePerGas ?? 0)),
    isSent: Effect.repeat(Effect.delay(nonceAt("pending"), "20 millis"), { until: (nonce) => nonce > 0 }),
    paid: Effect.promise(() => chain.getBalance({ address: recipient }))
  }
})

const log: Array<string> = []
const live = (name: string, test: (its: Effect.Success<typeof setting>) => Effect.Effect<void, unknown>) =>
  it.live(name, () =>
    Effect.flatMap(setting, test).pipe(
      Effect.scoped,
      Effect.provideService(ReplaceAfter, "300 millis"),
      Effect.provide(Logger.layer([Logger.make(({ message }) => void log.push(String(message)))]))
    ))

describe("transactions that get stuck at L1", () => {
  live("are replaced at a higher fee, also after a crash, and executed once", ({ mine, offered, paid, pay }) =>
    Effect.gen(function*() {
      let before = 0n
      for (const _ of ["the first process", "the second"]) {
        const run = yield* Effect.forkChild(pay())
        before = yield* Effect.repeat(Effect.delay(offered, "20 millis"), { until: (fee) => fee > before })
        yield* Fiber.interrupt(run)
      }
      yield* mine(20n * gwei)
      assert.strictEqual(yield* paid, 0n)
      const last = yield* Effect.forkChild(pay())
      yield* Effect.repeat(Effect.andThen(mine(20n * gwei), Effect.delay(paid, "100 millis")), { until: (wei) => wei > 0n })
      yield* Fiber.join(last)
      yield* mine(gwei)
      assert.strictEqual(yield* paid, 10n ** 18n)
    }))

  live("wait while gas is dearer than the account's limit", ({ isSent, mine, paid, pay }) =>
    Effect.gen(function*() {
      const maxFeePerGas = 10n * gwei
      const run = yield* Effect.forkChild(pay({ maxFeePerGas }))
      yield* isSent
      yield* mine(20n * gwei)
      yield* Effect.repeat(
        Effect.delay(Effect.sync(() => log.some((line) => /the payment waits: L1 asks for .* the limit is 10 gwei/.test(line))), "50 millis"),
        { until: (said) => said }
      )
      assert.strictEqual(yield* paid, 0n)
      assert.match((yield* Effect.flip(pay({ maxFeePerGas: gwei }))).message, /the limit is 1 gwei/)
      yield* Effect.repeat(Effect.andThen(mine(gwei), Effect.delay(paid, "100 millis")), { until: (wei) => wei > 0n })
      yield* Fiber.join(run)
      assert.strictEqual(yield* paid, 10n ** 18n)
    }))

  it.live("are one program's at a time, and another one says that it waits", () => {
    const said: Array<string> = []
    const use = (name: string, time: "4 seconds" | "1 millis") =>
      withAccount({ account, url: `http://${process.pid}.example` })(Effect.andThen(Effect.sync(() => said.push(name)), Effect.sleep(time)))
    return Effect.gen(function*() {
      const first = yield* Effect.forkChild(use("first", "4 seconds"))
      yield* Effect.sleep("500 millis")
      yield* use("second", "1 millis")
      yield* Fiber.join(first)
      assert.deepStrictEqual(said, ["first", `waiting until another program on this machine has finished its transactions from ${account.address}`, "second"])
    }).pipe(Effect.provide(Logger.layer([Logger.make(({ message }) => void said.push(String(message)))])))
  })
})
