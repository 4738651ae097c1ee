/**
 * A validator's driver: `node follow.ts ENGINE_URL` imports the sequencer's blocks into the validator's geth.
 *
 * lignum's validator signs what its geth calls finalized. This program finalizes a block only if L1 backs its ether.
 */
import { type GetBlockReturnType, zeroHash } from "viem"
import { getBlock, readContract } from "viem/actions"
import { l2Bridge, openBridge, repeat } from "./bridge.ts"
import { catchUp, choose, engineAt } from "./engine.ts"

const engine = engineAt(process.argv[2]!)

const objectionTo = async ({ number, withdrawals = [] }: GetBlockReturnType): Promise<string | undefined> => {
  if (withdrawals.length > 0) return "it creates ether by EIP-4895"
  const inbox = await readContract(engine, { ...l2Bridge, functionName: "inbox", blockNumber: number })
  // This holds before the first deposit, and so before L1's bridge exists.
  if (inbox === zeroHash) return undefined
  const { l1, l1Bridge } = await openBridge()
  const isKnown = await l1.readContract({ ...l1Bridge, functionName: "wasInbox", args: [inbox], blockTag: "finalized" })
  return isKnown ? undefined : "it has a deposit that L1 has not finalized. If that lasts, the relayer has invented it"
}

let next: bigint | undefined

await repeat(async () => {
  await catchUp(engine, "blocks")
  const head = await getBlock(engine)
  // A new geth has no finalized block. Checking blocks again does no harm.
  next ??= await getBlock(engine, { blockTag: "finalized" }).then(({ number }) => number, () => 0n)
  for (; next <= head.number; next++) {
    const block = await getBlock(engine, { blockNumber: next })
    const objection = await objectionTo(block)
    if (objection !== undefined) return `block ${next} is not final, because ${objection}`
    await choose(engine, head.hash, block.hash)
  }
  return "all blocks are final"
})
