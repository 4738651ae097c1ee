/**
 * The parameters that a devnet's first start chose. Its contracts keep them at any later pace, and in later versions.
 */
import { Effect, FileSystem, Struct } from "effect"
import { proverRegistryAbi, stateUpdateAbi } from "../chains/l1/contracts/abi.ts"
import { readDeployment } from "../chains/l1/contracts/Deployment.ts"
import { attempt } from "../chains/l1/contracts/DeploymentFailed.ts"
import { rulesInOffice } from "../chains/l1/contracts/MarketCheck.ts"
import { commandClient } from "../chains/l1/L1Client.ts"
import { hasFund } from "../domain/contracts/MarketRules.ts"
import { ProtocolParameters } from "../domain/contracts/ProtocolParameters.ts"
import { addressesFile, type DevnetL1 } from "./Chain.ts"
import type { DevnetConfig } from "./DevnetConfig.ts"

/** Returns the configuration with the parameters of the contracts, if the devnet has deployed them before. */
export const withDeployedParameters = Effect.fnUntraced(function*(config: DevnetConfig, { folder, url }: DevnetL1) {
  const fs = yield* FileSystem.FileSystem
  if (!(yield* fs.exists(addressesFile(folder)))) return config
  const { chainId, provers, stateUpdate: address, vault } = yield* readDeployment(addressesFile(folder))
  const { client } = yield* commandClient({ url, chainId })
  const read = (
    functionName: "idleFallback" | "proofDeadline" | "redundancyWindow" | "submissionGas" | "targetLag" | "turnLength"
  ) =>
    attempt(
      `reading ${functionName}`,
      async () => Number(await client.readContract({ address, abi: stateUpdateAbi, functionName }))
    )
  const kept = yield* Effect.all({
    targetLag: read("targetLag"),
    idleFallback: read("idleFallback"),
    proofDeadline: read("proofDeadline"),
    turnLength: read("turnLength"),
    redundancyWindow: read("redundancyWindow"),
    leaveDelay: attempt("reading leaveDelay", async () => {
      return Number(await client.readContract({ address: provers, abi: proverRegistryAbi, functionName: "leaveDelay" }))
    }),
    submissionGas: read("submissionGas")
  })
  const rules = yield* attempt("reading the market", () => rulesInOffice(client, { stateUpdate: address, vault }))
  const market = hasFund({ market: rules })
    ? { market: Struct.omit(rules, ["dividesLead", "rotates", "vaultRevision"]) }
    : {}
  const parameters = new ProtocolParameters({ ...Struct.omit(config.parameters, ["market"]), ...kept, ...market })
  return { ...config, parameters } satisfies DevnetConfig
})
