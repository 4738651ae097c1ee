/** Contracts that spend their gas on one kind of work. They are in the genesis, so that no calldata dilutes it. */
import { concat, getAddress, maxUint256, size, toHex } from "viem"
import { gasCap } from "../../../src/domain/outbox/TransactionSize.ts"
import { samples } from "../sp1/precompiles.ts"
import { assemble } from "./transactions.ts"

/** A loop ends when less is left, so that its last call still gets all the gas that it needs. */
export const spareGas = 1_000_000n

/** Runs `before`, and then repeats `body` at least once. */
export const loop = (body, before = []) => {
  const start = before.length === 0 ? "0x" : assemble(before)
  return concat([start, assemble("JUMPDEST", body, spareGas, "GAS", "GT", size(start), "JUMPI", "STOP")])
}

export const staticCall = (target, length, gas = "GAS") => [
  "PUSH0",
  "PUSH0",
  length,
  "PUSH0",
  target,
  gas,
  "STATICCALL",
  "POP"
]

/** The input is the end of the contract's own code. */
export const calling = ({ input, target }, gas = "GAS") => {
  const offset = 0x100
  const code = loop(staticCall(target, size(input), gas), [size(input), offset, "PUSH0", "CODECOPY"])
  return concat([code.padEnd(2 + 2 * offset, "0"), input])
}

const times = (count, words) => Array(count).fill(words)
const large = maxUint256 - 4n
const half = 2n ** 128n + 51n
const unary = (opcode, ...operands) =>
  loop(times(100, [...times(operands.length, `DUP${operands.length}`), opcode, "POP"]), operands)

const addressOf = (number) => getAddress(toHex(number, { size: 20 }))
const firstFull = 0xf00000
const fullContracts = 100

const contract = (code) => ({ balance: "0x0", nonce: "0x1", code })

/** Each has the most code that a fork allows, and all of it is jump targets. */
export const fullAccounts = (bytes) =>
  Object.fromEntries(Array.from({ length: fullContracts }, (_, i) => {
    return [addressOf(firstFull + i), contract(`0x00${"5b".repeat(bytes - 3)}${toHex(i, { size: 2 }).slice(2)}`)]
  }))
const full = Object.entries(fullAccounts(24_576))

const bystander = 0xb0b

/** Appends code that `condition` skips. `body` gets its own offset, which must stay below 256. */
const guarded = (start, condition, body) => {
  const skip = (end) => assemble(condition, end, "JUMPI")
  const codeFor = (end) => concat([skip(end), body(size(start) + size(skip(end)))])
  return concat([start, codeFor(size(start) + size(codeFor(1))), assemble("JUMPDEST")])
}

/**
 * Calls itself while it has gas, and fills transient storage in the frames from a depth of about 250 on. ethrex copies
 * each entry once for every frame that returns. The depth grows with the transaction's gas, of which little is used.
 */
const deepStores = () => {
  const callItself = () => assemble(times(4, "PUSH0"), "ADDRESS", "GAS", "DELEGATECALL", "POP")
  const firstKey = assemble(2 ** 32, "MUL")
  const store = ["GAS", "DUP2", "ADD", "DUP1", "TSTORE"]
  const fill = (at) =>
    concat([firstKey, assemble("JUMPDEST", times(4, store), 1_000, "GAS", "GT", at + size(firstKey), "JUMPI")])
  const descent = guarded(assemble("GAS"), ["DUP1", 20_000, "GT"], callItself)
  return guarded(descent, [330_000, "DUP2", "GT"], fill)
}

/** What no call of a precompile shows. */
export const opcodeLoads = {
  jumpdest: loop(times(1_000, "JUMPDEST")),
  keccak: unary("KECCAK256", 0, 0),
  "keccak-long": unary("KECCAK256", 2_000, 0),
  div: unary("DIV", half, large),
  smod: unary("SMOD", half, large >> 1n),
  addmod: unary("ADDMOD", half, large, large),
  mulmod: unary("MULMOD", half, large, large),
  exp: unary("EXP", large, large),
  mcopy: loop(times(20, [20_000, "PUSH0", 1, "MCOPY"])),
  blockhash: loop(times(100, [1, "NUMBER", "SUB", "BLOCKHASH", "POP"])),
  "empty-calls": loop(times(10, staticCall(bystander, 0))),
  "much-code": assemble(full.map(([address]) => [address, "EXTCODESIZE", "POP"])),
  "long-calls": loop(staticCall(bystander, 100_000)),
  "long-precompile-calls": loop(staticCall(0x01, 100_000, 0)),
  "large-calls": assemble(full.map(([address]) => staticCall(address, "PUSH0"))),
  "deep-stores": deepStores()
}

const codes = {
  idle: "0x00",
  ...Object.fromEntries(Object.entries(samples).map(([name, sample]) => [name, calling(sample)])),
  ...opcodeLoads
}

export const loadNames = Object.keys(codes)

const addressOfLoad = (name) => addressOf(0xc05700 + loadNames.indexOf(name))

export const costlyAccounts = Object.fromEntries([
  ...full,
  [addressOf(bystander), contract("0x00")],
  ...loadNames.map((name) => [addressOfLoad(name), contract(codes[name])])
])

/**
 * A transaction that spends about so much gas on a load, or what one round of it takes. `most` is the chain's limit.
 */
export const load = (name, gas, most = gasCap) => ({
  to: addressOfLoad(name),
  gas: name === "deep-stores" ? most : 21_000n + spareGas + gas
})

const callNames = Object.keys(samples)

export const randomLoad = ({ integer }) => load(callNames[integer(callNames.length)], BigInt(integer(100_000)))
