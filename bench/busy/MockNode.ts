/**
 * A MOCK of an EVM L2 node, on loopback. Its blocks and witnesses prove nothing.
 */
import { createHash } from "node:crypto"
import { once } from "node:events"
import { readFileSync } from "node:fs"
import { createServer, type IncomingMessage, type ServerResponse } from "node:http"
import type { AddressInfo } from "node:net"
import { join } from "node:path"
import { json } from "node:stream/consumers"
import { pipeline } from "node:stream/promises"
import { setTimeout as sleep } from "node:timers/promises"
import { toHex } from "viem"
import { packageRoot } from "../../src/platform/process/Folders.ts"

export interface ChainShape {
  /** The milliseconds between two blocks. */
  readonly period: number
  readonly gas: number
  /** The length of a block's witness as JSON. */
  readonly witnessBytes: number
  /** In milliseconds. A new connection takes one more, for TCP's handshake. */
  readonly roundTrip: number
  /** The milliseconds by which the chain is older than usual, in whole minutes. */
  readonly age?: number
}

const digits = (seed: string, length = 64): string => {
  return createHash("shake256", { outputLength: length / 2 }).update(seed).digest("hex")
}

/**
 * Has the make-up of mainnet's witnesses, so that it compresses like them: 53 % are trie nodes, which are mostly
 * hashes, and the rest is contracts' code. The code is lignum's own, and repeats only beyond gzip's window.
 */
const witnessOf = (bytes: number): object => {
  const compiled = readFileSync(join(packageRoot, "contracts/compiled.json"), "utf8")
  const code = compiled.match(/[0-9a-f]{2000,}/g)!.join("")
  const codeLength = 22_000
  const branch = (i: number): string => `0xf90151${digits(`node ${i}`, 640).replace(/.{64}/g, "a0$&")}${"80".repeat(7)}`
  const contract = (i: number): string => {
    const start = i * codeLength % (code.length - codeLength)
    // A validator sorts the parts. The counter keeps similar ones apart.
    return toHex(i, { size: 2 }) + code.slice(start, start + codeLength)
  }
  return {
    headers: [],
    state: Array.from({ length: 0.53 * bytes / branch(0).length }, (_, i) => branch(i)),
    codes: Array.from({ length: 0.47 * bytes / codeLength }, (_, i) => contract(i))
  }
}

/** A hash ends with its block's height, so the node needs no index. */
const hashAt = (height: number): string =>
  `0x${digits(`block ${height}`, 56)}${(height >>> 0).toString(16).padStart(8, "0")}`

const heightOf = (hashOrNumber: string): number => Number.parseInt(hashOrNumber.slice(2).slice(-8), 16)

export const rawBlockAt = (height: number): string => `0x${digits(toHex(height), 4_000)}`

const answerOf = (result: unknown): Buffer => Buffer.from(JSON.stringify({ jsonrpc: "2.0", id: 1, result }))

export class MockNode {
  /** The height of the newest final block. */
  final = 0
  requests = 0
  readonly connections = new Set<unknown>()
  readonly witness: Buffer
  /** The answers for some heights that have another witness. */
  readonly otherWitnesses = new Map<number, () => Iterable<string | Buffer>>()
  readonly #shape: ChainShape
  /** A whole minute, so long ago that L1 has finalized the price of every batch. */
  readonly #start = 60_000 * Math.floor(Date.now() / 60_000 - 120)
  readonly #server = createServer((request, response) => {
    this.#answer(request, response).catch(() => response.destroy())
  })

  constructor(shape: ChainShape) {
    this.#shape = shape
    this.witness = answerOf(witnessOf(shape.witnessBytes))
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  async listen(): Promise<void> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening")
  }

  close(): void {
    this.#server.close().closeAllConnections()
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { method, params: [which = ""] } = await json(request) as { method: string; params: ReadonlyArray<string> }
    const { age = 0, gas, period, roundTrip } = this.#shape
    const trips = this.connections.has(request.socket) ? 1 : 2
    this.connections.add(request.socket)
    this.requests++
    await sleep(trips * roundTrip)
    if (method === "debug_executionWitness") {
      const other = this.otherWitnesses.get(heightOf(which))
      return other === undefined ? response.end(this.witness) : pipeline(other(), response)
    }
    if (method === "debug_getRawBlock") return response.end(answerOf(rawBlockAt(heightOf(which))))
    if (method !== "eth_getBlockByNumber") {
      return response.end(JSON.stringify({ error: { message: "method not found" } }))
    }
    const height = which.startsWith("0x") ? Number(which) : this.final
    return response.end(answerOf({
      number: toHex(height),
      hash: hashAt(height),
      parentHash: hashAt(height - 1),
      stateRoot: `0x${digits(`state ${height}`)}`,
      gasUsed: toHex(gas),
      timestamp: toHex(Math.floor((this.#start - age + height * period) / 1_000))
    }))
  }
}
