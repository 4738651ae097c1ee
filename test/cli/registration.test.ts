/** What L1's state and logs say about an unregistered prover, which `up` and `join` bond only if it is new. */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { L1Client } from "../../src/chains/l1/L1Client.ts"
import { readRegistrationStatus } from "../../src/cli/support/registration.ts"
import { joinWith } from "../chains/link/whole.ts"

const [account, other] = ["8", "9"].map((digit) => `0x${digit.repeat(40)}`)
const url = "http://l1.example"

/** The rollup was deployed in block 17. */
const join = joinWith()

/** Reads the status from a STAND-IN for the client of an L1 whose newest block is 50. */
const readStatus = (memory, { departure, nonce = 5, oldestLog = 0n, unlocksAt = 0n }) => {
  const isOwn = ({ address, blockNumber }) => address === account && blockNumber === 50n
  const reader = {
    getBlock: async () => ({ number: 50n, hash: "block 50", baseFeePerGas: 11n }),
    estimateMaxPriorityFeePerGas: async () => 2n,
    multicall: async ({ contracts }) =>
      contracts.map(({ functionName }) => ({ result: { bond: 71n, isRegistered: false, unlocksAt }[functionName] })),
    getTransactionCount: async (request) => isOwn(request) ? nonce : 0,
    getBalance: async (request) => isOwn(request) ? 600n : 0n,
    getContractEvents: async ({ address, args, eventName, fromBlock, toBlock }) => {
      if (fromBlock < oldestLog) throw new Error("these logs are pruned")
      const { block, prover = account } = departure ?? {}
      const isMatch = address === join.provers && eventName === "ProverLeft" && (args?.prover ?? prover) === prover
      return isMatch && fromBlock <= block && block <= toBlock ? [{}] : []
    }
  }
  const reading = readRegistrationStatus({ url, deployment: join, account: { address: account } }, join, memory)
  return Effect.provideService(reading, L1Client, { chainId: join.chainId, urls: [url], reader })
}

it.effect("a new prover has L1's bond, and its own balance and nonce in the same block", () =>
  Effect.map(readStatus({}, {}), (status) => {
    const market = { baseFee: 11n, priorityFee: 2n }
    expect(status).toMatchObject({ _tag: "New", bond: 71n, balance: 600n, nonce: 5, market })
  }))

const hasRun = { hasRunUnrecorded: true }

it.effect.each([
  ["whose bond is locked has left", {}, { unlocksAt: 1n }, "Left"],
  ["with a recorded departure has left, although L1 has no log", { hasLeft: true }, {}, "Left"],
  ["with a departure in the deployment's block has left", {}, { departure: { block: 17n } }, "Left"],
  ["with a departure in the newest block has left", {}, { departure: { block: 50n } }, "Left"],
  ["with a departure and its first two transactions has left", {}, { departure: { block: 30n }, nonce: 2 }, "Left"],
  ["is new after another prover's departure", {}, { departure: { block: 30n, prover: other } }, "New"],
  ["that has run is new if the logs reach the deployment", hasRun, {}, "New"],
  ["that has run has left if the logs are pruned", hasRun, { oldestLog: 18n }, "Left"],
  ["that has run is new after one transaction, without any logs", hasRun, { oldestLog: 51n, nonce: 1 }, "New"],
  ["that has never run is new if the logs are pruned", {}, { oldestLog: 18n }, "New"]
])(
  "a prover %s",
  ([, memory, onL1, expected]) => Effect.map(readStatus(memory, onL1), ({ _tag }) => expect(_tag).toBe(expected))
)
