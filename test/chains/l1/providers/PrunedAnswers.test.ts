/** Clients that have pruned a block give answers that look true: Besu a nonce of 0, and Erigon no receipt. */
import { expect, it } from "@effect/vitest"
import { Duration, Effect, Fiber, Logger } from "effect"
import { TestClock } from "effect/testing"
import { toHex } from "viem"
import { connect } from "../../../../src/chains/l1/providers/Connection.ts"
import { Upstream } from "../../../../src/chains/l1/providers/Upstream.ts"

const head = 1_000
const account = `0x${"5a".repeat(20)}`
const hash = toHex(7, { size: 32 })

const blockOf = (number, transactions = []) => {
  return { number: toHex(number), hash: toHex(number, { size: 32 }), timestamp: "0x0", transactions }
}

/** A STAND-IN that answers by method. It always has its newest block, and `oldBlock` is its answer for any other. */
const providerWith = (name, answers, oldBlock = null) => {
  const requests = []
  const results = { eth_chainId: "0x1", eth_blockNumber: toHex(head), ...answers }
  const request = ({ method, params }) =>
    Effect.sync(() => {
      requests.push({ method, params })
      if (method !== "eth_getBlockByNumber") return results[method]
      return params[0] === "latest" ? blockOf(head) : oldBlock
    })
  return { name, request, requests }
}

it.effect.each([
  ["a nonce of 0 without a balance fails 41 blocks back", 41, "0x0", null, "Failure", 1],
  ["a nonce of 0 beside a balance counts", 41, "0x0", "0x5", "0x0", 1],
  ["a nonce of 0 needs no check 40 blocks back", 40, "0x0", null, "0x0", 0],
  ["a higher nonce needs no check", 41, "0x1", null, "0x1", 0]
])("%s", ([, depth, nonce, balance, expected, checks]) =>
  Effect.gen(function*() {
    const params = [account, toHex(head - depth)]
    const answers = { eth_getTransactionCount: nonce, eth_getBalance: balance }
    const provider = providerWith("besu", answers, blockOf(head - depth))
    const upstream = new Upstream(provider, "besu", { chainId: 1 })
    yield* upstream.send({ method: "eth_blockNumber" })
    const reply = yield* upstream.send({ method: "eth_getTransactionCount", params })
    expect(reply.value ?? reply._tag).toBe(expected)
    const balanceRequests = provider.requests.filter(({ method }) => method === "eth_getBalance")
    expect(balanceRequests.map(({ params }) => params)).toEqual(Array(checks).fill(params))
  }))

it.effect.each([
  ["has deleted a block 41 blocks back, the receipt counts at once", 41, undefined, "at once"],
  ["has only deleted the receipts of an old block, the receipt counts at once", 41, [hash], "at once"],
  ["lacks a block 40 blocks back, the pool first waits for it", 40, undefined, "later"],
  ["has the old block without the transaction, the providers disagree", 41, [], "ProvidersDisagree"]
])("if a second provider %s", ([, depth, transactions, expected]) =>
  Effect.gen(function*() {
    const block = blockOf(head - depth, transactions)
    const receipt = { transactionHash: hash, blockNumber: block.number, blockHash: block.hash, status: "0x1", logs: [] }
    const costs = { gasUsed: "0x5208", effectiveGasPrice: "0x1" }
    const archive = providerWith("archive", { eth_getTransactionReceipt: { ...receipt, ...costs } }, block)
    const pruned = providerWith("erigon", { eth_getTransactionReceipt: null }, transactions ? block : null)
    const { all } = connect([pruned, archive], { chainId: 1, trustAloneAfter: 0 })
    const reading = Effect.match(Effect.timed(all({ method: "eth_getTransactionReceipt", params: [hash] })), {
      onSuccess: ([time, found]) => {
        expect(found).toMatchObject(receipt)
        return Duration.toMillis(time) < 1_000 ? "at once" : "later"
      },
      onFailure: ({ _tag }) => _tag
    })
    const fiber = yield* Effect.forkChild(reading)
    while (fiber.pollUnsafe() === undefined) yield* TestClock.adjust("10 seconds")
    expect(yield* Fiber.join(fiber)).toBe(expected)
  }).pipe(Effect.provide(Logger.layer([]))))
