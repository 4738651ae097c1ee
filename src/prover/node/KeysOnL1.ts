/**
 * Reads which of a node's proving-key folders L1 accepts: now, and under a pending successor (ST-10). The addresses
 * file has only the keys of the day on which it was written.
 */
import { Effect, Predicate } from "effect"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { activeStateUpdate } from "../../chains/l1/contracts/Getters.ts"
import { type NamedSuccessor, readSuccessor } from "../../chains/l1/contracts/Successors.ts"
import { type L1Unavailable, systemIdOf } from "../../chains/l1/L1.ts"
import { l1Reader, withL1Client } from "../../chains/l1/L1Client.ts"
import type { ProviderUrls } from "../../chains/l1/Providers.ts"
import { findSystemId } from "../../chains/l1/upgrades/SystemIds.ts"
import { ask } from "../../chains/l1/viem/Clients.ts"
import { takesProofs } from "../../chains/l1/viem/StateUpdate.ts"
import type { Address, Bytes32 } from "../../domain/Hash.ts"

export interface KeyFolder {
  readonly folder: string
  readonly system: string
  readonly verifyingKeys: Bytes32
}

export interface TakenKeys {
  readonly now: ReadonlyArray<KeyFolder>
  /** Undefined while no successor is pending. */
  readonly next: NamedSuccessor & { readonly taken: ReadonlyArray<KeyFolder> } | undefined
}

/** Asks L1 which folders' keys the active `StateUpdate` contract accepts, and which its pending successor does. */
export const keysOnL1 = (
  url: ProviderUrls,
  deployment: Deployment,
  folders: ReadonlyArray<KeyFolder>
): Effect.Effect<TakenKeys, Pick<L1Unavailable, "reason">> =>
  withL1Client(
    Effect.gen(function*() {
      const client = yield* l1Reader
      const takenBy = (contract: Address) =>
        Effect.filter(folders, ({ system, verifyingKeys }) => {
          const takes = (id: number) => takesProofs(client, contract, id, verifyingKeys)
          return Effect.map(findSystemId(systemIdOf(deployment, system), takes), Predicate.isNotUndefined)
        })
      const active = yield* ask("CheckpointRegistry.stateUpdate", () => activeStateUpdate(client, deployment))
      const named = yield* ask("CheckpointRegistry.successor", () => readSuccessor(client, deployment))
      const next = named && { ...named, taken: yield* takenBy(named.contract) }
      return { now: yield* takenBy(active), next }
    }),
    { url, chainId: deployment.chainId }
  )
