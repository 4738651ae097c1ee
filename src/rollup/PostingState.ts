/**
 * What consensus reads from the contracts' state before it pays, or drops blocks. All providers are
 * asked for state, and their answers are compared. Logs are taken from one provider, which could
 * change them.
 */
import { Effect } from "effect"
import type { PublicClient } from "viem"
import { L1StepFailed, onL1Step } from "../chains/l1/account/AccountSteps.ts"
import { checkpointRegistryAbi, rewardVaultAbi, stateUpdateAbi } from "../chains/l1/contracts/abi.ts"
import type { Deployment } from "../chains/l1/contracts/Deployment.ts"
import type { Reverted } from "./ledger/LedgerTables.ts"

/** The request includes the code that makes its calls, so the chain needs no multicall contract. */
const oneRequest = { deployless: true, allowFailure: false } as const

/** The registry's head, and the prover fees that any account has paid to the vault, as of one block. */
export const readHeadAndFees = async (
  client: PublicClient,
  deployment: Deployment,
  blockNumber: bigint
): Promise<{ readonly head: `0x${string}`; readonly paid: bigint }> => {
  const registry = { address: deployment.registry, abi: checkpointRegistryAbi } as const
  const vault = { address: deployment.vault, abi: rewardVaultAbi } as const
  const inOffice = await client.readContract({ ...registry, functionName: "stateUpdate", blockNumber })
  const [head, unallocated, debts, [settledFees]] = await client.multicall({
    ...oneRequest,
    blockNumber,
    contracts: [
      { ...registry, functionName: "headId" },
      { ...vault, functionName: "unallocated" },
      { ...vault, functionName: "owed" },
      { address: inOffice, abi: stateUpdateAbi, functionName: "claimed" }
    ]
  })
  // Each wei that was paid for blocks is unallocated, or has paid the fees of a settled block.
  return { head, paid: unallocated + settledFees - debts }
}

/** Fails unless the registry shows a revert as of a block. It stores the number of reverts, and the tip at the last. */
export const confirmRevert: (
  client: PublicClient,
  deployment: Deployment,
  blockNumber: bigint,
  revert: Reverted
) => Effect.Effect<void, L1StepFailed> = Effect.fnUntraced(function*(
  client: PublicClient,
  deployment: Deployment,
  blockNumber: bigint,
  { generation, tip }: Reverted
) {
  const step = `confirming revert ${generation}`
  const registry = { address: deployment.registry, abi: checkpointRegistryAbi } as const
  const contracts = [{ ...registry, functionName: "generation" }, { ...registry, functionName: "floor" }] as const
  const [reverts, floor] = yield* onL1Step(step, () => client.multicall({ ...oneRequest, blockNumber, contracts }))
  if (generation >= 1 && (generation < reverts || (generation === reverts && floor === BigInt(tip.number)))) return
  const reason = `the logs show a revert to block ${tip.number} that the registry does not have, ` +
    "so the ledger does not follow it. Check the first L1 provider"
  return yield* new L1StepFailed({ step, reason })
})
