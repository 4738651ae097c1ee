/**
 * What the validators of a devnet decide on L1 with a quorum certificate (ST-10, ST-11).
 */
import type { Bytes32 } from "../../domain/Hash.ts"
import { certifyDigest } from "../../domain/QuorumCertificate.ts"
import { checkpointRegistryAbi } from "../../chains/l1/contracts/abi.ts"
import { devnetValidatorKeys } from "../ledger/Validators.ts"
import { l1Accounts } from "../Chain.ts"
import type { DevnetProofSystem } from "../DevnetConfig.ts"
import { clientsOf, onL1Step } from "../../chains/l1/account/AccountSteps.ts"
import type { Stage } from "./Scenario.ts"

/** The calls, each signed by all validators. */
export const decisionsOf = ({ config, deployment, url }: Stage["devnet"]) => {
  const { client, mined, wallet } = clientsOf(url, l1Accounts.treasury)
  const registry = { address: deployment.registry, abi: checkpointRegistryAbi } as const
  const signers = new Map(devnetValidatorKeys(config.ledger).map(({ secretKey }, index) => [index, secretKey]))
  const certify = (digest: Bytes32) => certifyDigest(digest, signers)
  const until = async () => (await client.getBlock()).timestamp + 3_600n
  return {
    switchOff: (name: DevnetProofSystem) => onL1Step("switching off the verifier", async () => {
      const system = deployment.proofSystems[name]!.id
      const validUntil = await until()
      const { signature, signers } = certify(
        await client.readContract({ ...registry, functionName: "switchOffDigest", args: [deployment.stateUpdate, system, validUntil] })
      )
      return mined(
        await wallet.writeContract({
          ...registry,
          chain: null,
          functionName: "switchOff",
          args: [deployment.stateUpdate, system, validUntil, signers, signature]
        })
      )
    }),
    name: (successor: `0x${string}`) =>
      onL1Step("naming the successor", async () => {
        const validUntil = await until()
        const { signature, signers } = certify(await client.readContract({ ...registry, functionName: "successorDigest", args: [successor, validUntil] }))
        return mined(await wallet.writeContract({ ...registry, chain: null, functionName: "nameSuccessor", args: [successor, validUntil, signers, signature] }))
      }),
    install: onL1Step(
      "activating the successor",
      async () => mined(await wallet.writeContract({ ...registry, chain: null, functionName: "installSuccessor" }))
    )
  }
}
