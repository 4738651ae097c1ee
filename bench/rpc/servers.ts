/**
 * One server of `bench rpc`, in a process of its own: `node servers.ts ROLE [NODE_URL]`. It sends its URL to its parent,
 * and answers each message with its CPU time and its peak memory.
 *
 * The L2 node is a STAND-IN that does no work, so the proxies' own cost shows. L1's reading is a STAND-IN too.
 */
import { Effect } from "effect"
import { once } from "node:events"
import { Agent, createServer, request, type RequestListener } from "node:http"
import type { AddressInfo } from "node:net"
import { Readable } from "node:stream"
import { urlToHttpOptions } from "node:url"
import { toHex32 } from "../../src/domain/Hash.ts"
import { genesisBatch } from "../../src/domain/source/Batch.ts"
import { ProverPrice } from "../../src/domain/Amount.ts"
import { startRpc } from "../../src/rollup/rpc/StartRpc.ts"
import { cpuTime } from "../Report.ts"

const hash = toHex32(492n)
const block = { number: "0x1ec", hash, parentHash: hash }
const receipt = { blockNumber: block.number, blockHash: hash, logs: [], logsBloom: `0x${"0".repeat(512)}` }
const megabyte = Buffer.alloc(1e6, "a")

/** Yields the text of a reply of so many megabytes. In a batch, it is the first and only reply. */
function* largeAnswer(id: unknown, megabytes: number, isBatch: boolean): Generator<Buffer | string> {
  yield `${isBatch ? "[" : ""}{"jsonrpc":"2.0","id":${id},"result":"`
  for (let sent = 0; sent < megabytes; sent++) yield megabyte.subarray(0, 1e6 * (megabytes - sent))
  yield isBatch ? `"}]` : `"}`
}

const resultOf = (method: string): unknown =>
  method.startsWith("eth_getBlock") ? block : method.endsWith("Receipt") ? receipt : "0x1"

/** Answers `eth_getCode` with as many megabytes as its address says, and never answers `eth_call`. */
const standInNode: RequestListener = (incoming, response) => {
  let body = ""
  incoming.on("data", (chunk) => body += chunk).on("end", () => {
    const json = JSON.parse(body)
    const isBatch = Array.isArray(json)
    const { id, method, params } = isBatch ? json[0] : json
    response.setHeader("content-type", "application/json")
    if (method === "eth_getCode")
      Readable.from(largeAnswer(id, Number(params[0]), isBatch), { objectMode: false }).pipe(response)
    else if (method !== "eth_call") response.end(JSON.stringify({ jsonrpc: "2.0", id, result: resultOf(method) }))
  })
}

const bareProxy = (nodeUrl: URL): RequestListener => {
  const { hostname, port } = urlToHttpOptions(nodeUrl)
  const agent = new Agent({ keepAlive: true })
  return (incoming, response) => {
    const sent = request({ hostname, port, agent, method: "POST", headers: incoming.headers }, (answer) => {
      answer.pipe(response.writeHead(answer.statusCode!, answer.headers))
    })
    incoming.pipe(sent)
  }
}

const listen = async (listener: RequestListener): Promise<void> => {
  const server = createServer({ keepAliveTimeout: 600_000 }, listener).listen(0, "127.0.0.1")
  await once(server, "listening")
  process.send!(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
}

const serveLignum = Effect.fnUntraced(function*(nodeUrl: URL) {
  const start = { height: 492, hash, parentHash: hash, stateRoot: hash, gas: 0n, timestamp: 0n }
  const { header } = genesisBatch(start, ProverPrice.make(1n))
  const reading = { l1Block: { number: 1n, hash, timestamp: 0n }, header }
  const { url } = yield* startRpc({
    nodeUrl,
    readOpenHeader: () => Effect.succeed(reading),
    listen: { host: "127.0.0.1", port: 0 },
    hostNames: []
  })
  process.send!(url)
  return yield* Effect.never
})

export interface Usage {
  readonly cpuMillis: number
  readonly peakMiB: number
}

process.on("disconnect", () => process.exit())
process.on("message", () => {
  process.send!({ cpuMillis: cpuTime(), peakMiB: process.resourceUsage().maxRSS / 1_024 } satisfies Usage)
})

const [role, nodeUrl] = process.argv.slice(2)
if (role === "node") await listen(standInNode)
else if (role === "bare") await listen(bareProxy(new URL(nodeUrl!)))
else await serveLignum(new URL(nodeUrl!)).pipe(Effect.scoped, Effect.runPromise)
