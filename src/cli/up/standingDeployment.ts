/**
 * Checks in L1's state that a deployment exists, with its payments into the reserve and the fund.
 */
import type { PublicClient } from "viem"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { readAt, registryGetters, stateUpdateGetters, vaultGetters } from "../../chains/l1/contracts/Getters.ts"

/** The deployment's payments, in wei. */
interface Payments {
  readonly reserve: bigint
  readonly advance: bigint
}

/**
 * Whether L1 has the deployment and its payments at a block. Once an update has settled, the payments are not checked.
 */
export const isStanding = async (
  client: PublicClient,
  deployment: Deployment,
  paid: Payments,
  blockNumber: bigint
): Promise<boolean> => {
  if (await client.getCode({ address: deployment.feeSignal, blockNumber }) === undefined) return false
  const vault = vaultGetters(deployment)
  const { fund, genesis, reserve, tip } = await readAt(client, blockNumber, {
    fund: vault.fund,
    reserve: vault.protocolReserve,
    genesis: registryGetters(deployment).record(deployment.genesis),
    tip: stateUpdateGetters(deployment.stateUpdate).tip
  })
  // Updates draw on both, so low balances then prove no loss, and filling them up would pay twice.
  const hasSettled = tip.number > genesis.number
  return hasSettled || (reserve >= paid.reserve && fund >= paid.advance)
}
