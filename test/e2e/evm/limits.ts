/**
 * Transactions whose sizes and numbers are just below, at or just above a limit: of the protocol, or of a library's
 * type. The chain's client decides which of them are valid.
 *
 * A limit is a function of a step, which is -1, 0 or 1, and of the next block's `baseFee`, `blobFee`, `gasLimit`,
 * `chainId`, and the sender's `nonce` and `balance`.
 */
import { keccak256, pad, toHex } from "viem"
import { privateKeyToAddress } from "viem/accounts"
import { assemble } from "./transactions.ts"

const [richKey, wornKey] = ["rich", "worn"].map((name) => keccak256(toHex(name)))
export const rich = { privateKey: richKey, address: privateKeyToAddress(richKey) }

/** Stores what a contract can learn about fees, so that a wrong one changes the state root. */
export const recorder = pad("0xfee5", { size: 20 })
const facts = ["GASPRICE", "BASEFEE", "BLOBBASEFEE", ["CALLER", "BALANCE"], ["COINBASE", "BALANCE"], "GAS"]

export const limitAccounts = {
  [rich.address]: { balance: toHex(2n ** 199n) },
  [privateKeyToAddress(wornKey)]: { balance: toHex(2n ** 190n), nonce: toHex(2n ** 64n - 2n) },
  [recorder]: { balance: "0x0", nonce: "0x1", code: assemble(facts.map((fact, slot) => [fact, slot, "SSTORE"])) }
}

/** What an ordinary transaction of the rich account has. */
export const usualTerms = ({ baseFee, chainId, nonce }) => ({
  privateKey: rich.privateKey,
  chainId,
  nonce,
  gas: 1_000_000n,
  maxFeePerGas: 2n * baseFee + 1n,
  maxPriorityFeePerGas: 1n
})

export const filled = (length, byte = "00") => `0x${byte.repeat(Number(length))}`

/** A creation that stores the result of some instructions, plus 1. */
const storing = (...words) => ({ data: assemble(words, 1, "ADD", 0, "SSTORE") })

const halfOrder = 0x7fffffffffffffffffffffffffffffff5d576e7357a4501ddfe92f46681b20a0n
const authorization = { address: recorder, chainId: 0, nonce: 0, yParity: 0, r: 1n, s: 1n }
export const delegating = (change) => ({ to: recorder, authorizationList: [{ ...authorization, ...change }] })
const paying = (maxFeePerGas, maxPriorityFeePerGas = maxFeePerGas) => ({
  to: recorder,
  maxFeePerGas,
  maxPriorityFeePerGas
})

const forWidths = (widths, limitsAt) =>
  Object.fromEntries(widths.flatMap((bits) => {
    return Object.entries(limitsAt(2n ** BigInt(bits))).map(([name, limit]) => [`${name} of 2^${bits}`, limit])
  }))

/** These concern a deposit as much as a signed transaction. */
export const executionLimits = {
  "init code of 49,152 bytes": (step) => ({ data: filled(49_152n + step), gas: 2_000_000n }),
  "CREATE with 49,152 bytes": (step) => storing(49_152n + step, 0, 0, "CREATE"),
  "code of 24,576 bytes": (step) => ({ data: assemble(24_576n + step, 0, "RETURN"), gas: 5_500_000n }),
  "code that starts with 0xef": (step) => ({ data: assemble((0xefn + step) << 248n, 0, "MSTORE", 1, 0, "RETURN") }),
  "gas of a transfer": (step) => ({ to: rich.address, gas: 21_000n + step }),
  "gas of a creation": (step) => ({ gas: 53_000n + step }),
  "gas at the floor of its data": (step) => ({ to: rich.address, data: filled(1_000, "ff"), gas: 61_000n + step }),
  "gas of 2^24": (step) => ({ to: recorder, gas: 2n ** 24n + step }),
  "stack of 1,024 words": (step) => ({ data: filled(1_024n + step, "5f") }),
  "hash of the 256th block before": (step) => storing(256n + step, "NUMBER", "SUB", "BLOCKHASH"),
  "MODEXP of 1,024 bytes": (step) => storing(1_024n + step, 0, "MSTORE", 0, 0, 96, 0, 5, "GAS", "STATICCALL"),
  ...forWidths([32, 64], (limit) => ({
    "offset in the data": (step) => storing(limit + step, "CALLDATALOAD"),
    "offset of no bytes": (step) => ({ data: assemble(0, limit + step, "RETURN") }),
    "gas for a call": (step) => storing(0, 0, 0, 0, 0, recorder, limit + step, "CALL")
  }))
}

export const signedLimits = {
  ...executionLimits,
  ...forWidths([64, 128], (limit) => ({
    "legacy gas price": (step) => ({ to: recorder, gasPrice: limit + step }),
    "gas price without a chain's id": (step) => ({ to: recorder, gasPrice: limit + step, chainId: undefined }),
    "gas price of type 1": (step) => ({ to: recorder, gasPrice: limit + step, accessList: [] }),
    "fee cap": (step) => paying(limit + step, 1n),
    "priority fee": (step) => paying(2n * limit, limit + step),
    "priority fee and base fee": (step, { baseFee }) =>
      paying(limit - 1n, limit > baseFee + 1n ? limit - baseFee + step : 0n),
    "priority fee at a fee cap": (step) => paying(limit, limit + step),
    "price of type 4": (step) => ({ ...delegating({}), ...paying(limit + step) }),
    "value": (step) => ({ to: recorder, value: limit + step })
  })),
  "gas times fee cap of 2^128": (step) => ({ ...paying(2n ** 108n + step), gas: 2n ** 20n }),
  "gas times fee cap of 2^256": (step) => ({ ...paying(2n ** 236n + step, 1n), gas: 2n ** 20n }),
  "fee cap of 2^256": (step) => paying(2n ** 256n + step, 1n),
  "fee cap at the base fee": (step, { baseFee }) => paying(baseFee + step < 0n ? 0n : baseFee + step, 0n),
  "gas price at the base fee": (step, { baseFee }) => ({
    to: recorder,
    gasPrice: baseFee + step < 0n ? 0n : baseFee + step
  }),
  // `unknownFees` is more than a rollup charges besides gas.
  ...forWidths([63, 130], (maxFeePerGas) => ({
    "whole balance, for a fee cap": (step, { balance, unknownFees = 1n }) => {
      return {
        ...paying(maxFeePerGas, 1n),
        to: rich.address,
        gas: 21_000n,
        value: balance - 21_000n * maxFeePerGas + step * unknownFees
      }
    }
  })),
  "gas of the whole block": (step, { gasLimit }) => ({ to: recorder, gas: gasLimit + step }),
  "gas of 2^64": (step) => ({ to: recorder, gas: 2n ** 64n + step }),
  "nonce": (step, { nonce }) => ({ to: recorder, nonce: nonce + step < 0n ? 1n : nonce + step }),
  "nonce of 2^64 - 1": (step) => ({ to: recorder, privateKey: wornKey, nonce: 2n ** 64n - 1n + step }),
  "chain's id": (step, { chainId }) => ({ to: recorder, chainId: chainId + step }),
  "chain's id plus 2^64": (step, { chainId }) => ({ to: recorder, chainId: chainId + 2n ** 64n + step }),
  "chain's id of a wide legacy transaction": (step, { chainId }) => ({
    to: recorder,
    gasPrice: 2n ** 130n,
    chainId: chainId + step
  }),
  "one authorization": (step) => ({ to: recorder, authorizationList: Array(Number(1n + step)).fill(authorization) }),
  "authorization's parity of 1": (step) => delegating({ yParity: 1n + step }),
  "authorization's parity of 255": (step) => delegating({ yParity: 255n + step }),
  "authorization's s at half the order": (step) => delegating({ s: halfOrder + step }),
  "authorization's nonce of 2^64 - 1": (step) => delegating({ nonce: 2n ** 64n - 1n + step }),
  "authorization's chain of 2^256 - 1": (step) => delegating({ chainId: 2n ** 256n - 1n + step })
}

const carrying = (blobs, maxFeePerBlobGas = 2n ** 100n) => ({ to: recorder, blobs: Number(blobs), maxFeePerBlobGas })

export const blobLimits = {
  ...Object.fromEntries([1n, 6n, 9n].map((count) => [`${count} blobs`, (step) => carrying(count + step)])),
  "blob fee cap at the blob fee": (step, { blobFee }) => carrying(1, blobFee + step),
  ...forWidths([64, 128], (limit) => ({
    "blob fee cap": (step) => carrying(5, limit + step),
    "price of type 3": (step) => ({ ...carrying(5), ...paying(limit + step) })
  }))
}

/** Calls a precompile with this many items of zeros. */
const items = (address, size, most) => (step) => {
  return { ...storing(0, 0, size * (most + step), 0, address, "GAS", "STATICCALL"), gas: 16_000_000n }
}

export const jovianLimits = {
  "427 pairs of BN254": items(0x08, 192n, 427n),
  "1,806 terms in G1": items(0x0c, 160n, 1_806n),
  "968 terms in G2": items(0x0e, 288n, 968n),
  "408 pairs of BLS12-381": items(0x0f, 384n, 408n)
}

/** Yields each limit with each step in a random order, and then begins again. */
export function* drawLimits(limits, { integer }) {
  const steps = Object.entries({ "just below": -1n, "at": 0n, "just above": 1n })
  while (true) {
    const left = Object.entries(limits).flatMap(([name, limit]) => {
      return steps.map(([where, step]) => ({ name: `${where}: ${name}`, make: (next) => limit(step, next) }))
    })
    while (left.length > 0) yield left.splice(integer(left.length), 1)[0]
  }
}

/** What the limits need to know of the next block. */
export const nextBlock = async (client) => {
  const history = await client.request({ method: "eth_feeHistory", params: ["0x1", "latest", []] })
  return {
    baseFee: BigInt(history.baseFeePerGas.at(-1)),
    blobFee: BigInt(history.baseFeePerBlobGas?.at(-1) ?? 1),
    gasLimit: (await client.getBlock()).gasLimit,
    chainId: BigInt(client.chain.id),
    nonce: BigInt(await client.getTransactionCount(rich)),
    balance: await client.getBalance(rich)
  }
}
