/** A chain on loopback that behaves like Sepolia, and an L2 for it. */
import { Effect } from "effect"
import { join } from "node:path"
import { type Address, keccak256, parseEther, parseGwei, toHex } from "viem"
import { privateKeyToAccount } from "viem/accounts"
import { sepolia } from "viem/chains"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { until } from "../../support/until.ts"
import { buildGeth } from "../evm/builds.ts"
import { genesisAt } from "../geth/Geth.ts"
import { Consensus, epochSlots, slotTime } from "./Consensus.ts"
import { bidders, blockGasLimit, gasSink, usualBaseFee } from "./Crowd.ts"
import { callerOf, startExecutionClient } from "./ExecutionClient.ts"
import type { Pace } from "./Pace.ts"

const faucet = privateKeyToAccount(keccak256(toHex("faucet")))

/** Two providers with Sepolia's chain id, fork and gas limit. The fiber `running` fails if the chain breaks. */
export const startTestnet = Effect.fnUntraced(function*(folder: string, pace: Pace) {
  const geth = buildGeth()
  const usual = yield* Effect.promise(() => genesisAt("Amsterdam"))
  const rich = [faucet, ...bidders].map(({ address }) => [address, { balance: toHex(parseEther("1000")) }])
  const genesis = {
    ...usual,
    config: { ...usual.config, chainId: sepolia.id },
    alloc: { ...usual.alloc, ...Object.fromEntries(rich), [gasSink.address]: { balance: "0x0", code: gasSink.code } },
    gasLimit: toHex(blockGasLimit),
    baseFeePerGas: toHex(usualBaseFee),
    // The final block is as old as usual from the start.
    timestamp: toHex(Math.floor(pace.now) - 2 * epochSlots * slotTime)
  }
  const nodes = yield* Effect.forEach(
    ["geth-1", "geth-2"],
    (name) => startExecutionClient(geth, join(folder, name), genesis)
  )
  const { rpc } = nodes[0]
  const consensus = new Consensus(nodes, pace, yield* Effect.promise(() => rpc("eth_getBlockByNumber", "0x0", false)))
  const running = yield* Effect.forkScoped(Effect.promise((signal) => consensus.run(signal)))
  const balanceOf = async (account: Address, node = nodes[0]): Promise<bigint> =>
    BigInt(await node.rpc("eth_getBalance", account, "latest"))

  /** Sends ether to a new account, and waits until both providers show it. */
  const fund = Effect.fnUntraced(function*(to: Address, value: bigint) {
    yield* Effect.promise(async () => {
      const nonce = Number(await rpc("eth_getTransactionCount", faucet.address, "pending"))
      const fees = { gas: 300_000n, maxFeePerGas: parseGwei("10"), maxPriorityFeePerGas: parseGwei("0.3") }
      await rpc(
        "eth_sendRawTransaction",
        await faucet.signTransaction({ chainId: sepolia.id, nonce, to, value, ...fees })
      )
    })
    yield* until("the faucet has paid", () => Promise.all(nodes.map((node) => balanceOf(to, node))), {
      holds: (balances) => balances.every((balance) => balance === value),
      every: "500 millis"
    })
  })

  return { urls: nodes.map(({ url }) => url), rpc, balanceOf, fund, consensus, running }
})

/** anvil, with one million gas every two seconds. It calls a block final 64 blocks later. */
export const startQuietL2 = Effect.fnUntraced(function*(pace: Pace) {
  const { url } = yield* Anvil.start({ port: 0, chainId: 77_007 })
  const rpc = callerOf(url)
  const [from] = yield* Effect.promise(() => rpc("eth_accounts"))
  // `configure` measures the traffic of the final blocks.
  let time = Math.floor(pace.now) - 2 * 180
  yield* Effect.promise(async () => {
    await rpc("anvil_setCode", gasSink.address, gasSink.code)
    await rpc("evm_setTime", time - 2)
    await rpc("anvil_setBlockTimestampInterval", 2)
    await rpc("evm_setNextBlockTimestamp", time)
  })
  const grow = async (signal: AbortSignal): Promise<void> => {
    for (; !signal.aborted; time += 2) {
      await pace.reach(time)
      await rpc("eth_sendTransactionSync", { from, to: gasSink.address, gas: toHex(1_000_000) })
    }
  }
  const running = yield* Effect.forkScoped(Effect.promise(grow))
  return { url, rpc, running, isLive: () => time > pace.now }
})
