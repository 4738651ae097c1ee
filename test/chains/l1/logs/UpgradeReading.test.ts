import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { encodeEventTopics, pad, toHex } from "viem"
import { checkpointRegistryAbi } from "../../../../src/chains/l1/contracts/abi.ts"
import { makeActiveContractTracker } from "../../../../src/chains/l1/upgrades/ActiveContract.ts"
import { ask } from "../../../../src/chains/l1/viem/Clients.ts"
import { makeReading } from "../../../../src/chains/l1/viem/Reading.ts"
import { logOf } from "../crowds.ts"

const [registry, first, successor] = ["11", "22", "33"].map((byte) => `0x${byte.repeat(20)}`)

const place = (block) => ({
  blockNumber: toHex(block),
  blockHash: pad(toHex(block)),
  blockTimestamp: toHex(12 * block),
  transactionHash: pad(toHex(block)),
  transactionIndex: "0x0",
  logIndex: "0x0"
})

const installed = {
  address: registry,
  data: "0x",
  topics: encodeEventTopics({
    abi: checkpointRegistryAbi,
    eventName: "SuccessorInstalled",
    args: { predecessor: first, successor }
  })
}

/** The first contract settles in block 100, is replaced in block 101, and its successor settles in block 102. */
const logs = [logOf("StateUpdated", first, 100), installed, logOf("StateUpdated", successor, 102)]
  .map((log, index) => ({ ...log, ...place(100 + index) }))

it.effect.each([
  ["only settlements", ["StateUpdated"], ["StateUpdated", "StateUpdated"]],
  [
    "settlements and upgrades",
    ["StateUpdated", "SuccessorInstalled"],
    ["StateUpdated", "SuccessorInstalled", "StateUpdated"]
  ],
  ["all events", undefined, ["StateUpdated", "SuccessorInstalled", "StateUpdated"]]
])(
  "a reader of %s gets a successor's update while the former address is still cached",
  ([, kinds, expected]) =>
    Effect.gen(function*() {
      let active = first
      const client = {
        getBlock: async () => ({ number: 102n, hash: pad("0x66"), timestamp: 1_224n }),
        readContract: async ({ functionName }) => functionName === "stateUpdate" ? active : first,
        request: async ({ params: [{ address, fromBlock, toBlock, topics }] }) =>
          logs.filter((log) =>
            address.includes(log.address) && topics[0].includes(log.topics[0]) &&
            Number(fromBlock) <= log.blockNumber && log.blockNumber <= Number(toBlock)
          )
      }
      const tracker = makeActiveContractTracker(client, { registry, stateUpdate: first }, ask)
      const { events } = makeReading(client, tracker, [registry])
      expect(yield* events(90, 99, kinds)).toEqual([])
      active = successor
      expect((yield* events(100, 102, kinds)).map(({ _tag }) => _tag)).toEqual(expected)
    })
)
