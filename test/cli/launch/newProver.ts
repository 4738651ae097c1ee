/** A prover that has never had a bond, on a STAND-IN for L1 that includes each transaction at once. */
import { Effect, Logger } from "effect"
import { generatePrivateKey, privateKeyToAccount } from "viem/accounts"
import { parseEther, parseGwei, parseTransaction } from "viem/utils"
import { L1Client } from "../../../src/chains/l1/L1Client.ts"
import { zeroAddress } from "../../../src/domain/Hash.ts"
import { joinWith } from "../../chains/link/whole.ts"
import { run } from "../../support/files.ts"

export const url = "http://l1.example"
export const join = joinWith()

/** The keys are random, because the locks of an account are shared by the whole machine. */
export const [account, payer] = [1, 2].map(() => privateKeyToAccount(generatePrivateKey()))

/** A stored file in memory. */
export const storedFile = (value) => {
  const file = { value, flush: Effect.void, set: (next) => Effect.sync(() => void (file.value = next)) }
  return file
}

export const proverWith = (data, record, l1 = {}) => ({
  account,
  address: account.address,
  rollup: join,
  bondFile: storedFile(record),
  node: {
    data,
    l1: { url, ...l1 },
    api: { host: "127.0.0.1", port: 0 },
    proving: { keys: [] },
    settling: { maxFeePerGas: parseGwei("40"), dailyBudget: parseEther("1") }
  }
})

/** Ends the step at its first wait, with the line that the operator would read. */
export const stopAtWait = { report: Effect.fail, warn: Effect.fail }

export const registers = "it registers"

/**
 * Returns an L1 with a bond of 0.7 ETH and a gas price of 2 gwei. A test may change its `state`.
 * It ends the step with `registers` at the first request of a registration, which needs real contracts.
 */
export const modelL1 = (changes = {}) => {
  const state = {
    balance: 0n,
    baseFee: parseGwei("1"),
    bond: parseEther("0.7"),
    isRegistered: false,
    nonce: 1,
    payoutOf: zeroAddress,
    unlocksAt: 0n,
    ...changes
  }
  const sent = []
  const isProver = (address) => address === account.address
  const reader = {
    getBlockNumber: async () => {
      state.onBlockNumber?.(state)
      return 50n
    },
    getBlock: async () => {
      if (state.isDown) throw new Error("L1 is down")
      return { number: 50n, hash: "block 50", baseFeePerGas: state.baseFee, gasLimit: 30_000_000n }
    },
    estimateMaxPriorityFeePerGas: async () => parseGwei("1"),
    getBalance: async ({ address }) => isProver(address) ? state.balance : parseEther("100"),
    getTransactionCount: async ({ address }) =>
      isProver(address) ? state.nonce : address === payer.address ? sent.length : 0,
    getCode: async () => undefined,
    getLogs: async () => [],
    getContractEvents: async () => [],
    multicall: async ({ contracts }) => contracts.map(({ functionName }) => ({ result: state[functionName] })),
    readContract: async ({ blockNumber, functionName }) => {
      if (functionName === "isRegistered" && blockNumber === undefined) throw new Error(registers)
      return state[functionName]
    },
    estimateGas: async () => 21_000n,
    sendRawTransaction: async ({ serializedTransaction }) => {
      const { to, value } = parseTransaction(serializedTransaction)
      sent.push({ to, value })
      state.balance += value
    },
    getTransactionReceipt: async () => ({ status: "success", gasUsed: 21_000n, effectiveGasPrice: 1n })
  }

  /** Returns the step's result, or the text with which it has ended. */
  const outcomeOf = (step) =>
    run(step.pipe(
      Effect.catch((error) => Effect.succeed(error.reason ?? error.message ?? error)),
      Effect.provideService(L1Client, { chainId: join.chainId, urls: [url], reader }),
      Effect.provide(Logger.layer([]))
    ))
  return { outcomeOf, sent, state }
}
