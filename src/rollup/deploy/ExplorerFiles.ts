/**
 * Writes what Etherscan, Sourcify and Blockscout ask for to verify a contract: one folder for each address.
 */
import { Effect, FileSystem } from "effect"
import { join } from "node:path"
import { compilerVersion, type ContractSource, sourcesOfBuild } from "../../chains/l1/contracts/ContractBuild.ts"
import { writeJson } from "../../platform/config/ConfigurationFile.ts"
import type { Creation } from "../creation/ContractCreation.ts"
import type { DeployOptions } from "../creation/Deploy.ts"

export type CreatedContract = Pick<Creation, "address" | "data" | "name">

type Sources = Effect.Effect<ReadonlyArray<ContractSource>, Error>

/** The sources of lignum's contracts, and of those verifiers whose key folders have one. */
export const sourcesOf = ({ contracts, verifiers }: Pick<DeployOptions, "contracts" | "verifiers">): Sources => {
  const ofVerifiers = Effect.all(verifiers.flatMap(({ source }) => source === undefined ? [] : [source]))
  return Effect.zipWith(sourcesOfBuild(contracts), ofVerifiers, (own, others) => [...own, ...others])
}

/** A source counts only if it gives the code that was sent. The contracts exist by now, so a failure only warns. */
export const writeExplorerFiles = Effect.fnUntraced(
  function*(
    folder: string,
    chainId: number,
    contracts: ReadonlyArray<CreatedContract>,
    sources: Sources
  ): Effect.fn.Return<void, Error, FileSystem.FileSystem> {
    const fs = yield* FileSystem.FileSystem
    const known = yield* sources
    for (const { address, data, name } of contracts) {
      const source = known.find(({ bytecode }) => data.startsWith(bytecode))
      if (source === undefined) {
        yield* Effect.logInfo(`${name} gets no files for explorers, because its key folder has no source for its code`)
        continue
      }
      const place = join(folder, `${source.name}-${address}`)
      yield* writeJson(join(place, "contract.json"), {
        chainId,
        address,
        contractName: `${source.file}:${source.name}`,
        compilerVersion,
        constructorArguments: data.slice(source.bytecode.length)
      })
      yield* fs.writeFileString(join(place, "input.json"), source.input)
    }
    yield* Effect.logInfo(`${folder} has the files with which an explorer verifies the contracts`)
  },
  Effect.catch(({ message }) => Effect.logWarning(`the files for explorers are incomplete: ${message}`))
)
