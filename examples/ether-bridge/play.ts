/**
 * A user's round trip, with nothing but ordinary transactions until the last step.
 */
import { formatEther, type Hex, parseEther } from "viem"
import { type Bridge, type Client, clientOf, l2Bridge, repeat } from "./bridge.ts"
import { finishWithdrawals } from "./withdraw.ts"

const send = async (client: Client, to: Hex, ether: string): Promise<Hex> => {
  const hash = await client.sendTransaction({ to, value: parseEther(ether), chain: null })
  const { status } = await client.waitForTransactionReceipt({ hash })
  if (status !== "success") throw new Error(`the transaction ${hash} has reverted`)
  return hash
}

export const play = async (bridge: Bridge): Promise<void> => {
  const { file, l1, l2 } = bridge
  const friend = clientOf(file.l2, "friend.key")
  const before = await l2.getBalance(l2.account)
  console.log("The user deposits 3 ETH.")
  await send(l1, file.l1Bridge, "3")
  await repeat(async () => await l2.getBalance(l2.account) > before || "waiting until L1 finalizes the deposit")
  console.log(`The user has ${formatEther(await l2.getBalance(l2.account))} ETH on L2, and sends 2 ETH to a friend.`)
  await send(l2, friend.account.address, "2")
  console.log("The friend withdraws 1.5 ETH.")
  await finishWithdrawals(bridge, await send(friend, l2Bridge.address, "1.5"))
  console.log(`The friend has ${formatEther(await l1.getBalance(friend.account))} ETH on L1.`)
}
