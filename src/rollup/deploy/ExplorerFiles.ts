/**
 * Writes what Etherscan, Sourcify and Blockscout ask for to verify a contract: one folder for each address.
 */
import { Effect, FileSystem } from "effect"
import { join } from "node:path"
import { decodeDeployData, encodeAbiParameters, getContractAddress } from "viem"
import { stateUpdateAbi } from "../../chains/l1/contracts/abi.ts"
import { compilerVersion, type ContractSource, sourcesOfBuild } from "../../chains/l1/contracts/ContractBuild.ts"
import { toAddress } from "../../domain/Hash.ts"
import { writeJson } from "../../platform/config/ConfigurationFile.ts"
import type { Creation } from "../creation/ContractCreation.ts"
import type { DeployOptions } from "../creation/Deploy.ts"
import { writeDurably } from "../../platform/files/DurableFile.ts"

export type CreatedContract = Pick<Creation, "address" | "data" | "name">

type Sources = Effect.Effect<ReadonlyArray<ContractSource>, Error>

/** The sources of lignum's contracts, and of those verifiers whose proving-key folders have one. */
export const sourcesOf = ({ contracts, verifiers }: Pick<DeployOptions, "contracts" | "verifiers">): Sources => {
  const ofVerifiers = Effect.all(verifiers.flatMap(({ source }) => source === undefined ? [] : [source]))
  return Effect.zipWith(sourcesOfBuild(contracts), ofVerifiers, (own, others) => [...own, ...others])
}

interface Verifiable extends Omit<ContractSource, "bytecode"> {
  readonly address: CreatedContract["address"]
  readonly constructorArguments: string
}

/**
 * The contract that the constructor of a `StateUpdate` contract with led runs creates. It has the same compiler
 * settings.
 */
function* bookingsOf(
  { address, data }: CreatedContract,
  { bytecode, input, name }: ContractSource
): Generator<Verifiable> {
  if (name !== "StateUpdate") return
  const [, , provers, , , parameters, { leadTime }] = decodeDeployData({ abi: stateUpdateAbi, bytecode, data }).args
  if (leadTime === 0) return
  const [, , proversType, , , parametersType] = stateUpdateAbi.find((each) => each.type === "constructor")!.inputs
  const marketType = parametersType.components.find((each) => each.name === "market")!
  const types = [proversType, { type: "uint32" }, parametersType, marketType] as const
  const file = "contracts/src/Bookings.sol"
  const json = JSON.parse(input) as { readonly settings: object }
  const outputSelection = { [file]: { Bookings: ["abi", "evm.bytecode.object"] } }
  yield {
    file,
    name: "Bookings",
    input: JSON.stringify({ ...json, settings: { ...json.settings, outputSelection } }),
    address: toAddress(getContractAddress({ from: address, nonce: 1n })),
    constructorArguments: encodeAbiParameters(types, [provers, leadTime, parameters, parameters.market]).slice(2)
  }
}

/**
 * Writes the verification files of each contract whose source gives the code that was sent. The contracts exist by now,
 * so a failure only warns.
 */
export const writeExplorerFiles = Effect.fnUntraced(
  function*(
    folder: string,
    chainId: number,
    contracts: ReadonlyArray<CreatedContract>,
    sources: Sources
  ): Effect.fn.Return<void, Error, FileSystem.FileSystem> {
    const known = yield* sources
    for (const contract of contracts) {
      const { address, data, name } = contract
      const source = known.find(({ bytecode }) => data.startsWith(bytecode))
      if (source === undefined) {
        yield* Effect.logInfo(
          `${name} gets no files for explorers, because its proving-key folder has no source for its code`
        )
        continue
      }
      const created = { ...source, address, constructorArguments: data.slice(source.bytecode.length) }
      for (const each of [created, ...bookingsOf(contract, source)]) {
        const place = join(folder, `${each.name}-${each.address}`)
        yield* writeJson(join(place, "contract.json"), {
          chainId,
          address: each.address,
          contractName: `${each.file}:${each.name}`,
          compilerVersion,
          constructorArguments: each.constructorArguments
        })
        yield* writeDurably(join(place, "input.json"), each.input)
      }
    }
    yield* Effect.logDebug(`${folder} has the files with which an explorer verifies the contracts`)
  },
  Effect.catch(({ message }) => Effect.logWarning(`the files for explorers are incomplete: ${message}`))
)
