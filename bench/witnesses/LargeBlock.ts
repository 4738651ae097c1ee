/**
 * A MOCK of the witness of a block that calls many contracts of the largest size. Its parts come unsorted, as geth's
 * do, and are made on demand. Their digits are random, which is the most work for gzip.
 */
import { Array } from "effect"
import { createHash, hash } from "node:crypto"

/** The digits of a contract under Amsterdam, and of a full branch of the trie. */
const codeDigits = 131_072
const nodeDigits = 1_064

const nodesPerContract = 3

/** Parts repeat these digits only beyond gzip's window. */
const pool = Buffer.from(createHash("shake256", { outputLength: 2 ** 20 }).update("pool").digest("hex"))

/** Each part begins with its number, so the sorted order is known without a sort. */
function* listOf(numbers: ReadonlyArray<number>, digits: number): Generator<string | Buffer> {
  for (const [i, number] of numbers.entries()) {
    const start = number * 150_001 % (pool.length - digits)
    yield `${i > 0 ? "," : ""}"0x${number.toString(16).padStart(8, "0")}`
    yield pool.subarray(start, start + digits - 8)
    yield "\""
  }
}

const inOrder = (count: number): ReadonlyArray<number> => Array.range(0, count - 1)

const shuffled = (count: number, seed: number): ReadonlyArray<number> => {
  const keyed = inOrder(count).map((number) => ({ number, key: hash("sha256", `${seed} ${number}`) }))
  return keyed.toSorted((one, other) => one.key < other.key ? -1 : 1).map(({ number }) => number)
}

export class LargeBlock {
  readonly #contracts: number
  readonly #seed: number

  /** @param bytes the least length of the JSON */
  constructor(bytes: number, seed: number) {
    this.#contracts = Math.ceil(bytes / (codeDigits + nodesPerContract * nodeDigits))
    this.#seed = seed
  }

  /** The node's answer to `debug_executionWitness`. */
  *answer(): Generator<string | Buffer> {
    yield `{"jsonrpc":"2.0","id":1,"result":{"state":[`
    yield* listOf(shuffled(nodesPerContract * this.#contracts, this.#seed), nodeDigits)
    yield `],"codes":[`
    yield* listOf(shuffled(this.#contracts, this.#seed), codeDigits)
    yield `],"headers":[]}}`
  }

  /** The hash that the file of a batch with only this block must have. */
  sha256(rawBlock: string): string {
    const file = createHash("sha256").update(`[{"block":"${rawBlock}","witness":{"headers":[],"codes":[`)
    for (const bytes of listOf(inOrder(this.#contracts), codeDigits)) file.update(bytes)
    file.update(`],"state":[`)
    for (const bytes of listOf(inOrder(nodesPerContract * this.#contracts), nodeDigits)) file.update(bytes)
    return `0x${file.update(`],"keys":[]}}]`).digest("hex")}`
  }
}
