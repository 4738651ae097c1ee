/**
 * Turns JSON-RPC's headers and receipts back into the bytes that Ethereum hashes. Few providers of L1 serve those.
 */
import { Schema } from "effect"
import { concat, type Hex, keccak256, toBytes, toHex, toRlp } from "viem"

export const Bytes = Schema.TemplateLiteral(["0x", Schema.String])

export const JsonHeader = Schema.StructWithRest(
  Schema.Struct({ hash: Bytes, parentHash: Bytes, number: Bytes }),
  [Schema.Record(Schema.String, Schema.Unknown)]
)

export const JsonReceipt = Schema.Struct({
  type: Bytes,
  status: Bytes,
  cumulativeGasUsed: Bytes,
  logsBloom: Bytes,
  logs: Schema.Array(Schema.Struct({ address: Bytes, topics: Schema.Array(Bytes), data: Bytes }))
})

/** RLP writes a number without leading zeros. */
const number = (hex: Hex): Hex => BigInt(hex) === 0n ? "0x" : toHex(toBytes(BigInt(hex)))
const bytes = (hex: Hex): Hex => hex

/** In the order of the RLP. Older forks end earlier. */
const headerFields = Object.entries({
  parentHash: bytes,
  sha3Uncles: bytes,
  miner: bytes,
  stateRoot: bytes,
  transactionsRoot: bytes,
  receiptsRoot: bytes,
  logsBloom: bytes,
  difficulty: number,
  number,
  gasLimit: number,
  gasUsed: number,
  timestamp: number,
  extraData: bytes,
  mixHash: bytes,
  nonce: bytes,
  baseFeePerGas: number,
  withdrawalsRoot: bytes,
  blobGasUsed: number,
  excessBlobGas: number,
  parentBeaconBlockRoot: bytes,
  requestsHash: bytes,
  blockAccessListHash: bytes,
  slotNumber: number
})

const isBytes = Schema.is(Bytes)

export const encodeFields = (header: Readonly<Record<string, unknown>>): Hex =>
  toRlp(headerFields.flatMap(([name, encode]) => {
    const value = header[name]
    return isBytes(value) ? [encode(value)] : []
  }))

export const encodeHeader = (header: typeof JsonHeader.Type): Hex => {
  const encoded = encodeFields(header)
  if (keccak256(encoded) === header.hash) return encoded
  throw new Error(`the header ${header.hash} has fields of an unknown fork. Add them to encoding.ts`)
}

export const encodeReceipt = ({ cumulativeGasUsed, logs, logsBloom, status, type }: typeof JsonReceipt.Type): Hex => {
  const entries = logs.map(({ address, data, topics }) => [address, topics, data])
  return concat([number(type), toRlp([number(status), number(cumulativeGasUsed), logsBloom, entries])])
}

export type Frame = Hex | Buffer | ReadonlyArray<Frame>

export const bufferOf = (hex: Hex): Buffer => Buffer.from(hex.slice(2), "hex")

const contentOf = (part: Frame): Buffer => {
  if (typeof part === "string") return bufferOf(part)
  return Buffer.isBuffer(part) ? part : frames(part)
}

/** What comes before a frame's content of so many bytes. */
export const frameStart = (length: number): Buffer => {
  if (length >= 2 ** 32) throw new Error(`a frame has ${length} bytes, and the limit is 4 GiB. Cut smaller batches`)
  const start = Buffer.alloc(4)
  start.writeUInt32LE(length)
  return start
}

/** Writes each part after its length, as `frames` in `examples/sp1/statement` does. */
export const frames = (parts: ReadonlyArray<Frame>): Buffer =>
  Buffer.concat(parts.flatMap((part) => {
    const content = contentOf(part)
    return [frameStart(content.length), content]
  }))
