/**
 * Reads the parameters that a successor can change (ST-10).
 */
import { Record, Result } from "effect"
import type { PublicClient } from "viem"
import { rulesOf } from "../../../domain/contracts/MarketRules.ts"
import { designations, ProtocolParameters } from "../../../domain/contracts/ProtocolParameters.ts"
import { stateUpdateAbi } from "./abi.ts"
import type { Deployment } from "./Deployment.ts"
import { successorParameters } from "./DeploymentCheck.ts"
import { type Getter, gettersOf, readAt } from "./Getters.ts"
import { readMarketRules } from "./MarketCheck.ts"
import { hasView } from "./Revisions.ts"

/**
 * Reads the protocol parameters of a `StateUpdate` contract. Returns the `configured` ones if the contract has none, as
 * a wind-down does, or if its values are invalid.
 */
export const readParameters = async (
  client: PublicClient,
  contracts: Pick<Deployment, "stateUpdate" | "vault">,
  configured: ProtocolParameters
): Promise<ProtocolParameters> => {
  if (!await hasView(client, contracts.stateUpdate, "targetLag")) return configured
  const get = gettersOf(stateUpdateAbi, contracts.stateUpdate)
  const getters = Record.fromIterableWith(successorParameters, (name): [string, Getter<unknown>] => {
    const decode = (value: unknown): unknown => {
      if (name === "designation") return designations[Number(value)]
      return typeof configured[name] === "number" ? Number(value) : value
    }
    return [name, { ...get(name, decode), ifMissing: configured[name] }]
  })
  const found = await readAt(client, "latest", getters)
  const market = rulesOf(configured).updateBlocks > 0 && { market: await readMarketRules(client, contracts) }
  return Result.getOrElse(
    Result.try(() => new ProtocolParameters({ ...configured, ...found, ...market })),
    () => configured
  )
}
