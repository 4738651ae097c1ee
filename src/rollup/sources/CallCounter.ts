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

/** By their names in EIP-7910. Each counts the gas that its calls have used, also those that fail or are reverted. */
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

export const addressOf = (precompile: number): string => toHex(precompile, { size: 20 })

/** The most bytes that the calls of one transaction may pass. */
export const mostCallInput = 16 * 2 ** 20

/** The script's error has these words if it has given up. */
export const bulkMark = "lignum: bulk calls"

const nameByAddress = Record.mapEntries(precompiles, (precompile, name) => [addressOf(precompile), name])

/** A precompile calls nothing, so its `exit` is the next event after its `enter`. */
export const callCounter = `{
  names: ${JSON.stringify(nameByAddress)},
  counts: {},
  input: 0,
  add: function (name, gas) {
    if (name !== undefined) this.counts[name] = (this.counts[name] || 0) + gas
  },
  enter: function (frame) {
    this.input += frame.getInput().length
    if (this.input > ${mostCallInput}) throw "${bulkMark}"
    this.callee = this.names[toHex(frame.getTo())]
  },
  exit: function (frame) {
    if (this.callee !== undefined) this.add(this.callee, frame.getGasUsed())
    this.callee = undefined
  },
  fault: function () {},
  result: function (transaction) {
    if (transaction.to) this.add(this.names[toHex(transaction.to)], transaction.gasUsed)
    return this.counts
  }
}`
