/**
 * The parameters that a devnet's first start chose. Its contracts keep them at any later pace, and in later versions.
 */
import { Duration, Effect, FileSystem, Struct } from "effect"
import { getContract } from "viem"
import { feeSignalAbi, proverRegistryAbi, stateUpdateAbi } from "../chains/l1/contracts/abi.ts"
import { readDeployment } from "../chains/l1/contracts/Deployment.ts"
import { attempt } from "../chains/l1/contracts/DeploymentFailed.ts"
import { readMarketRules } from "../chains/l1/contracts/MarketCheck.ts"
import { openCommandClient } from "../chains/l1/L1Client.ts"
import { Wei } from "../domain/Amount.ts"
import { hasFund } from "../domain/contracts/MarketRules.ts"
import { ProtocolParameters } from "../domain/contracts/ProtocolParameters.ts"
import { addressesFile, type DevnetL1 } from "./Chain.ts"
import { defaultDevnet, type DevnetConfig } from "./DevnetConfig.ts"

/** Returns the configuration with the parameters of the contracts, if the devnet has deployed them before. */
export const withDeployedParameters = Effect.fnUntraced(function*(config: DevnetConfig, { folder, url }: DevnetL1) {
  const fs = yield* FileSystem.FileSystem
  if (!(yield* fs.exists(addressesFile(folder)))) return config
  const { chainId, feeSignal, provers, stateUpdate: address, vault } = yield* readDeployment(addressesFile(folder))
  const { client } = yield* openCommandClient({ url, chainId })
  const kept = yield* attempt("reading the parameters", async () => {
    const { read: update } = getContract({ address, abi: stateUpdateAbi, client })
    const { read: signal } = getContract({ address: feeSignal, abi: feeSignalAbi, client })
    const { read: registry } = getContract({ address: provers, abi: proverRegistryAbi, client })
    return {
      targetLag: Number(await update.targetLag()),
      idleFallback: Number(await update.idleFallback()),
      proofDeadline: Number(await update.proofDeadline()),
      turnLength: Number(await update.turnLength()),
      redundancyWindow: Number(await update.redundancyWindow()),
      submissionGas: Number(await update.submissionGas()),
      bonusCap: Wei.make(await update.bonusCap()),
      leaveDelay: Number(await registry.leaveDelay()),
      minUpdates: Number(await signal.minUpdates()),
      signalStep: Number(await signal.signalStep()),
      signalDecay: Number(await signal.signalDecay())
    }
  })
  const rules = yield* attempt("reading the market", () => readMarketRules(client, { stateUpdate: address, vault }))
  const market = hasFund({ market: rules })
    ? { market: Struct.omit(rules, ["dividesLead", "rotates", "vaultRevision"]) }
    : {}
  const parameters = new ProtocolParameters({ ...Struct.omit(config.parameters, ["market"]), ...kept, ...market })
  const patience = rules.updateInterval > 0 ? Duration.seconds(rules.updateInterval) : defaultDevnet.patience
  return { ...config, parameters, patience } satisfies DevnetConfig
})
