/**
 * Deploys the proposer and its game for lignum's present `StateUpdate`, and prints the calls that connect the portal.
 */
import { Console, Effect } from "effect"
import { checkpointRegistryAbi } from "lignum/abi"
import { compileContract, runMain } from "lignum/rollup"
import { join } from "node:path"
import { portalAbi, proposerAbi } from "./abi.ts"
import { attempt, readSetup } from "./setup.ts"

runMain(Effect.gen(function*() {
  const { gameType, l1, portal, registry } = yield* readSetup
  const factory = yield* attempt("read the `portal` of games.json", () => {
    return l1.readContract({ address: portal, abi: portalAbi, functionName: "disputeGameFactory" })
  })
  const stateUpdate = yield* attempt("read the `registry` of join.json", () => {
    return l1.readContract({ address: registry, abi: checkpointRegistryAbi, functionName: "stateUpdate" })
  })
  const bytecode = yield* compileContract(join(import.meta.dirname, "contracts/Proposer.sol"))
  const { game, proposer } = yield* attempt(`deploy from ${l1.account.address}`, async () => {
    const args = [stateUpdate, portal, gameType] as const
    const hash = await l1.deployContract({ abi: proposerAbi, bytecode, args, chain: null })
    const { contractAddress: address, status } = await l1.waitForTransactionReceipt({ hash })
    if (status !== "success" || !address) throw new Error(`L1 has reverted ${hash}`)
    return { proposer: address, game: await l1.readContract({ address, abi: proposerAbi, functionName: "game" }) }
  })
  yield* Console.log(`The proposer ${proposer} trusts the contract StateUpdate ${stateUpdate}.`)
  yield* Console.log(`1. The owner of the factory ${factory} calls setImplementation(${gameType}, ${game}).`)
  yield* Console.log(`2. Unless that type is respected already, the guardian calls setRespectedGameType(${gameType}).`)
}))
