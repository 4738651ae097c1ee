/**
 * Finds Ethereum's blocks in a folder of inputs of zisk-eth-client's stateless validator. Only their
 * headers are read here. `examples/evm/prover/witness.go` describes the format.
 */
import { readdirSync, readFileSync, statSync } from "node:fs"
import { join } from "node:path"
import { fromRlp, type Hex, keccak256, toRlp } from "viem"
import { BadInput } from "../Report.ts"

export interface EvmHeader {
  readonly number: number
  readonly hash: Hex
  readonly parentHash: Hex
  readonly stateRoot: Hex
  readonly gasUsed: bigint
}

export interface RecordedBlock extends EvmHeader {
  readonly path: string
  readonly parent: EvmHeader
  /** A position in the file that belongs to the root of the state trie, which every execution reads. */
  readonly rootNodeAt: number
}

/** Reads bincode. */
class Reader {
  #rest: Buffer

  constructor(bytes: Buffer) {
    this.#rest = bytes
  }

  take(length: number): Buffer {
    if (length > this.#rest.length) throw new Error("it is cut short")
    const taken = this.#rest.subarray(0, length)
    this.#rest = this.#rest.subarray(length)
    return taken
  }

  section(): Reader {
    const length = Number(this.take(8).readBigUInt64LE())
    return new Reader(this.take(8 * Math.ceil(length / 8)))
  }

  length(): number {
    const tag = this.take(1)[0]!
    return tag < 251 ? tag : this.take(2 ** (tag - 250)).readUIntLE(0, tag === 251 ? 2 : 4)
  }

  bytes(): Buffer {
    return this.take(this.length())
  }

  list(): Array<Buffer> {
    const items: Array<Buffer> = []
    for (let left = this.length(); left > 0; left--) items.push(this.bytes())
    return items
  }
}

const headerOf = (fields: ReadonlyArray<Hex>): EvmHeader => ({
  number: Number(fields[8]),
  hash: keccak256(toRlp(fields)),
  parentHash: fields[0]!,
  stateRoot: fields[3]!,
  gasUsed: fields[10] === "0x" ? 0n : BigInt(fields[10]!)
})

/** The first section begins with the length of a block in RLP, which is a long list. */
export const looksLikeBlock = (file: Buffer): boolean =>
  (file[8] === 251 || file[8] === 252) && file.length > 16 && file.readUInt32LE(4) === 0 &&
  [0xf9, 0xfa].includes(file[file[8] === 251 ? 11 : 13]!)

export interface RecordedParts {
  readonly block: Buffer
  readonly nodes: Array<Buffer>
  readonly codes: Array<Buffer>
  readonly ancestors: Array<Buffer>
}

export const partsOf = (file: Buffer): RecordedParts => {
  const reader = new Reader(file)
  const first = reader.section()
  const second = reader.section()
  const nodes = second.list()
  const codes = second.list()
  second.list()
  const ancestors = second.list()
  return { block: first.bytes(), nodes, codes, ancestors }
}

export const readBlock = (path: string, file: Buffer): RecordedBlock => {
  const { ancestors, block, nodes } = partsOf(file)
  const header = headerOf(fromRlp(block)[0] as Array<Hex>)
  const parent = ancestors.find((each) => keccak256(each) === header.parentHash)
  if (parent === undefined) throw new Error("it lacks the header of the block's parent")
  const before = headerOf(fromRlp(parent) as Array<Hex>)
  const root = nodes.find((node) => keccak256(node) === before.stateRoot)
  if (root === undefined) throw new Error("it lacks the root of the state trie")
  return { ...header, path, parent: before, rootNodeAt: root.byteOffset - file.byteOffset + (root.length >> 1) }
}

const firstLine = (error: unknown): string => String(error instanceof Error ? error.message : error).split("\n")[0]!

const attempt = <A>(complaint: string, read: () => A): A => {
  try {
    return read()
  } catch (error) {
    throw new BadInput(`${complaint}: ${firstLine(error)}`)
  }
}

/**
 * Returns the longest run of consecutive blocks in a folder, oldest first. Of two such runs, it takes
 * the earlier one. Each other file gets a note. A damaged block is an error.
 */
export const readRecordedBlocks = (folder: string, note: (line: string) => void): Array<RecordedBlock> => {
  const blocks: Array<RecordedBlock> = []
  for (const name of attempt(`cannot read the folder ${folder}`, () => readdirSync(folder)).sort()) {
    const path = join(folder, name)
    const file = attempt(`cannot read ${path}`, () => statSync(path).isFile() ? readFileSync(path) : Buffer.of())
    if (!looksLikeBlock(file)) note(`passing over ${name}: it is no recorded block`)
    else blocks.push(attempt(`replace or remove ${path}, which is damaged`, () => readBlock(path, file)))
  }
  const runs = new Map<Hex, Array<RecordedBlock>>()
  for (const block of blocks.toSorted((a, b) => a.number - b.number)) {
    runs.set(block.hash, [...runs.get(block.parentHash) ?? [], block])
  }
  const [longest] = [...runs.values()].sort((a, b) => b.length - a.length)
  if (longest === undefined) {
    throw new BadInput(
      `${folder} has no recorded block: name a folder with inputs of zisk-eth-client's stateless validator`
    )
  }
  for (const { number, path } of blocks.filter((block) => !longest.includes(block))) {
    note(
      `passing over ${path}: block ${number} does not continue blocks ${longest[0]!.number} to ${
        longest.at(-1)!.number
      }`
    )
  }
  return longest
}
