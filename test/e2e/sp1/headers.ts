/** Keccak headers as the node sends them to a command. */
import { Schema } from "effect"
import { keccak256, pad, toHex } from "viem"
import { Header } from "../../../src/domain/Block.ts"

const decode = Schema.decodeUnknownSync(Schema.toCodecJson(Header))
const zero = pad("0x0")

export const hashOf = (header) => decode(header).hash

export const genesis = (stateRoot = zero, transactionsRoot = zero) => ({
  hashing: "keccak256",
  parentHash: zero,
  number: 0,
  stateRoot,
  transactionsRoot,
  inbox: zero,
  proverGasUsed: "0",
  proverPrice: "12345678901234567890",
  proverFees: "0",
  signalMultiplier: "1000000",
  timestamp: "1800000000"
})

export const childOf = (parent, { gas, stateRoot, transactionsRoot }) => ({
  ...parent,
  parentHash: hashOf(parent),
  number: parent.number + 1,
  stateRoot,
  transactionsRoot,
  proverGasUsed: String(gas),
  proverFees: String(BigInt(gas) * BigInt(parent.proverPrice))
})

/** The witnesses of a chain of the program `counter`, with one block for each string of bytes. */
export const counterChain = (blocks) => {
  let parent = genesis()
  return blocks.map((bytes) => {
    const stateRoot = pad(toHex(bytes.reduce((sum, byte) => sum + BigInt(byte), BigInt(parent.stateRoot))))
    const header = childOf(parent, { gas: bytes.length, stateRoot, transactionsRoot: keccak256(bytes) })
    const witness = { parent, header, data: toHex(bytes) }
    parent = header
    return witness
  })
}
