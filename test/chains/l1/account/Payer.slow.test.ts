// @module-tag realtime
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, FileSystem, Logger, type Scope } from "effect"
import { createTestClient, http, publicActions } from "viem"
import { mnemonicToAccount } from "viem/accounts"
import { anvil } from "viem/chains"
import { toAddress } from "../../../../src/domain/Hash.ts"
import * as Anvil from "../../../../src/devnet/anvil/Anvil.ts"
import { budgetInFile } from "../../../../src/chains/l1/account/GasBudget.ts"
import { type Payer, sendFrom } from "../../../../src/chains/l1/account/Payer.ts"
import { ReplaceAfter } from "../../../../src/chains/l1/account/TxManager.ts"
import { withAccountLock } from "../../../../src/chains/l1/account/AccountLock.ts"
import { startHostileProvider } from "../../../e2e/attacks/hostileProvider.ts"

const account = mnemonicToAccount("test test test test test test test test test test test junk")
const recipient = toAddress(`0x${"12".repeat(20)}`)
const gwei = 10n ** 9n

/** An L1 that makes a block only on demand, and an account that pays 1 ETH there. */
const setting = Effect.gen(function*() {
  const { url } = yield* Anvil.start({ port: 0, chainId: anvil.id })
  const chain = createTestClient({ mode: "anvil", chain: anvil, transport: http(url) }).extend(publicActions)
  yield* Effect.promise(() => chain.setAutomine(false))
  const nonceAt = (blockTag: "latest" | "pending") =>
    Effect.promise(() => chain.getTransactionCount({ address: account.address, blockTag }))
  const mine = (baseFeePerGas: bigint) =>
    Effect.promise(async () => {
      await chain.setNextBlockBaseFeePerGas({ baseFeePerGas })
      await chain.mine({ blocks: 1 })
    })
  return {
    chain,
    url,
    mine,
    pay: (options: Partial<Payer> = {}) =>
      sendFrom(
        { url, chainId: anvil.id, account, ...options },
        {
          step: "the payment",
          missing: (_, nonce) =>
            Effect.succeed(nonce > 0 ? undefined : { to: recipient, data: "0x", value: 10n ** 18n })
        }
      ),
    /** The fee per gas that the waiting transaction offers. */
    offered: Effect.promise(async () =>
      BigInt(Object.values((await chain.getTxpoolContent()).pending)[0]?.[0]?.maxFeePerGas ?? 0)
    ),
    isSent: Effect.repeat(Effect.delay(nonceAt("pending"), "20 millis"), { until: (nonce) => nonce > 0 }),
    paid: Effect.promise(() => chain.getBalance({ address: recipient }))
  }
})

const log: Array<string> = []
const live = (
  name: string,
  test: (its: Effect.Success<typeof setting>) => Effect.Effect<void, unknown, Scope.Scope | FileSystem.FileSystem>
) =>
  it.live(name, () =>
    Effect.flatMap(setting, test).pipe(
      Effect.scoped,
      Effect.provide(NodeServices.layer),
      Effect.provideService(ReplaceAfter, "300 millis"),
      Effect.provide(Logger.layer([Logger.make(({ message }) => void log.push(String(message)))]))
    ))

describe("transactions that get stuck at L1", () => {
  live(
    "are replaced at a higher fee, also after a crash, and executed once",
    ({ mine, offered, paid, pay }) =>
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
        yield* Effect.repeat(Effect.andThen(mine(20n * gwei), Effect.delay(paid, "100 millis")), {
          until: (wei) => wei > 0n
        })
        yield* Fiber.join(last)
        yield* mine(gwei)
        assert.strictEqual(yield* paid, 10n ** 18n)
      })
  )

  live(
    "wait while gas is dearer than the account's limit",
    ({ isSent, mine, paid, pay, url }) =>
      Effect.gen(function*() {
        const maxFeePerGas = 10n * gwei
        const run = yield* Effect.forkChild(pay({ maxFeePerGas }))
        yield* isSent
        yield* mine(20n * gwei)
        yield* Effect.repeat(
          Effect.delay(
            Effect.sync(() => log.some((line) => /the payment waits: L1 asks for .* the limit is 10 gwei/.test(line))),
            "50 millis"
          ),
          { until: (said) => said }
        )
        assert.strictEqual(yield* paid, 0n)
        // Another host name has another lock.
        assert.match(
          (yield* Effect.flip(pay({ url: url.replace("127.0.0.1", "localhost"), maxFeePerGas: gwei }))).message,
          /the limit is 1 gwei/
        )
        yield* Effect.repeat(Effect.andThen(mine(gwei), Effect.delay(paid, "100 millis")), { until: (wei) => wei > 0n })
        yield* Fiber.join(run)
        assert.strictEqual(yield* paid, 10n ** 18n)
      })
  )

  live(
    "are sent again if L1 loses them after the last replacement",
    ({ chain, isSent, mine, paid, pay }) =>
      Effect.gen(function*() {
        // No replacement fits below this limit.
        const run = yield* Effect.forkChild(pay({ maxPriorityFeePerGas: gwei, minPriorityFeePerGas: gwei }))
        yield* isSent
        yield* Effect.promise(() => chain.request({ method: "anvil_dropAllTransactions" } as never))
        yield* Effect.repeat(Effect.andThen(mine(gwei), Effect.delay(paid, "100 millis")), { until: (wei) => wei > 0n })
        yield* Fiber.join(run)
      })
  )

  it.live("are one program's at a time, and another one says that it waits", () => {
    const said: Array<string> = []
    const use = (name: string, time: "4 seconds" | "1 millis") =>
      withAccountLock(account.address, `http://${process.pid}.example`, false)(
        Effect.andThen(Effect.sync(() => said.push(name)), Effect.sleep(time))
      )
    return Effect.gen(function*() {
      const first = yield* Effect.forkChild(use("first", "4 seconds"))
      yield* Effect.sleep("500 millis")
      yield* use("second", "1 millis")
      yield* Fiber.join(first)
      assert.deepStrictEqual(said, [
        "first",
        `waiting until another program on this machine has finished its transactions from ${account.address}`,
        "second"
      ])
    }).pipe(Effect.provide(Logger.layer([Logger.make(({ message }) => void said.push(String(message)))])))
  })
})

describe("an account without a node follows the node's rules", () => {
  const call = (nonce: number) => ({
    step: "the call",
    missing: (_, next) => Effect.succeed(next > nonce ? undefined : { to: recipient, data: "0x01" })
  })

  live("for the lowest and highest tip, and the margin on gas", ({ chain, url }) =>
    Effect.gen(function*() {
      yield* Effect.promise(() => chain.setAutomine(true))
      const provider = yield* startHostileProvider(url)
      const sent = []
      for (const [nonce, suggested] of [90n * gwei, 0n].entries()) {
        provider.lie("eth_maxPriorityFeePerGas", () => `0x${suggested.toString(16)}`)
        yield* sendFrom({ url: provider.url, chainId: anvil.id, account }, call(nonce))
        sent.push(...(yield* Effect.promise(() => chain.getBlock({ includeTransactions: true }))).transactions)
      }
      assert.deepStrictEqual(sent.map(({ maxPriorityFeePerGas }) => maxPriorityFeePerGas), [2_500_000_000n, 1_000_000n])
      const { gasUsed } = yield* Effect.promise(() => chain.getTransactionReceipt({ hash: sent[0]!.hash }))
      assert.isTrue(10n * sent[0]!.gas > 11n * gasUsed)
    }))

  live(
    "for the budget, over restarts, also if its provider says that gas cost nothing",
    ({ chain, url }) =>
      Effect.gen(function*() {
        yield* Effect.promise(() => chain.setAutomine(true))
        const fs = yield* FileSystem.FileSystem
        const file = `${yield* fs.makeTempDirectoryScoped()}/spendings.json`
        const provider = yield* startHostileProvider(url)
        provider.lie("eth_getTransactionReceipt", async (_, ask) => ({
          ...await ask() as object,
          effectiveGasPrice: "0x1"
        }))
        const daily = 150_000n * gwei
        const balance = Effect.promise(() => chain.getBalance({ address: account.address }))
        const before = yield* balance
        let nonce = 0
        const send = Effect.flatMap(
          budgetInFile(daily, file),
          (budget) => sendFrom({ url: provider.url, chainId: anvil.id, account, budget }, call(nonce++))
        )
        const { message } = yield* Effect.flip(Effect.repeat(send, { times: 40 }))
        assert.match(message, /of the 0\.00015 ETH for 24 hours are spent\. Wait until 2\d+-.*, or raise dailyBudget/)
        const lost = before - (yield* balance)
        assert.isTrue(nonce > 3 && lost < 4n * daily, `${nonce} transactions cost ${lost} wei`)

        yield* fs.writeFileString(file, "{")
        assert.match(
          (yield* Effect.flip(Effect.andThen(Effect.sync(() => nonce--), send))).message,
          /Repair .*spendings\.json, or delete it/
        )
      })
  )
})
