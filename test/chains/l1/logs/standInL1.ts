/**
 * A STAND-IN for L1 behind JSON-RPC, with a rollup's settlements, credits and claims. Every block has foreign logs, as
 * on Ethereum. Getters other than those of the tip and the credit answer with zeros.
 */
import { decodeFunctionData, encodeFunctionResult, multicall3Abi, toEventSelector, toFunctionSelector } from "viem"
import * as Abi from "../../../../src/chains/l1/contracts/abi.ts"
import { toAddress } from "../../../../src/domain/Hash.ts"

export const hex = (number) => `0x${number.toString(16)}`
export const word = (number) => `0x${BigInt(number).toString(16).padStart(64, "0")}`
const addressOf = (byte) => toAddress(`0x${byte.repeat(20)}`)

export const account = addressOf("12")
export const rival = addressOf("34")

export const contracts = {
  registry: addressOf("a1"),
  provers: addressOf("a2"),
  vault: addressOf("a3"),
  feeSignal: addressOf("a4"),
  stateUpdate: addressOf("a5")
}

const events = new Map(
  Object.values(Abi).flat().filter(({ type }) => type === "event").map((event) => [event.name, event])
)
const selectors = new Map([...events].map(([name, event]) => [name, toEventSelector(event)]))

/** A log without its place. Values that are not given are zeros. */
export const logOf = (name, address, values) => {
  const wordsOf = (isIndexed) =>
    events.get(name).inputs.filter(({ indexed = false }) => indexed === isIndexed).map((input) =>
      word(values[input.name] ?? 0)
    )
  return {
    address,
    topics: [selectors.get(name), ...wordsOf(true)],
    data: `0x${wordsOf(false).map((each) => each.slice(2)).join("")}`
  }
}

/** The hash of one of the rollup's blocks. */
export const hashOf = (number) => word(number + 1)

export const genesisLog = (registry) => {
  const log = logOf("CheckpointRegistered", registry, { id: 1, blockHash: hashOf(0), signature: 6 * 32 })
  return { ...log, data: log.data + word(0).slice(2) }
}

export const updateLog = (stateUpdate, from, to) => {
  const values = { fromNumber: from, fromHash: hashOf(from), toNumber: to, toHash: hashOf(to), submitter: account }
  return logOf("StateUpdated", stateUpdate, values)
}

export const matches = ({ address, topics = [] }, log) =>
  [address].flat().includes(log.address) &&
  topics.every((wanted, i) => wanted === null || [wanted].flat().includes(log.topics[i]))

const [creditOf, tip, stateUpdate, aggregate3] = [
  "creditOf(address)",
  "tip()",
  "stateUpdate()",
  "aggregate3((address,bool,bytes)[])"
]
  .map((signature) => toFunctionSelector(signature))

/**
 * Returns the answers by method. A transaction's hash begins with the number of its block.
 *
 * @param chain has `head`, `hashAt`, `timeOf`, `logsOf` (a block's logs, which are of one transaction) and `stateAt`
 */
export const answersOf = (chain, { chainId = 1, stateUpdate: inOffice = contracts.stateUpdate } = {}) => {
  const numberOf = (tag) =>
    tag === "latest" ? chain.head : tag === "finalized" ? Math.max(chain.head - 80, 0) : Number(tag)
  const transactionOf = (number) => `0x${number.toString(16).padStart(16, "0")}${chain.hashAt(number).slice(-48)}`
  const placeOf = (number) => ({
    blockNumber: hex(number),
    blockHash: chain.hashAt(number),
    blockTimestamp: hex(chain.timeOf(number)),
    transactionHash: transactionOf(number),
    transactionIndex: "0x0"
  })
  const placed = (number, logs) => {
    const place = logs.length > 0 && placeOf(number)
    return logs.map((log, index) => ({ ...log, ...place, logIndex: hex(index) }))
  }
  const call = (data, state) => {
    if (data.startsWith(creditOf)) return word(data.includes(account.slice(2)) ? state.credit : 0)
    if (data.startsWith(tip)) return hashOf(state.tip) + word(state.tip).slice(2)
    return data.startsWith(stateUpdate) ? word(inOffice) : `0x${"0".repeat(64 * 8)}`
  }
  const multicall = (creation, state) => {
    const data = `0x${creation.slice(creation.lastIndexOf(aggregate3.slice(2)))}`
    const [calls] = decodeFunctionData({ abi: multicall3Abi, data }).args
    const result = calls.map(({ callData }) => ({ success: true, returnData: call(callData, state) }))
    return encodeFunctionResult({ abi: multicall3Abi, functionName: "aggregate3", result })
  }
  return {
    eth_chainId: () => hex(chainId),
    eth_blockNumber: () => hex(chain.head),
    eth_getCode: () => "0x60",
    eth_getBalance: (_, at) => hex(chain.stateAt(numberOf(at)).ether ?? 0),
    eth_getTransactionCount: (_, at) => hex(chain.stateAt(numberOf(at)).nonce ?? 0),
    eth_call: ({ data, to }, at) => (to === undefined ? multicall : call)(data, chain.stateAt(numberOf(at))),
    eth_getBlockByNumber: (tag) => {
      const number = numberOf(tag)
      if (number > chain.head) return null
      const transactions = chain.logsOf(number).length > 0 ? [transactionOf(number)] : []
      const hashes = { hash: chain.hashAt(number), parentHash: chain.hashAt(Math.max(number - 1, 0)) }
      return { number: hex(number), ...hashes, timestamp: hex(chain.timeOf(number)), logsBloom: "0x01", transactions }
    },
    eth_getTransactionReceipt: (hash) => {
      const number = Number(hash.slice(0, 18))
      if (number > chain.head || transactionOf(number) !== hash || chain.logsOf(number).length === 0) return null
      const gas = { gasUsed: "0x10", effectiveGasPrice: "0x2", cumulativeGasUsed: "0x10" }
      return {
        ...placeOf(number),
        ...gas,
        from: account,
        to: inOffice,
        status: "0x1",
        logs: placed(number, chain.logsOf(number))
      }
    },
    /** @param logsOf stands in for the chain's logs */
    eth_getLogs: (filter, logsOf = chain.logsOf) => {
      const from = Number(filter.fromBlock)
      if (filter.address === undefined) return placed(from, [{ address: rival, topics: [], data: "0x" }])
      const found = []
      for (let number = from; number <= Math.min(Number(filter.toBlock), chain.head); number++) {
        const logs = logsOf(number, filter)
        if (logs.length > 0) found.push(...placed(number, logs).filter((log) => matches(filter, log)))
      }
      return found
    }
  }
}
