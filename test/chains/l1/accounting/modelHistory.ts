/**
 * A STAND-IN for viem's client, over a list of transactions from which all balances follow. A block comes each minute
 * from 1 March 2027 on. `Statement.slow.test.ts` has the real contracts.
 */
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { BlockNotFoundError, TransactionReceiptNotFoundError, zeroAddress } from "viem"
import { L1Client } from "../../../../src/chains/l1/L1Client.ts"
import { openHistory } from "../../../../src/chains/l1/logs/Commands.ts"
import { HistoryMissing } from "../../../../src/chains/l1/providers/Provider.ts"
import { contracts, genesisLog, hex, logOf, matches, word } from "../logs/standInL1.ts"

export const deployedAt = 100
export const bond = 1_000n
export const timeOf = (block) => BigInt(Date.parse("2027-03-01") / 1_000 + 60 * block)
export const pruned = new HistoryMissing({ failures: [] })

const emitters = {
  provers: ["ProverRegistered", "ProverLeft", "BondReturned"],
  feeSignal: ["Flagged"],
  stateUpdate: ["StateUpdated", "AlreadyProven", "RunBooked", "RedundancyProven"]
}
const emitterOf = (name) => contracts[Object.keys(emitters).find((each) => emitters[each].includes(name)) ?? "vault"]

/** Returns the values by key, such as `ether 0x12…`, after a block. An event named `Unlogged` changes one silently. */
const stateAfter = (transactions, block) => {
  const state = new Map()
  const add = (key, amount) => state.set(key, (state.get(key) ?? 0n) + amount)
  const effects = {
    Credited: ({ account, amount }) => add(`credit ${account}`, amount),
    Claimed: ({ account, amount }) => {
      add(`credit ${account}`, -amount)
      add(`ether ${Number(state.get(`payee ${account}`)) ? state.get(`payee ${account}`) : account}`, amount)
    },
    PayoutChanged: ({ account, receiver }) => state.set(`payee ${account}`, receiver),
    PotShort: ({ number, pot, proverFees }) => [`debt ${number}`, "owed"].map((key) => add(key, proverFees - pot)),
    DebtPaid: ({ amount, number }) => [`debt ${number}`, "owed"].map((key) => add(key, -amount)),
    ProverRegistered: ({ prover }) => add(`registered ${prover}`, 1n),
    ProverLeft: ({ prover }) => add(`registered ${prover}`, -1n).set(`unlocks ${prover}`, 1n),
    BondReturned: ({ amount, prover }) => add(`ether ${prover}`, amount).delete(`unlocks ${prover}`),
    Unlogged: ({ amount, key }) => add(key, amount)
  }
  for (const { blobGas = 0n, events, from, gas, reverts, to, value } of transactions.filter(({ at }) => at <= block)) {
    add(`ether ${from}`, -2n * gas - 3n * blobGas - (reverts ? 0n : value))
    add(`ether ${to}`, reverts ? 0n : value)
    add(`nonce ${from}`, 1n)
    for (const [name, values] of events) effects[name]?.(values)
  }
  return (key) => state.get(key) ?? 0n
}

/**
 * @param fault gets each request's kind, its block and its details, and may return an error to throw. It hides a log or
 * a receipt by returning "hidden"
 */
const clientOf = (transactions, head, fault) => {
  const check = (...request) => {
    const error = fault(...request)
    if (error instanceof Error) throw error
    return error
  }
  const stateAt = (kind, blockNumber = head) => {
    check(kind, Number(blockNumber))
    return stateAfter(transactions, blockNumber)
  }
  const creditors = transactions.flatMap(({ events }) => events).filter(([name]) => name === "PotShort")
  const call = ({ args: [key] = [], functionName }, blockNumber) => {
    if (blockNumber < deployedAt + 2) throw new Error("the contract is not deployed yet")
    const read = stateAt(functionName, blockNumber)
    return {
      stateUpdate: contracts.stateUpdate,
      bond,
      shares: { leaf: 7_000, merge: 1_000 },
      floor: 0n,
      headId: word(1),
      record: { number: 9n, generation: 0, registeredAt: 0n, previous: word(0) },
      owed: read("owed"),
      debtOf: [
        creditors.find(([, { number }]) => BigInt(number) === key)?.[1].creditor ?? zeroAddress,
        read(`debt ${key}`)
      ],
      creditOf: read(`credit ${key}`),
      payoutOf: read(`payee ${key}`) || zeroAddress,
      isRegistered: read(`registered ${key}`) > 0n,
      unlocksAt: read(`unlocks ${key}`)
    }[functionName]
  }
  const logsOf = ({ events }) =>
    events.filter(([name]) => name !== "Unlogged").map(([name, values]) => logOf(name, emitterOf(name), values))
  const logs = [{ at: deployedAt, hash: word(0), logs: [genesisLog(contracts.registry)] }, ...transactions]
    .flatMap((each) => (each.logs ?? logsOf(each)).map((log) => ({ ...log, at: each.at, transactionHash: each.hash })))
    .map((log, index) => {
      const place = { blockNumber: hex(log.at), blockHash: word(log.at), blockTimestamp: hex(timeOf(log.at)) }
      return { ...log, ...place, logIndex: hex(index) }
    })
  return {
    getBalance: async ({ address, blockNumber }) => stateAt("balance", blockNumber)(`ether ${address}`),
    getTransactionCount: async ({ address, blockNumber }) =>
      Number(stateAt("balance", blockNumber)(`nonce ${address}`)),
    getCode: async ({ address, blockNumber }) => {
      check("code", Number(blockNumber))
      return blockNumber >= deployedAt + (address === contracts.vault ? 2 : 1) ? "0x60" : undefined
    },
    readContract: async (request) => call(request, request.blockNumber),
    multicall: async ({ blockNumber, contracts: calls }) => calls.map((each) => ({ result: call(each, blockNumber) })),
    getBlock: async ({ blockNumber = BigInt(head), includeTransactions }) => {
      const number = Number(blockNumber)
      if (check("block", number) === "hidden") throw new BlockNotFoundError({ blockNumber })
      const included = transactions.filter(({ at }) => at === number).map((each) =>
        includeTransactions ? each : each.hash
      )
      return { number: blockNumber, hash: word(number), timestamp: timeOf(number), transactions: included }
    },
    getTransactionReceipt: async ({ hash }) => {
      const sent = transactions.find((each) => each.hash === hash)
      if (check("receipt", sent.at) === "hidden") throw new TransactionReceiptNotFoundError({ hash })
      const blob = sent.blobGas && { blobGasUsed: sent.blobGas, blobGasPrice: 3n }
      const status = sent.reverts ? "reverted" : "success"
      return { ...sent, ...blob, status, gasUsed: sent.gas, effectiveGasPrice: 2n, logs: logsOf(sent) }
    },
    request: async ({ params: [filter] }) => {
      const range = { from: Number(filter.fromBlock), to: Number(filter.toBlock) }
      check("logs", range.from, { ...range, topics: filter.topics })
      return logs.filter((log) =>
        log.at >= range.from && log.at <= range.to && matches(filter, log) && !fault("log", log.at)
      )
    }
  }
}

/** Opens the history, and runs work on it in virtual time. Gas costs 2 wei, and blob gas 3. */
export const withHistory = Effect.fnUntraced(function*(story, { fault = () => {}, head = 5_000, providers = 1 }, work) {
  const transactions = story.toSorted((one, other) => one.at - other.at)
    .map((each, index) => ({
      gas: 1n,
      value: 0n,
      to: contracts.stateUpdate,
      events: [],
      hash: word(index + 1),
      ...each
    }))
  const urls = Array.from({ length: providers }, (_, index) => `http://provider-${index}.example`)
  const running = yield* openHistory({ ...contracts, chainId: 1, block: deployedAt }).pipe(
    Effect.provideService(L1Client, { each: [], reader: clientOf(transactions, head, fault), urls }),
    Effect.flatMap(work),
    Effect.forkChild
  )
  while (running.pollUnsafe() === undefined) yield* TestClock.adjust("5 seconds")
  return yield* Fiber.join(running)
})
