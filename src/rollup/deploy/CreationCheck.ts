/**
 * Checks the transactions that created a rollup's contracts. A contract's code does not show what was written into its storage when it was
 * created, such as one more verifier, with which false blocks could be proven.
 */
import { decodeAbiParameters, getContractAddress, type Hex, parseAbiParameters, type PublicClient } from "viem"
import { type Address, toAddress } from "../../domain/Hash.ts"
import type { ContractName } from "../../chains/l1/contracts/ContractBuild.ts"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { type Expected, knownContracts, type Requirement } from "../../chains/l1/contracts/DeploymentCheck.ts"
import { attempt } from "../../chains/l1/contracts/DeploymentFailed.ts"
import { earlierCreation } from "../../chains/l1/contracts/EarlierRevisions.ts"
import { checkpointRegistryAbi } from "../../chains/l1/contracts/abi.ts"
import { verifiersIn } from "../../chains/l1/contracts/Successors.ts"

/** The most blocks that are searched for a deployment's transactions. */
export const searched = 1_000

/** The first arguments of two constructors. The parameters, which come later, are shorter in the first revision. */
const stateUpdateArguments = parseAbiParameters(
  "address registry, address vault, address provers, bytes32[6] genesis, address[] verifiers"
)
const registryArguments = parseAbiParameters("bytes32[6] genesis, bytes keys")

/** Returns the data of the transactions that created contracts, by the contracts' addresses. */
export const findCreations = async (client: PublicClient, firstBlock: number, addresses: ReadonlySet<Address>): Promise<ReadonlyMap<Address, Hex>> => {
  const end = Math.min(firstBlock + searched, Number(await client.getBlockNumber()) + 1)
  const found = new Map<Address, Hex>()
  for (let number = firstBlock; number < end && found.size < addresses.size; number++) {
    const { transactions } = await client.getBlock({ blockNumber: BigInt(number), includeTransactions: true })
    for (const { from, input, nonce, to } of transactions) {
      const address = to === null ? toAddress(getContractAddress({ from, nonce: BigInt(nonce) })) : undefined
      if (address !== undefined && addresses.has(address)) found.set(address, input)
    }
  }
  return found
}

/** What was deployed. It needs an L1 provider that still has the deployment's blocks. */
export const creationOf = (
  client: PublicClient,
  deployment: Deployment,
  { contracts: { contracts }, office = deployment.stateUpdate, validators }: Expected
): Requirement => ({
  name: "creation",
  subject: "their creation",
  needs: "their code",
  problem: attempt("checking their creation", async () => {
    // The files do not say in which blocks a successor and its verifiers were created.
    const isFirst = office === deployment.stateUpdate
    const known = knownContracts(isFirst ? deployment : { ...deployment, proofSystems: {} })
    const creations = await findCreations(client, deployment.block, new Set(known.map(([, address]) => address)))
    const given = new Map<ContractName, Hex>()
    for (const [name, address] of known) {
      const data = creations.get(address)
      if (data === undefined) return `no transaction in the ${searched} blocks from block ${deployment.block} on created ${name} (${address})`
      const code = earlierCreation(name, data) ?? contracts[name].bytecode
      if (!data.startsWith(code)) return `${name} (${address}) was created by other code, which can have written anything into its storage`
      given.set(name, `0x${data.slice(code.length)}`)
    }
    const verifiers = isFirst ? decodeAbiParameters(stateUpdateArguments, given.get("StateUpdate")!)[4] : await verifiersIn(client, office)
    const listed = new Set(Object.values(deployment.proofSystems).map(({ verifier }) => verifier))
    const hidden = verifiers.filter((verifier) => !listed.has(toAddress(verifier)))
    if (hidden.length > 0) {
      const ifStale = isFirst ? "" : ". If the file is older than the last upgrade, check the new one"
      return `the contract StateUpdate was created with the verifier ${hidden.join(", ")}, ` +
        `which the file does not have. Its maker may be able to prove false blocks${ifStale}`
    }
    const [, keys] = decodeAbiParameters(registryArguments, given.get("CheckpointRegistry")!)
    const [epoch] = await client.readContract({ address: deployment.registry, abi: checkpointRegistryAbi, functionName: "validatorSet" })
    return validators === undefined || epoch > 0n || keys === validators ? undefined : "the registry was created with other validators"
  })
})
