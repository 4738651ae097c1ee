/** A STAND-IN for an L2 node, with a block every 45 seconds. It serves headers, and no witnesses. */
import { hash } from "node:crypto"
import { once } from "node:events"
import { createServer } from "node:http"
import { json } from "node:stream/consumers"
import { toHex } from "viem/utils"

const blockTime = 45
const wordOf = (text) => `0x${hash("sha256", text)}`

export class MockChain {
  blocks = []
  /** The node has pruned the blocks before this one. */
  oldest = 0
  finalUpTo = Infinity
  isIdle = false
  /** The gas of each new block. */
  gas = 5_000_000
  #made = 0
  #now
  #server = createServer({ keepAliveTimeout: 120_000 }, (request, response) => {
    json(request).then(({ id, method, params }) => {
      const result = this.#answer(method, params)
      const answer = result === undefined ? { error: { code: -32601, message: "Method not found" } } : { result }
      response.setHeader("content-type", "application/json").end(JSON.stringify({ jsonrpc: "2.0", id, ...answer }))
    }, () => response.destroy())
  })

  constructor(now) {
    this.#now = now
    for (let age = 200; age > 0; age--) this.add(now() - blockTime * age)
  }

  get height() {
    return this.blocks.length - 1
  }

  async listen() {
    await once(this.#server.listen(0, "127.0.0.1"), "listening")
    return `http://127.0.0.1:${this.#server.address().port}`
  }

  close() {
    this.#server.close().closeAllConnections()
  }

  add(time = this.#now()) {
    this.blocks.push({
      number: toHex(this.blocks.length),
      hash: wordOf(`block ${++this.#made}`),
      parentHash: this.blocks.at(-1)?.hash ?? wordOf("genesis"),
      stateRoot: wordOf(`state ${this.#made}`),
      gasUsed: toHex(this.gas),
      gasLimit: toHex(30_000_000),
      timestamp: toHex(time)
    })
  }

  /** Makes the blocks that are due. A long jump of the clock counts as a pause. */
  grow() {
    if (this.isIdle) return
    const due = () => Number(this.blocks.at(-1).timestamp) + blockTime
    if (due() < this.#now() - 600) this.add()
    while (due() <= this.#now()) this.add(due())
  }

  /** Replaces the blocks from a height on. */
  rollBack(height) {
    for (const { timestamp } of this.blocks.splice(height)) this.add(Number(timestamp))
  }

  /** @param name a tag, a number or a hash */
  block(name) {
    const final = Math.min(this.height, this.finalUpTo)
    const tags = { earliest: this.oldest, finalized: final, latest: this.height, safe: final }
    const height = tags[name] ??
      (name.length === 66 ? this.blocks.findIndex(({ hash }) => hash === name) : Number(name))
    return height < this.oldest ? null : this.blocks[height] ?? null
  }

  #answer(method, params) {
    if (method.startsWith("eth_getBlockBy")) return this.block(params[0])
    return { eth_blockNumber: toHex(this.height), eth_chainId: "0x539", web3_clientVersion: "stand-in" }[method]
  }
}
