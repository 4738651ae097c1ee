/**
 * Finds out before a bond is paid whether the node could prove at all.
 */
import { Effect } from "effect"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import type { NodeConfig } from "../../prover/node/NodeConfig.ts"

/** Returns what is wrong with the proving keys, and what to do. Undefined if the node would accept them. */
export const faultOfKeys = Effect.fnUntraced(function*({ l1, proving }: NodeConfig, deployment: Deployment) {
  // Imported here, so that help and wrong flags do not wait for the proof systems' code.
  const { expectKeysOf } = yield* Effect.promise(() => import("../../prover/node/ProofPorts.ts"))
  return yield* Effect.match(expectKeysOf(deployment, { contracts: l1.addressesFile, url: l1.url }, proving), {
    onSuccess: () => undefined,
    onFailure: ({ message }) => `The node will not start with these proving keys: ${message}`
  })
})
