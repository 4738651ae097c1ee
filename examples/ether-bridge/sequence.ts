/**
 * The sequencer: `node sequence.ts ENGINE_URL FEE_RECIPIENT` makes a block from geth's pool every two seconds.
 */
import { setTimeout as sleep } from "node:timers/promises"
import { toHex, zeroHash } from "viem"
import { getBlock } from "viem/actions"
import { repeat } from "./bridge.ts"
import { call, catchUp, choose, engineAt, type Payload, storeBlock } from "./engine.ts"

const [url, suggestedFeeRecipient] = process.argv.slice(2)
const engine = engineAt(url!)

await repeat(async () => {
  await catchUp(engine)
  const parent = await getBlock(engine)
  const number = parent.number + 1n
  const { payloadId } = await choose(engine, parent.hash, zeroHash, {
    timestamp: toHex(Math.max(Number(parent.timestamp) + 1, Math.floor(Date.now() / 1_000))),
    slotNumber: toHex(number),
    targetGasLimit: toHex(parent.gasLimit),
    prevRandao: zeroHash,
    parentBeaconBlockRoot: zeroHash,
    suggestedFeeRecipient,
    withdrawals: []
  })
  await sleep(1_500)
  const block = await call<Payload>(engine, "engine_getPayloadV6", payloadId)
  storeBlock(number, block)
  await catchUp(engine)
  const { length } = block.executionPayload.transactions
  return length > 0 && `made block ${number}. Transactions: ${length}`
})
