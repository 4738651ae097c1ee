/**
 * Takes `lignum rpc` to all of its limits at once, before the stand-in node of `servers.ts`.
 */
import { once } from "node:events"
import { type ClientRequest, request } from "node:http"
import { connect } from "node:net"
import { finished } from "node:stream/promises"
import { setTimeout } from "node:timers/promises"
import { maxConcurrency } from "../../src/rollup/rpc/Load.ts"
import { maxHeldBytes } from "../../src/rollup/rpc/NodeAnswer.ts"
import { maxRequestBytes, maxValues } from "../../src/rollup/rpc/RequestBody.ts"
import { maxConnections } from "../../src/rollup/rpc/RpcServer.ts"

const callOf = (method: string, ...params: ReadonlyArray<unknown>): object => ({
  jsonrpc: "2.0",
  id: 1,
  method,
  params
})

const largestAnswer = callOf("eth_getCode", Math.floor(maxHeldBytes / 1e6), "finalized")
const longAnswer = callOf("eth_getCode", 0.3, "latest")
const hangingCall = callOf("eth_call", { to: `0x${"aa".repeat(20)}` }, "finalized")

/** The requests that cost most to parse, and that the node never answers. */
const largestRequests = [
  Array(Math.floor(maxRequestBytes / (JSON.stringify(hangingCall).length + 1)) - 1).fill(hangingCall),
  callOf("eth_call", Array(maxValues / 2 - 10).fill({}), "finalized"),
  callOf("eth_call", Array(maxValues - 10).fill(1.5), "finalized")
].map((json) => JSON.stringify(json))

/**
 * Fills the connections with idle ones. Then sends the largest requests, asks for the largest answers, and fills the
 * remaining requests with answers of 300 kB. Returns how often each status was seen.
 */
export const loadToLimits = async (url: string): Promise<Record<string, number>> => {
  const statuses: Record<string, number> = {}
  const open: Array<{ destroy: () => unknown }> = []
  const send = (path: string, body: string): ClientRequest => {
    const sent = request(url + path, { method: "POST", agent: false }).on("error", () => {}).end(body)
    open.push(sent)
    return sent.on("response", ({ statusCode }) => statuses[statusCode!] = (statuses[statusCode!] ?? 0) + 1)
  }
  const read = async (path: string, json: unknown): Promise<void> => {
    const [answer] = await once(send(path, JSON.stringify(json)), "response")
    await finished(answer.resume())
  }

  const { hostname, port } = new URL(url)
  for (let count = maxConcurrency; count < maxConnections; count++) {
    const socket = connect(Number(port), hostname).on("error", () => {})
    open.push(socket)
    await once(socket, "connect")
  }
  const senders = 20
  for (const body of largestRequests) {
    const sent = Array.from({ length: senders }, (_, index) => send(index % 2 === 0 ? "/" : "/settled", body))
    const largest = [
      read("/", largestAnswer),
      read("/", [largestAnswer, { ...callOf("eth_newFilter", { toBlock: "safe" }), id: 2 }]),
      read("/settled", [largestAnswer, callOf("eth_blockNumber")])
    ]
    const others = maxConcurrency - senders - largest.length
    await Promise.all([...largest, ...Array.from({ length: others }, () => read("/settled", longAnswer))])
    for (const each of sent) each.destroy()
    await setTimeout(500)
  }
  for (const each of open) each.destroy()
  return statuses
}
