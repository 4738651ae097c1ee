/**
 * The script with which an EVM node adds up one transaction's calls of precompiles.
 *
 * geth's `callTracer` returns the input of every call. A call costs about 100 gas however long its input is, so one
 * transaction could make that answer 100 GB long, and no validator would ever get past its block. This script returns
 * a few numbers instead.
 *
 * geth also copies each input for a script, and ends a request after 30 seconds. So the script gives up at a limit of
 * input. Execution alone decides whether a transaction reaches that limit, so all validators agree.
 */
import { Record } from "effect"
import { toHex } from "viem/utils"
import type { Bytes32 } from "../../domain/Hash.ts"
import type { GasSchedule } from "../../domain/source/Surcharge.ts"

/**
 * The precompiles' addresses, by their names in EIP-7910. Each is a counter of the gas that its calls have used,
 * including failed and reverted ones.
 */
export const precompiles: Readonly<Record<string, number>> = {
  ECREC: 0x01,
  SHA256: 0x02,
  RIPEMD160: 0x03,
  ID: 0x04,
  MODEXP: 0x05,
  BN254_ADD: 0x06,
  BN254_MUL: 0x07,
  BN254_PAIRING: 0x08,
  BLAKE2F: 0x09,
  KZG_POINT_EVALUATION: 0x0a,
  BLS12_G1ADD: 0x0b,
  BLS12_G1MSM: 0x0c,
  BLS12_G2ADD: 0x0d,
  BLS12_G2MSM: 0x0e,
  BLS12_PAIRING_CHECK: 0x0f,
  BLS12_MAP_FP_TO_G1: 0x10,
  BLS12_MAP_FP2_TO_G2: 0x11,
  P256VERIFY: 0x100
}

/** Why an EVM node could not count by a schedule, or why any transaction could avoid it. */
export const faultOfEvmSchedule = ({ BULK_CALLS = 0, ...rates }: GasSchedule): string | undefined => {
  const unknown = Object.keys(rates).find((name) => !Object.hasOwn(precompiles, name))
  const highest = Math.max(...Object.values(rates))
  if (unknown !== undefined)
    return `the source evm has no counter ${unknown}. It has BULK_CALLS, ${Object.keys(precompiles).join(", ")}`
  if (BULK_CALLS >= highest) return undefined
  return `a transaction could avoid its surcharge by passing long inputs to its calls. Give BULK_CALLS the highest rate, ${highest}`
}

/** Returns a precompile's 20-byte address from its number. */
export const addressOf = (precompile: number): string => toHex(precompile, { size: 20 })

/** The gas that each successful call adds for its opcode, because BLAKE2F can work for no gas at all. */
export const callGas = 100

/** The maximum bytes of input that the calls of one transaction may pass before the script gives up. */
export const maxCallInput = 16 * 2 ** 20

/** The script's error or result has these words if it has given up. */
export const bulkMark = "lignum: bulk calls"

/** The precompiles' EIP-7910 names, by their lowercase addresses. */
export const nameByAddress: Readonly<Record<string, string>> = Record.mapEntries(
  precompiles,
  (precompile, name) => [addressOf(precompile), name]
)

/**
 * Returns the tracer script. A precompile calls nothing, so its `exit` is the next event after its `enter`.
 *
 * An error in `enter` ends geth's trace. Other clients continue, so the result reports it too.
 *
 * @param check statements that run before the result
 */
const counterWith = (check: string): string => `{
  names: ${JSON.stringify(nameByAddress)},
  counts: {},
  input: 0,
  enter: function (frame) {
    this.input += frame.getInput().length
    if (this.input > ${maxCallInput}) throw "${bulkMark}"
    this.callee = frame.getType() === "SELFDESTRUCT" ? undefined : this.names[toHex(frame.getTo())]
  },
  exit: function (frame) {
    if (this.callee === undefined) return
    this.counts[this.callee] = (this.counts[this.callee] || 0) + frame.getGasUsed() + (frame.getError() ? 0 : ${callGas})
    this.callee = undefined
  },
  fault: function () {},
  result: function (ctx) {
    ${check}
    return this.input > ${maxCallInput} ? { "${bulkMark}": 1 } : this.counts
  }
}`

export const callCounter: string = counterWith("")

/**
 * Returns the tracer script for one transaction, which also fails if the transaction ran in another block. The request
 * identifies no block, and a stale backend may use a replaced one.
 */
export const callCounterIn = (block: Bytes32): string =>
  counterWith(`if (ctx.blockHash && toHex(ctx.blockHash) !== "${block}") throw "the transaction is in another block"`)
