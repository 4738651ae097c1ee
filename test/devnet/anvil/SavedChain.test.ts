// @module-tag realtime
/** anvil's chain, kept in a file while it runs, and found again after it was killed. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Fiber, FileSystem, Scope } from "effect"
import { appendFileSync, readFileSync, statSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { Readable } from "node:stream"
import { text } from "node:stream/consumers"
import { createPublicClient, createTestClient, createWalletClient, http, parseEther } from "viem"
import { mnemonicToAccount } from "viem/accounts"
import { anvil } from "viem/chains"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { makeKeeper, replayJournal, withoutTraces } from "../../../src/devnet/anvil/SavedChain.ts"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"

const account = mnemonicToAccount("test test test test test test test test test test test junk")

/** Uses the chain of a file, and then ends anvil without another word to the file. */
const onChain = <A, E>(file: string, use: (url: string) => Effect.Effect<A, E>) =>
  Effect.gen(function*() {
    const life = yield* Scope.make()
    const { url } = yield* Scope.provide(Anvil.start({ port: 0, chainId: anvil.id, state: file }), life)
    yield* replayJournal(url, file)
    return yield* Effect.ensuring(use(url), Scope.close(life, Exit.void))
  })

const clients = (url: string) => ({
  wallet: createWalletClient({ account, chain: anvil, transport: http(url) }),
  reader: createPublicClient({ chain: anvil, transport: http(url), cacheTime: 0, pollingInterval: 20 }),
  control: createTestClient({ mode: "anvil", chain: anvil, transport: http(url) })
})

const pay = (url: string, times: number) =>
  Effect.promise(async () => {
    const { reader, wallet } = clients(url)
    for (let i = 0; i < times; i++)
      await reader.waitForTransactionReceipt({
        hash: await wallet.sendTransaction({ to: account.address, value: parseEther("1"), data: "0x1234" })
      })
  })

const head = (url: string) => Effect.promise(() => clients(url).reader.getBlock())

describe("a chain that is kept in a file", () => {
  it.live("is the same after a kill, block by block; only what was saved last can be missing, and the whole is not written for every block", () =>
    Effect.gen(function*() {
      const file = join(yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped(), "l1.json")
      const before = yield* onChain(file, (url) =>
        Effect.gen(function*() {
          const { save } = makeKeeper(url, file)
          yield* pay(url, 2)
          assert.strictEqual(yield* save, 2)
          const snapshot = statSync(file)
          for (const times of [1, 3]) {
            yield* pay(url, times)
            assert.strictEqual(yield* save, times)
          }
          // L1's clock was put forward, and its base fee is another one.
          yield* Effect.promise(async () => {
            await clients(url).control.increaseTime({ seconds: 3_600 })
            await clients(url).control.setNextBlockBaseFeePerGas({ baseFeePerGas: 7_000_000_000n })
          })
          yield* pay(url, 1)
          yield* save
          assert.strictEqual(statSync(file).mtimeMs, snapshot.mtimeMs)
          const saved = yield* head(url)
          yield* pay(url, 1)
          return saved
        }))
      // It was killed in the middle of a line.
      appendFileSync(`${file}.blocks`, readFileSync(`${file}.blocks`, "utf8").slice(0, 100))
      yield* onChain(file, (url) =>
        Effect.gen(function*() {
          const found = yield* head(url)
          assert.deepStrictEqual(
            [found.number, found.hash, found.stateRoot],
            [before.number, before.hash, before.stateRoot]
          )
          yield* pay(url, 2)
          const { save, snapshot } = makeKeeper(url, file)
          yield* save
          yield* pay(url, 1)
          yield* save
          // L1 takes two blocks back: what was saved is of another chain.
          yield* Effect.promise(() => clients(url).control.request({ method: "anvil_rollback", params: [2] } as never))
          yield* pay(url, 3)
          yield* save
          yield* snapshot
        }))
      yield* onChain(
        file,
        (url) => Effect.map(head(url), ({ number }) => assert.strictEqual(number, before.number + 4n))
      )
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))

  it.live("goes on from the block before one that the disk damaged", () =>
    Effect.gen(function*() {
      const file = join(yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped(), "l1.json")
      yield* onChain(file, (url) =>
        Effect.gen(function*() {
          const { save } = makeKeeper(url, file)
          for (let time = 0; time < 4; time++) yield* Effect.andThen(pay(url, 1), save)
        }))
      const [first, second, ...others] = readFileSync(`${file}.blocks`, "utf8").split("\n")
      writeFileSync(
        `${file}.blocks`,
        [first, second!.replace("\"transactions\":[\"0x", "\"transactions\":[\"0xff"), ...others].join("\n")
      )
      yield* onChain(file, (url) =>
        Effect.gen(function*() {
          assert.strictEqual((yield* head(url)).number, 2n)
          yield* pay(url, 1)
          assert.strictEqual((yield* head(url)).number, 3n)
        }))
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))

  it.live.each(["save", "snapshot"])(
    "finishes an interrupted %s, so that a last snapshot never writes beside it",
    (write) =>
      Effect.gen(function*() {
        const fs = yield* FileSystem.FileSystem
        const folder = yield* fs.makeTempDirectoryScoped()
        const file = join(folder, "l1.json")
        yield* onChain(file, (url) =>
          Effect.gen(function*() {
            yield* Fiber.interrupt(yield* Effect.forkChild(makeKeeper(url, file)[write], { startImmediately: true }))
            assert.deepStrictEqual(yield* fs.readDirectory(folder), ["l1.json"])
          }))
      }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
  )

  it("loses the traces, however they are cut into chunks", async () => {
    const traces = [{ trace: { data: "a]\"[\\", logs: [[], [{ topics: ["x"] }]] } }, []]
    const whole = JSON.stringify({
      transactions: [{ traces, nonce: 1 }, { nonce: 2 }, { traces: [], nonce: 3 }],
      traces,
      end: "\"traces\":[ is said here"
    })
    const random = seededRandom("traces")
    for (let time = 0; time < 50; time++) {
      const chunks: Array<Buffer> = []
      for (let at = 0; at < whole.length;) {
        const next = at + 1 + random.integer(time + 1)
        chunks.push(Buffer.from(whole.slice(at, next)))
        at = next
      }
      const found = JSON.parse(await text(Readable.from(chunks).pipe(withoutTraces()))) as unknown
      assert.deepStrictEqual(found, {
        transactions: [{ traces: [], nonce: 1 }, { nonce: 2 }, { traces: [], nonce: 3 }],
        traces: [],
        end: "\"traces\":[ is said here"
      })
    }
  })
})
