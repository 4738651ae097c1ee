/**
 * An OP Stack chain whose every block a test decides. The test is its batcher, and a real op-node derives the blocks.
 *
 * A sequencer would follow the wall clock, and so could not replay a seed, or wait half an hour for L1 in a second.
 */
import { Effect } from "effect"
import { deflateSync } from "node:zlib"
import { concat, keccak256, slice, toBytes, toHex, toRlp } from "viem"
import { until } from "../../support/until.ts"
import { freeUrl, startL1 } from "./chain.ts"
import { batcher, batchInbox } from "./optimism.ts"
import { connect, wait } from "./tools.ts"

export const blockSeconds = 60
export const maxDrift = 1_800

/** The price of blobs starts high, and falls with each block. */
const l1Genesis = { timestamp: toHex(1_750_000_000), excessBlobGas: toHex(120_000_000), gasLimit: toHex(60_000_000) }

const fees = { maxFeePerGas: 10n ** 11n, maxPriorityFeePerGas: 1n }

/** A channel with one frame, which has the batch of one block. */
const channelOf = (parent, origin, transactions) => {
  const numbers = [origin.number, parent.timestamp + BigInt(blockSeconds)].map((number) => toHex(toBytes(number)))
  const batch = concat(["0x00", toRlp([parent.hash, numbers[0], origin.hash, numbers[1], transactions])])
  const data = deflateSync(toBytes(toRlp(batch)))
  return concat([
    "0x00",
    slice(keccak256(batch), 0, 16),
    "0x0000",
    toHex(data.length, { size: 4 }),
    toHex(data),
    "0x01"
  ])
}

export const startDrivenChain = Effect.fnUntraced(function*(alloc, urls = undefined) {
  const [l1Url, ...own] = urls ?? (yield* Effect.all([freeUrl, freeUrl, freeUrl]))
  const chain = yield* startL1(l1Url, { alloc, blockSeconds, l1Genesis, poll: "50ms" })
  const { execution, files, opNode } = yield* chain.startNode("driven", ...own)
  const { owner: l1 } = chain
  const l2 = connect(execution, 6, chain.l2Chain)
  yield* l1.rpc("anvil_removeBlockTimestampInterval")
  yield* l1.rpc("evm_setAutomine", false)
  let { origin } = chain

  /** Sends a transaction for L1's next block. */
  const sendToL1 = (account, transaction) =>
    wait(l1.sendTransaction({ account, gas: 3_000_000n, ...fees, ...transaction }))

  const mineL1 = Effect.fnUntraced(function*(seconds) {
    const { timestamp } = yield* wait(l1.getBlock())
    yield* l1.rpc("evm_mine", Number(timestamp) + seconds)
  })
  yield* mineL1(blockSeconds)

  /**
   * Makes a block with these transactions, which may be signed, or with none if its origin is too old. The block takes
   * the next origin once that is old enough. Its batch is in a new L1 block, which comes `l1Seconds` after the last
   * one.
   */
  const makeBlock = Effect.fnUntraced(function*(transactions, l1Seconds = blockSeconds, sender = batcher.account) {
    const parent = yield* wait(l2.getBlock())
    const time = parent.timestamp + BigInt(blockSeconds)
    const next = yield* wait(l1.getBlock({ blockNumber: origin.number + 1n }))
    if (next.timestamp <= time) origin = next
    const first = yield* wait(l2.getTransactionCount(l2.account))
    const sign = (transaction, i) => {
      if (typeof transaction === "string") return Effect.succeed(transaction)
      const terms = { chainId: l2.chain.id, nonce: first + i, gas: 1_000_000n, ...transaction.gasPrice ? {} : fees }
      return wait(l2.account.signTransaction({ ...terms, ...transaction }))
    }
    const signed = yield* Effect.forEach(time - origin.timestamp > maxDrift ? [] : transactions, sign)
    yield* sendToL1(sender, { to: batchInbox, data: channelOf(parent, origin, signed) })
    yield* mineL1(l1Seconds)
    const derived = async () => {
      const json = await l2.request({ method: "eth_getBlockByNumber", params: [toHex(parent.number + 1n), true] })
      // viem reads no nonce above 2^53.
      return l2.chain.formatters.block.format({
        ...json,
        transactions: json.transactions.map((it) => ({ ...it, nonce: undefined }))
      })
    }
    const block = yield* until(`op-node has derived block ${parent.number + 1n}`, derived, {
      every: "40 millis",
      within: "2 minutes"
    })
    return { ...block, origin, signed }
  })

  /** Waits until op-node takes all blocks as final. */
  const finalize = Effect.gen(function*() {
    for (let i = 0; i < 3; i++) yield* mineL1(blockSeconds)
    const last = yield* wait(l2.getBlockNumber())
    yield* until("the last block is final", async () => (await l2.getBlock({ blockTag: "finalized" })).number === last)
  })
  return { ...chain, files, finalize, l1, l2, makeBlock, sendToL1, urls: [execution, opNode, l1Url] }
})
