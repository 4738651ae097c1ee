/**
 * What consensus reads from the contracts' state before it pays, or drops blocks. All providers are
 * asked for state, and their answers are compared. Logs are taken from one provider, which could
 * change them.
 */
import type { Effect } from "effect"
import type { PublicClient } from "viem"
import { hasFund, type MarketRules } from "../../domain/contracts/MarketRules.ts"
import { toAddress } from "../../domain/Hash.ts"
import { type L1StepFailed, onL1Step } from "../../chains/l1/account/AccountSteps.ts"
import { checkpointRegistryAbi, rewardVaultAbi, stateUpdateAbi } from "../../chains/l1/contracts/abi.ts"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { rulesInOffice } from "../../chains/l1/contracts/MarketCheck.ts"
import { windDownAbi } from "../../chains/l1/contracts/Successors.ts"
import { resultOf } from "../../chains/l1/viem/Clients.ts"

/** The request includes the code that makes its calls, so the chain needs no multicall contract. */
const oneRequest = { deployless: true, allowFailure: false } as const

/** The registry's head and epoch, and the prover fees that any account has paid to the vault, as of one block. */
export const readHeadAndFees = async (
  client: PublicClient,
  deployment: Deployment,
  blockNumber: bigint
): Promise<{ readonly head: `0x${string}`; readonly epoch: bigint; readonly paid: bigint }> => {
  const registry = { address: deployment.registry, abi: checkpointRegistryAbi } as const
  const vault = { address: deployment.vault, abi: rewardVaultAbi } as const
  const inOffice = await client.readContract({ ...registry, functionName: "stateUpdate", blockNumber })
  const [head, validators, unallocated, debts, claimed, ended] = await client.multicall({
    ...oneRequest,
    allowFailure: true,
    blockNumber,
    contracts: [
      { ...registry, functionName: "headId" },
      { ...registry, functionName: "validatorSet" },
      { ...vault, functionName: "unallocated" },
      { ...vault, functionName: "owed" },
      { address: inOffice, abi: stateUpdateAbi, functionName: "claimed" },
      { address: inOffice, abi: windDownAbi, functionName: "woundDownTo" }
    ]
  })
  // A wind-down empties the vault, so the fees and the fund would seem due again.
  if (ended.status === "success") {
    throw new Error("the validators have wound the rollup down, so nothing is posted or paid. Stop this program")
  }
  const [[epoch], [settledFees]] = [resultOf(validators), resultOf(claimed)]
  // Each wei that was paid for blocks is unallocated, or has paid the fees of a settled block. The fees of blocks
  // that a recovery skipped (ST-11) count as both. No prover gets them, so they pay for later blocks.
  return { head: resultOf(head), epoch, paid: resultOf(unallocated) + settledFees - resultOf(debts) }
}

/** The rules of the vault and the active state update, or undefined if the vault has no settlement fund. */
export const readFundRules = async (client: PublicClient, deployment: Deployment): Promise<MarketRules | undefined> => {
  const registry = { address: deployment.registry, abi: checkpointRegistryAbi } as const
  const stateUpdate = toAddress(await client.readContract({ ...registry, functionName: "stateUpdate" }))
  const market = await rulesInOffice(client, { ...deployment, stateUpdate })
  return hasFund({ market }) ? market : undefined
}

/** The number of reverts so far, and the proven tip's number at the last one. */
export interface NewestRevert {
  readonly generation: number
  readonly tip: number
}

export const readNewestRevert = (
  client: PublicClient,
  deployment: Deployment,
  blockNumber: bigint
): Effect.Effect<NewestRevert, L1StepFailed> =>
  onL1Step("reading the registry's newest revert", async () => {
    const registry = { address: deployment.registry, abi: checkpointRegistryAbi } as const
    const contracts = [{ ...registry, functionName: "generation" }, { ...registry, functionName: "floor" }] as const
    const [generation, floor] = await client.multicall({ ...oneRequest, blockNumber, contracts })
    return { generation, tip: Number(floor) }
  })
