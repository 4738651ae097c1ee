/**
 * Contracts that a test deploys by itself, to compare what they answer with the node.
 */
import { Effect } from "effect"
import { type Abi, createPublicClient, createWalletClient, type Hex, http } from "viem"
import { anvil } from "viem/chains"
import { l1Accounts } from "../../../src/devnet/Chain.ts"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { compile } from "../../e2e/differential/Compile.ts"

/** Deploys a contract on a chain that runs. */
export const deployOn = <const A extends Abi>(
  url: string,
  { abi, args = [], bytecode }: { readonly abi: A; readonly bytecode: Hex; readonly args?: ReadonlyArray<unknown> }
) =>
  Effect.promise(async () => {
    const wallet = createWalletClient({ account: l1Accounts.sequencer, chain: anvil, transport: http(url) })
    const client = createPublicClient({ chain: anvil, transport: http(url), pollingInterval: 20 })
    const { contractAddress } = await client.waitForTransactionReceipt({
      hash: await wallet.deployContract({ abi: abi as Abi, bytecode, args })
    })
    return { client, wallet, address: contractAddress!, abi }
  })

/** Deploys `contracts/test/NAME.sol`, compiled as for a deployment, on a chain of its own. */
export const deployOnChain = Effect.fnUntraced(function*<const A extends Abi>(name: string, abi: A) {
  const { url } = yield* Anvil.start({ port: 0, chainId: anvil.id })
  return yield* deployOn(url, { abi, bytecode: compile(`contracts/test/${name}.sol`)[name]!.bytecode })
})
