/**
 * The relayer: `node relay.ts` delivers the deposits that L1 has finalized, in order. It counts nothing, because the
 * L2's bridge counts the deliveries, and refuses any deposit but the next.
 */
import { l2Bridge, main, openBridge, repeat } from "./bridge.ts"
import { noteFinalBlock } from "./finality.ts"

const mostAtOnce = 20n

/** Enough for a recipient that refuses ether. An estimate would not do, because a recipient could deceive it. */
const gasPerDeposit = 600_000n

await main(async () => {
  const { l1, l1Bridge, l2 } = await openBridge("relayer.key")
  await repeat(async () => {
    const { baseFeePerGas, number: blockNumber } = await l2.getBlock()
    const first = await l2.readContract({ ...l2Bridge, functionName: "deliveredCount", blockNumber })
    const final = await noteFinalBlock(l1)
    const page = { functionName: "depositsFrom", args: [first, mostAtOnce], blockNumber: final } as const
    const deposits = await l1.readContract({ ...l1Bridge, ...page })
    if (deposits.length === 0) return `delivered all final deposits: ${first}`

    // With the mined nonce, an attempt replaces a stuck one as soon as the base fee has risen, and else is refused.
    const nonce = await l2.getTransactionCount({ ...l2.account, blockNumber })
    const fee = 2n * baseFeePerGas!
    const gas = gasPerDeposit * BigInt(deposits.length + 1)
    const terms = { nonce, gas, maxFeePerGas: fee, maxPriorityFeePerGas: fee, chain: null }
    const hash = await l2.writeContract({ ...l2Bridge, ...terms, functionName: "deliver", args: [first, deposits] })
    const { status } = await l2.waitForTransactionReceipt({ hash, timeout: 10_000, checkReplacement: false })
    return `delivery of the deposits ${first} to ${first + BigInt(deposits.length - 1)}: ${status}`
  }, 1_000)
})
