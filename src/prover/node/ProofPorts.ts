/**
 * Checks a node's key folders, and builds their proof systems. A prover's code is loaded only if a folder needs it.
 */
import { Array, Context, Effect, Layer, Order } from "effect"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { type Condition, NodeUnfit } from "../../domain/Condition.ts"
import { loadKeys } from "../../proofs/keys/CircuitKeys.ts"
import * as CommandProofs from "../../proofs/command/CommandProofs.ts"
import { unfitKeys } from "../../proofs/keys/DevelopmentKeys.ts"
import { readKeyFolder } from "../../proofs/KeyFolder.ts"
import { ProofSystem, systemsContext } from "../../proofs/ProofSystem.ts"
import { keyFolders, type ProvingConfig } from "./NodeConfig.ts"
import type { MachineProving } from "./OperatorSettings.ts"
import { withVerifyLimit } from "./VerifyLimit.ts"

const unfit = (condition: Condition) => new NodeUnfit({ condition })

/**
 * Refuses keys that the deployed contracts do not verify, and development keys unless deployment and node both allow
 * them.
 *
 * @param contracts where the deployment comes from
 */
export const expectKeysOf = Effect.fnUntraced(function*(
  { chainId, developmentKeys, proofSystems }: Deployment,
  contracts: string,
  proving: Pick<typeof ProvingConfig.Type, "keys" | "developmentKeys">
) {
  for (const keys of keyFolders(proving)) {
    const { developmentOnly, system, verifyingKeys } = yield* readKeyFolder(keys)
    if (proofSystems[system]?.verifyingKeys !== verifyingKeys)
      return yield* unfit({ _tag: "KeysForeign", keys: `the keys in ${keys}`, contracts })
    const reason = yield* unfitKeys(
      { developmentOnly },
      {
        chainId,
        allowed: developmentKeys && proving.developmentKeys,
        option: developmentKeys
          ? "set `proving.developmentKeys` in the node's configuration"
          : "deploy with `developmentKeys` and set `proving.developmentKeys`"
      }
    )
    if (reason !== undefined) return yield* unfit({ _tag: "KeysUnfit", keys, reason })
  }
})

/** Builds the proof system that a program brings, if it brings one. Refuses one that the contracts do not verify. */
export const ownSystems = Effect.fnUntraced(
  function*<E>(layer: Layer.Layer<ProofSystem, E> | undefined, deployment: Deployment, contracts: string) {
    if (layer === undefined) return []
    const system = Context.get(yield* Layer.build(layer), ProofSystem)
    if (deployment.proofSystems[system.id]?.verifyingKeys === system.verifyingKeys) return [system]
    return yield* unfit({ _tag: "KeysForeign", keys: `the verifying keys of the proof system ${system.id}`, contracts })
  }
)

/** Builds the proof system of a key folder. */
export const provingSystem = Effect.fnUntraced(function*(
  folder: string,
  { command, niceness, setup = process.env["CRS_PATH"], workers }: Omit<MachineProving, "keys">
) {
  const build = <E>(layer: Layer.Layer<ProofSystem, E>) => Effect.map(Layer.build(layer), Context.get(ProofSystem))
  switch ((yield* readKeyFolder(folder)).system) {
    case "groth16": {
      const Groth16 = yield* Effect.promise(() => import("../../proofs/groth16/Groth16.ts"))
      const keys = yield* loadKeys(folder)
      return yield* build(
        Groth16.layer({ keys, workers, niceness, ...(command === undefined ? {} : { externalProver: { command } }) })
      )
    }
    case "ultrahonk": {
      const UltraHonk = yield* Effect.promise(() => import("../../proofs/honk/UltraHonk.ts"))
      return yield* build(
        UltraHonk.layer({ keys: folder, workers, niceness, ...(setup === undefined ? {} : { setup }) })
      )
    }
    default:
      return yield* build(CommandProofs.layer({ keys: folder, workers, niceness }))
  }
})

/** Builds the node's proof systems. `expectKeysOf` compares their keys with the contracts'. */
export const provingSystems = (settings: MachineProving) => {
  return Effect.forEach(keyFolders(settings), (folder) => provingSystem(folder, settings))
}

/** Sorts proof systems as the rollup prefers them, which is by their ids on L1 (ST-3). Limits their verifications. */
export const inRollupsOrder = Effect.fnUntraced(
  function*(systems: ReadonlyArray<ProofSystem["Service"]>, { proofSystems }: Deployment) {
    const sorted = Array.sortWith(
      systems.map(withVerifyLimit),
      ({ id }) => proofSystems[id]?.id ?? Number.POSITIVE_INFINITY,
      Order.Number
    )
    return Array.isReadonlyArrayNonEmpty(sorted) ? systemsContext(sorted) : yield* unfit({ _tag: "KeysMissing" })
  }
)
