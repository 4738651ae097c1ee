/** Transactions that fill a block with logs, and a stand-in for a provider that generates such logs. */
import { Effect } from "effect"
import { concat, size, toEventSelector, toFunctionSelector, toHex } from "viem"
import * as Abi from "../../../src/chains/l1/contracts/abi.ts"
import { ProviderError } from "../../../src/chains/l1/providers/Provider.ts"
import { blocksOf } from "../../../src/chains/l1/providers/Replies.ts"

/** Creation code that calls a function so many times, with zeros as its arguments, and with `wei` each time. */
export const repeatedCalls = (times, to, signature, wei = 0) => {
  const selector = concat(["0x63", toFunctionSelector(signature), "0x60e01b5f52"])
  const call = concat(["0x5f5f60445f60", toHex(wei, { size: 1 }), "0x73", to, "0x5af150"])
  const loop = toHex(size(selector) + 4, { size: 1 })
  return concat([selector, "0x62", toHex(times, { size: 3 }), "0x5b", call, "0x600190038060", loop, "0x5700"])
}

const events = Object.values(Abi).filter(Array.isArray).flat().filter(({ type }) => type === "event")
const word = (number) => toHex(number, { size: 32 })

/** A log with zeros for all values. The event must have only values of one word. */
export const logOf = (name, address, block) => {
  const event = events.find((each) => each.name === name)
  const indexed = event.inputs.filter((input) => input.indexed)
  return {
    address,
    topics: [toEventSelector(event), ...indexed.map(() => word(0))],
    data: `0x${"00".repeat(32 * (event.inputs.length - indexed.length))}`,
    blockNumber: toHex(block),
    blockHash: word(block),
    blockTimestamp: toHex(12 * block),
    transactionHash: word(1),
    transactionIndex: "0x0",
    logIndex: "0x0"
  }
}

const matches = ({ address, topics = [] }, log) =>
  (address === undefined || [address].flat().includes(log.address)) &&
  topics.every((wanted, i) => wanted === null || [wanted].flat().includes(log.topics[i]))

/** Infura's limit and words. */
export const tooMany = new ProviderError({ reason: "query returned more than 10000 results", code: -32_005 })

/**
 * Answers `eth_getLogs` from pairs of a log and its number of copies. `served` counts the logs of all answers.
 *
 * @param refusal the answer for more than `mostLogs`
 */
export const generatedLogs = (copies, { mostLogs = 10_000, refusal = tooMany } = {}) => {
  const seen = { served: 0, requests: 0 }
  const answer = (request) => {
    const { from, to } = blocksOf(request)
    const found = copies.filter(([log]) => matches(request.params[0], log))
      .filter(([{ blockNumber }]) => Number(blockNumber) >= from && Number(blockNumber) <= to)
    const count = found.reduce((sum, [, times]) => sum + times, 0)
    seen.requests++
    if (count > mostLogs) return Effect.fail(refusal)
    seen.served += count
    return Effect.succeed(found.flatMap(([log, times]) => Array.from({ length: times }, () => log)))
  }
  return { answer, seen }
}
