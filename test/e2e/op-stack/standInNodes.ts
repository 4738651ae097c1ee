/**
 * One STAND-IN for op-geth, op-node and L1, for sizes that a local chain would need hours to reach. L2 has six blocks
 * for each one of L1, and its batcher posts them all at once.
 */
import { Effect } from "effect"
import { once } from "node:events"
import { createServer } from "node:http"
import { Readable } from "node:stream"
import { concat, keccak256, pad, toHex, toRlp, zeroHash } from "viem"
import { encodeFields } from "../../../examples/op-stack/encoding.ts"

export const l1Headers = (count) => {
  const headers = []
  for (let number = 0; number < count; number++) {
    const header = { parentHash: headers.at(-1)?.hash ?? zeroHash, number: toHex(number) }
    headers.push({ ...header, hash: keccak256(encodeFields(header)) })
  }
  return headers
}

/**
 * `codes` yields the code in each block's witness. Returns the source's three URLs, and the headers that it asks for.
 */
export const startStandInNodes = Effect.fnUntraced(function*({ codes = () => [], posted }) {
  const l1 = l1Headers(posted + 1)
  const askedHeaders = []
  const record = (number, height) => ({
    l1Block: { number, hash: l1[number].hash },
    safeHead: { number: height, hash: pad(toHex(height)) }
  })
  const first = record(0, 0)
  const last = record(posted, 6 * posted)
  const l1Info = (height) =>
    concat(["0x7e", toRlp([concat([pad("0x", { size: 100 }), l1[Math.floor(height / 6)].hash])])])
  const methods = {
    optimism_rollupConfig: () => ({ genesis: { l1: first.l1Block, l2: first.safeHead } }),
    optimism_syncStatus: () => ({
      finalized_l1: last.l1Block,
      finalized_l2: last.safeHead,
      unsafe_l2: { hash: zeroHash, number: last.safeHead.number + 7 }
    }),
    optimism_safeHeadAtL1Block: (number) => Number(number) < posted ? first : last,
    eth_getBlockByNumber: (at) => ({
      hash: pad(at),
      parentHash: pad(toHex(at - 1)),
      stateRoot: zeroHash,
      gasUsed: "0x0",
      timestamp: toHex(2 * at)
    }),
    debug_getRawBlock: (at) => toRlp([[], [l1Info(Number(at))]]),
    eth_getBlockReceipts: () => [],
    eth_getBlockByHash: (hash) => {
      askedHeaders.push(hash)
      return l1.find((header) => header.hash === hash)
    }
  }
  function* witness() {
    yield `{"result":{"state":[],"headers":[],"codes":["0x"`
    for (const code of codes()) yield `,"${code}"`
    yield "]}}"
  }
  const server = createServer(async (request, response) => {
    const { method, params } = JSON.parse(Buffer.concat(await request.toArray()))
    if (method === "debug_executionWitness") Readable.from(witness()).pipe(response)
    else response.end(JSON.stringify({ result: methods[method](...params) }))
  })
  yield* Effect.addFinalizer(() => Effect.sync(() => server.close().closeAllConnections()))
  yield* Effect.promise(() => once(server.listen(0, "127.0.0.1"), "listening"))
  return { askedHeaders, l1, urls: Array(3).fill(`http://127.0.0.1:${server.address().port}`) }
})
