/** A STAND-IN for an EVM node that can fork and lag. Like geth, it still finds the blocks of dropped forks by their hashes. */
import { Effect, Layer } from "effect"
import { once } from "node:events"
import { createServer } from "node:http"
import { keccak256, toHex } from "viem"
import { Header } from "../../../src/domain/Block.ts"
import { genesisBatch } from "../../../src/domain/source/Batch.ts"
import { openSource } from "../../../src/rollup/sources/openSource.ts"
import * as NodeServices from "@effect/platform-node/NodeServices"

/** Each block has one transaction. */
export const blockOf = (fork, height) => ({
  height,
  hash: keccak256(toHex(`block ${height} of ${fork}`)),
  transaction: keccak256(toHex(`transaction ${height} of ${fork}`))
})

/** The blocks of a chain that leaves another one after a height. */
export const forkOf = (name, chain, after, length) =>
  Array.from({ length }, (_, height) => height <= after ? chain[height] : blockOf(name, height))

export const trueChain = forkOf("the true chain", [], -1, 1_000)

const genesis = genesisBatch({ ...trueChain[0], stateRoot: trueChain[0].hash, timestamp: 0n }, 1n).header

/** The batches of the true chain, each of three blocks. */
export const batches = [{ header: genesis, height: 0 }]
for (let number = 1; 3 * number < trueChain.length; number++) {
  const { hash, height } = trueChain[3 * number]
  const parentHash = batches.at(-1).header.hash
  const header = new Header({ ...genesis, number, parentHash, transactionsRoot: hash, timestamp: BigInt(height) })
  batches.push({ header, height })
}

const jsonOf = (block) =>
  block === undefined ? null : {
    number: toHex(block.height),
    hash: block.hash,
    parentHash: block.hash,
    stateRoot: block.hash,
    gasUsed: "0x0",
    timestamp: toHex(block.height)
  }

export const startModelNode = Effect.gen(function*() {
  const seen = new Map()
  const node = {
    chain: [],
    /** Each request as `{ body, headers, method, url }`. */
    requests: [],
    /** Runs before each call is answered. */
    onCall: () => {},
    /** May answer a request in the node's place, and then returns true. */
    intercept: () => false,
    follow: (chain) => {
      node.chain = chain
      for (const block of chain) seen.set(block.hash, block).set(block.transaction, block)
    }
  }
  const at = (tag) => tag.startsWith("0x") ? node.chain[Number(tag)] : node.chain.at(-1)
  const known = (hash, field) => seen.get(hash)?.[field] === hash ? seen.get(hash) : undefined
  const methods = {
    eth_chainId: () => "0x385",
    eth_getBlockByNumber: ([tag]) => jsonOf(at(tag)),
    eth_getBlockByHash: ([hash]) => jsonOf(known(hash, "hash")),
    eth_getTransactionReceipt: ([hash]) => {
      const block = known(hash, "transaction")
      return block ? { blockNumber: toHex(block.height), blockHash: block.hash } : null
    },
    // A "balance" is the hash of the block that it was read at.
    eth_getBalance: ([, tag]) => at(tag)?.hash ?? null
  }
  const reply = (call) => {
    node.onCall(call)
    return { jsonrpc: "2.0", id: call.id, result: (methods[call.method] ?? ((params) => params))(call.params) }
  }
  const server = createServer(async (request, response) => {
    const body = Buffer.concat(await Array.fromAsync(request)).toString()
    const { headers, method, url } = request
    node.requests.push({ body, headers, method, url })
    if (node.intercept(request, response, body)) return
    const json = JSON.parse(body)
    response.setHeader("content-type", "application/json")
    response.end(JSON.stringify(Array.isArray(json) ? json.map(reply) : reply(json)))
  })
  yield* Effect.promise(() => once(server.listen(0, "127.0.0.1"), "listening"))
  yield* Effect.addFinalizer(() => Effect.sync(() => server.close().closeAllConnections()))
  node.url = `http://127.0.0.1:${server.address().port}`
  node.source = yield* Effect.provide(openSource({ kind: "evm" }, node.url), yield* Layer.build(NodeServices.layer))
  node.follow(trueChain)
  return node
})

export const call = (method, ...params) => ({ jsonrpc: "2.0", id: 1, method, params })

export const post = (url, json, headers = {}) =>
  Effect.promise(async () => {
    const body = typeof json === "string" || json instanceof Buffer ? json : JSON.stringify(json)
    const answer = await fetch(url, {
      method: "POST",
      body,
      headers: { "content-type": "application/json", ...headers },
      redirect: "manual"
    })
    const text = await answer.text()
    return { status: answer.status, headers: answer.headers, text, json: text && JSON.parse(text) }
  })
