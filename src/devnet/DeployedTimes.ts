/**
 * The durations that a devnet's first start derived from its pace. Its contracts keep them at any later pace.
 */
import { Effect, FileSystem } from "effect"
import { readerOf } from "../chains/l1/account/Inclusion.ts"
import { stateUpdateAbi } from "../chains/l1/contracts/abi.ts"
import { readDeployment } from "../chains/l1/contracts/Deployment.ts"
import { attempt } from "../chains/l1/contracts/DeploymentFailed.ts"
import { ProtocolParameters } from "../domain/contracts/ProtocolParameters.ts"
import { addressesFile, type DevnetL1 } from "./Chain.ts"
import type { DevnetConfig } from "./DevnetConfig.ts"

/** Returns the configuration with the durations of the contracts, if the devnet has deployed them before. */
export const withDeployedTimes = Effect.fnUntraced(function*(config: DevnetConfig, { folder, url }: DevnetL1) {
  const fs = yield* FileSystem.FileSystem
  if (!(yield* fs.exists(addressesFile(folder)))) return config
  const { chainId, stateUpdate: address } = yield* readDeployment(addressesFile(folder))
  const client = readerOf({ url, chainId })
  const read = (functionName: "idleFallback" | "proofDeadline" | "targetLag") =>
    attempt(`reading ${functionName}`, async () => Number(await client.readContract({ address, abi: stateUpdateAbi, functionName })))
  const times = yield* Effect.all({
    targetLag: read("targetLag"),
    idleFallback: read("idleFallback"),
    proofDeadline: read("proofDeadline")
  })
  return { ...config, parameters: new ProtocolParameters({ ...config.parameters, ...times }) } satisfies DevnetConfig
})
