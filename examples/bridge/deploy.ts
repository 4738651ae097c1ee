/**
 * Deploys the bridge's contract, and writes its address to `bridge.json`.
 */
import { Effect, FileSystem, Schema } from "effect"
import { toAddress } from "lignum/domain"
import { compileContract, readDeployedRollup, runMain } from "lignum/rollup"
import { createWalletClient, http, publicActions } from "viem"
import { size } from "./accounts.ts"
import { bridgeAbi, BridgeFile } from "./contract.ts"

const program = Effect.gen(function*() {
  const fs = yield* FileSystem.FileSystem
  const { account, deployment, ledger, url } = yield* readDeployedRollup("rollup.json")
  const bytecode = yield* compileContract("lignum/contracts/src/examples/Bridge.sol")
  const { blockNumber, contractAddress } = yield* Effect.promise(async () => {
    const wallet = createWalletClient({ account, transport: http(url) }).extend(publicActions)
    const hash = await wallet.deployContract({
      abi: bridgeAbi,
      bytecode,
      args: [deployment.registry, BigInt(size.depth)],
      chain: null
    })
    return wallet.waitForTransactionReceipt({ hash })
  })
  const file = yield* Schema.encodeEffect(BridgeFile)({
    l1: url,
    address: toAddress(contractAddress!),
    block: blockNumber,
    ledger: ledger!.url
  })
  yield* fs.writeFileString("bridge.json", file)
})

runMain(program)
