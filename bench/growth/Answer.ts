/**
 * An answer to `eth_getLogs`, from a history to the node's events. The provider is a stand-in.
 */
import { Effect } from "effect"
import { formatLog, type RpcLog } from "viem"
import { decodeEventsYielding, type TimedLog } from "../../src/chains/l1/logs/EventDecoder.ts"
import type { L1Event } from "../../src/chains/l1/logs/Events.ts"
import { checkResult } from "../../src/chains/l1/providers/Replies.ts"
import type { History } from "./History.ts"

/**
 * L1 blocks whose logs the provider writes without yielding. A real one works on another machine, and holds up no role.
 */
const writtenAtOnce = 128

const hex = (number: bigint | number | null): string => `0x${number!.toString(16)}`

const toJson = (log: TimedLog): string =>
  JSON.stringify({
    ...log,
    blockNumber: hex(log.blockNumber),
    blockTimestamp: hex(log.blockTimestamp),
    logIndex: hex(log.logIndex),
    transactionIndex: hex(log.transactionIndex)
  })

/** The provider's work: the text of its answer. */
export const answerOf = Effect.fnUntraced(function*(history: History, from: number, to: number) {
  const logs: Array<string> = []
  for (let first = from; first <= to; first += writtenAtOnce) {
    if (first > from) yield* Effect.yieldNow
    logs.push(...history.logs(first, Math.min(first + writtenAtOnce - 1, to)).map(toJson))
  }
  return `[${logs.join()}]`
})

/** The node's work, in the steps of the port over viem: it parses the text, checks it, and decodes the events. */
export const eventsIn = (answer: string): Effect.Effect<ReadonlyArray<L1Event>> =>
  Effect.flatMap(checkResult({ method: "eth_getLogs", params: [{}] }, JSON.parse(answer)), (reply) => {
    if (reply._tag !== "Result") return Effect.die(reply)
    return Effect.orDie(
      decodeEventsYielding((reply.value as ReadonlyArray<RpcLog>).map((log) => formatLog(log) as TimedLog))
    )
  })
