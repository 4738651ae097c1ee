// @module-tag realtime
/** One transaction on a real geth reads so many large contracts that its witness exceeds the reader's heap. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Array, Effect, Schema } from "effect"
import { createHash, randomBytes } from "node:crypto"
import { toHex } from "viem"
import { storeWitnesses } from "../../../bench/witnesses/Storing.ts"
import { wholeEntry } from "../../rollup/sources/wholeWitness.ts"
import { hasGo } from "../../support/go.ts"
import { startChain } from "../evm/chain.ts"
import { limitAccounts, nextBlock, usualTerms } from "../evm/limits.ts"
import { buildBlock } from "../evm/randomBlocks.ts"
import { signed } from "../evm/signing.ts"
import { assemble } from "../evm/transactions.ts"

const heapMiB = 160

const addressOf = (number) => toHex(number, { size: 20 })
const contract = (code) => ({ balance: "0x0", nonce: "0x1", code })

const large = Array.range(0xf00000, 0xf00000 + 1_399)
const reader = addressOf(0xca11)

/** A validator's client holds no answer of this size in memory. */
const plainCall = (url) => (schema, method, params) =>
  Effect.promise(async () => {
    const body = JSON.stringify({ jsonrpc: "2.0", id: 1, method, params })
    const answer = await fetch(url, { method: "POST", headers: { "content-type": "application/json" }, body })
    return Schema.decodeUnknownSync(schema)((await answer.json()).result)
  })

it.live.skipIf(!hasGo)(
  "a block's witness that exceeds the heap is stored with the bytes of version 0.7.0",
  () =>
    Effect.gen(function*() {
      const alloc = {
        ...limitAccounts,
        ...Object.fromEntries(
          large.map((number) => [addressOf(number), contract(`0x00${randomBytes(65_535).toString("hex")}`)])
        ),
        [reader]: contract(assemble(large.map((number) => [number, "EXTCODESIZE", "POP"])))
      }
      // The manual raises this limit for large witnesses. A busy machine needs over 30 seconds for this one.
      const geth = yield* startChain({ alloc, forks: { amsterdamTime: 0 }, gasLimit: 60_000_000, writeTimeout: 600 })
      const { files: [file] } = yield* Effect.promise(async () => {
        await buildBlock(geth, [])
        await buildBlock(geth, [
          await signed({ ...usualTerms(await nextBlock(geth.client)), to: reader, gas: 2n ** 24n })
        ])
        return storeWitnesses(geth.url, [[1], [2]], { nodeFlags: [`--max-old-space-size=${heapMiB}`] })
      })
      assert.isAbove(file.size, heapMiB * 2 ** 20)
      const entry = yield* wholeEntry(plainCall(geth.url), 2)
      assert.strictEqual(file.sha256, `0x${createHash("sha256").update("[").update(entry).update("]").digest("hex")}`)
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
)
