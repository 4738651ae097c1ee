/**
 * Tells up to which base fee nodes with this configuration keep the rollup live.
 */
import { Duration, Effect } from "effect"
import { callGasOf } from "../../domain/fees/CallGas.ts"
import { explainLiveness, explainProviders } from "../../domain/fees/Liveness.ts"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { confirmsEarnings } from "../../chains/l1/Witnesses.ts"
import type { NodeConfig } from "../node/NodeConfig.ts"
import type { Check } from "./Check.ts"

export const livenessCheck = (
  { l1: { confirmations, url }, rollup, settling }: Pick<NodeConfig, "l1" | "rollup" | "settling">,
  { proofSystems }: Pick<Deployment, "proofSystems">
): Check => ({
  subject: "the highest gas price",
  look: Effect.undefined,
  remark: Effect.sync(() => {
    const preferred = Object.keys(proofSystems).find((name) => proofSystems[name]!.id === 1) ?? "groth16"
    const { block, update } = rollup.settlementGas
    const gas = { ...callGasOf(preferred), block, update }
    const blockTime = Duration.toMillis(rollup.blockTime)
    const terms = { ...rollup, blockTime, gas, confirmations, settling, confirmsEarnings: confirmsEarnings(url) }
    if (terms.confirmsEarnings) return `with this node's settings, ${explainLiveness(terms)}`
    return `with this node's settings, which name one L1 provider, ${explainLiveness(terms)}. ` +
      `${explainProviders(terms)}. \`lignum deploy --dry-run\` and \`simulate\` assume two, and default settings`
  })
})
