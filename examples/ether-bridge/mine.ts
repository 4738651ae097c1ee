/**
 * The example's own L1: `node mine.ts ENGINE_URL` makes a block every second, and finalizes it after eight more.
 *
 * anvil would be simpler. But it keeps its chain in memory, and lets anyone who reaches it send from any account.
 */
import { zeroAddress } from "viem"
import { getBlock } from "viem/actions"
import { repeat } from "./bridge.ts"
import { choose, engineAt, makeBlock } from "./engine.ts"

const finalAfter = 8n

const engine = engineAt(process.argv[2]!)

await repeat(async () => {
  const head = await makeBlock(engine, "l1-blocks", zeroAddress, 500)
  const final = await getBlock(engine, { blockNumber: head.number > finalAfter ? head.number - finalAfter : 0n })
  await choose(engine, head.hash, final.hash)
  return false
})
