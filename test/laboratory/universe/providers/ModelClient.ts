/**
 * An honest L1 client over the model chain. It answers JSON-RPC requests in the forms that the
 * product's failover code reads: blocks, logs, receipts and quantities.
 *
 * It is a stand-in for the rest. A call has no ABI: its first parameter holds the model's effect that
 * computes the answer. A log holds its decoded event.
 */
import { Effect, Option } from "effect"
import { numberToHex, stringToHex } from "viem/utils"
import type { TransactionHash } from "../../../../src/domain/Hash.ts"
import type { L1Event } from "../../../../src/chains/l1/logs/Events.ts"
import { ProviderError, type RpcRequest } from "../../../../src/chains/l1/providers/Provider.ts"
import { paramsOf } from "../../../../src/chains/l1/providers/Replies.ts"
import {
  deploymentBlock,
  type ModelBlock,
  type ModelChain,
  modelContracts
} from "../../../../src/laboratory/ModelChain.ts"
import { ClientBlocks } from "./ChainView.ts"

export type RpcAnswer = Effect.Effect<unknown, ProviderError>

/** The first parameter of a request that the model answers. */
export interface ModelQuestion {
  readonly answer: RpcAnswer
}

const blockJson = ({ events, hash, number, timestamp, transactions }: ModelBlock, parent?: ModelBlock) => ({
  number: numberToHex(number),
  hash,
  ...parent && { parentHash: parent.hash },
  timestamp: numberToHex(timestamp),
  logsBloom: events.length > 0 ? "0x01" : "0x00",
  transactions: [...transactions.map(({ hash }) => hash), ...events.map(({ at }) => at.transaction)]
})
export type BlockJson = ReturnType<typeof blockJson>

export const logJson = (event: L1Event) => ({
  blockNumber: numberToHex(event.at.block),
  blockHash: event.at.blockHash,
  transactionHash: event.at.transaction,
  address: modelContracts.registry,
  topics: [stringToHex(event._tag, { size: 32 })],
  data: "0x",
  event
})
export type LogJson = ReturnType<typeof logJson>

const receiptIn = (blocks: ReadonlyArray<ModelBlock>, transactionHash: TransactionHash) => {
  for (const { events, hash, number, transactions } of blocks.toReversed()) {
    const mined = transactions.find(({ hash }) => hash === transactionHash)
    if (mined === undefined) continue
    return {
      blockNumber: numberToHex(number),
      blockHash: hash,
      transactionHash,
      logs: events.filter(({ at }) => at.transaction === transactionHash).map(logJson),
      status: mined.error === undefined ? "0x1" : "0x0",
      gasUsed: numberToHex(mined.gasUsed),
      effectiveGasPrice: numberToHex(mined.paid / mined.gasUsed)
    }
  }
  return null
}
export type ReceiptJson = ReturnType<typeof receiptIn>

/** The number of a block parameter. None for tags like `latest`. */
const numberIn = (parameter: unknown): Option.Option<number> =>
  typeof parameter === "string" && parameter.startsWith("0x") ? Option.some(Number(parameter)) : Option.none()

/** Lets the model answer, as of the block that the request names. */
const askModel = (
  request: RpcRequest,
  blocks: ReadonlyArray<ModelBlock>,
  all: ReadonlyArray<ModelBlock>
): RpcAnswer => {
  const [question, parameter] = paramsOf(request)
  const number = Option.getOrElse(numberIn(parameter), () => blocks.length - 1)
  if (number >= blocks.length) return Effect.fail(new ProviderError({ reason: "header not found", code: -32_000 }))
  const isInSync = blocks[number] === all.at(-1)
  return Effect.provideService(
    (question as ModelQuestion).answer,
    ClientBlocks,
    isInSync ? undefined : blocks.slice(0, number + 1)
  )
}

/**
 * Answers a request.
 *
 * @param blocks those that this client has
 */
export const answerRequest = (
  chain: ModelChain["Service"],
  blocks: ReadonlyArray<ModelBlock>,
  request: RpcRequest
): RpcAnswer => {
  const [first] = paramsOf(request)
  switch (request.method) {
    case "eth_chainId":
      return Effect.succeed(numberToHex(chain.chainId))
    case "eth_getCode":
      return Effect.succeed(blocks.length > deploymentBlock ? "0x60" : "0x")
    case "eth_getBlockByNumber": {
      const number = Option.getOrElse(numberIn(first), () => blocks.length - 1)
      return Effect.succeed(number < blocks.length ? blockJson(blocks[number]!, blocks[number - 1]) : null)
    }
    case "eth_getLogs": {
      // The kinds stand in for the filter's topics.
      const { fromBlock, kinds, toBlock } = first
      const range = blocks.slice(Number(fromBlock), Number(toBlock) + 1)
      return Effect.succeed(
        range.flatMap(({ events }) => events.filter(({ _tag }) => kinds?.includes(_tag) ?? true).map(logJson))
      )
    }
    case "eth_getTransactionReceipt":
      return Effect.succeed(receiptIn(blocks, first as TransactionHash))
    default:
      return Effect.flatMap(chain.blocks, (all) => askModel(request, blocks, all))
  }
}
