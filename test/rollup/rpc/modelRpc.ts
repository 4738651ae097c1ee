/** `lignum rpc` over real sockets and in virtual time. The L2 node and the readings of L1 are STAND-INS. */
import { it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { TestClock } from "effect/testing"
import { startRpc } from "../../../src/rollup/rpc/StartRpc.ts"
import { batches, call, post, startModelNode } from "./modelNode.ts"

export const test = (name, body) =>
  it.effect(name, () => Effect.gen(body).pipe(Effect.scoped, Effect.provide(Logger.layer([]))))

/** At first, `finalized` is block 6, and `safe` is block 9. */
export const start = Effect.fnUntraced(function*(password = "", ownNode) {
  const node = ownNode ?? (yield* startModelNode)
  const l1 = { finalized: 2, safe: 3, block: 100n, readings: 0, isDown: false }
  const readOpenHeader = (tag, previous) =>
    Effect.suspend(() => {
      l1.readings++
      if (l1.isDown) return Effect.fail(new Error("L1 is down"))
      const l1Block = { number: tag === "safe" ? l1.block + 32n : l1.block, timestamp: l1.block }
      if (previous?.l1Block.number === l1Block.number) return Effect.succeed(previous)
      return Effect.succeed({ l1Block, header: batches[l1[tag]]?.header })
    })
  const nodeUrl = new URL(`${node.url.replace("//", `//${password}`)}/key`)
  const listen = { host: "127.0.0.1", port: 0 }
  const { url } = yield* startRpc({ nodeUrl, readOpenHeader, listen, hostNames: ["rpc.example"] })
  const advance = (changes) => {
    Object.assign(l1, changes).block++
    return TestClock.adjust("13 seconds")
  }
  /** The block's hash that a call with the tag is answered for, or the error's message. */
  const blockAt = (tag) =>
    Effect.map(post(url, call("eth_getBalance", "0x1", tag)), ({ json }) => json.result ?? json.error.message)
  const get = (path) => Effect.promise(() => fetch(url + path).then(async (got) => `${got.status} ${await got.text()}`))
  return { node, l1, url, advance, blockAt, get }
})
