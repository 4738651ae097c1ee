/** An invented OP Stack chain for the program `op-stack`. Its range program is a STAND-IN that commits its input. */
import { concat, keccak256, numberToBytes, pad, size, toHex, toRlp } from "viem"
import { childOf, genesis } from "./headers.ts"

export const configuration = keccak256(toHex("the chain's configuration"))

const frames = (...parts) =>
  concat(["0x", ...parts.flatMap((part) => [toHex(numberToBytes(size(part), { size: 4 }).toReversed()), part])])

/** As bincode writes a number and a hash. */
const u64 = (number) => toHex(numberToBytes(number, { size: 8 }).toReversed())
const withLength = (hash) => concat([u64(32), hash])

/** The program reads only the first and the eleventh field of a header. */
const headerAfter = (parentHash, gas) => toRlp([parentHash, ...Array(9).fill("0x"), toHex(gas, { size: 2 })])

const outputOf = ({ stateRoot, transactionsRoot }) => concat([pad("0x0"), stateRoot, pad("0x0"), transactionsRoot])

/** Each batch has one block of L2, and sees one more block of L1. */
export const opStackChain = (length) => {
  let parent = genesis()
  return Array.from({ length }, (_, i) => {
    const gas = 21_000 + i
    const l2 = headerAfter(parent.transactionsRoot, gas)
    const l1 = headerAfter(parent.inbox, 1_000)
    const header = {
      ...childOf(parent, { gas, stateRoot: keccak256(toHex(i)), transactionsRoot: keccak256(l2) }),
      inbox: keccak256(l1)
    }
    const [before, after] = [parent, header].map(outputOf)
    const outputs = concat([
      ...[header.inbox, keccak256(before), keccak256(after)].map(withLength),
      u64(i + 1),
      withLength(configuration)
    ])
    const witness = { parent, header, data: frames(outputs, before, after, frames(l2), frames(l1)) }
    parent = header
    return witness
  })
}
