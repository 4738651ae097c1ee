/**
 * Tells up to which base fee nodes with this configuration keep the rollup live.
 */
import { Duration, Effect } from "effect"
import { callGasOf } from "../../domain/fees/CallGas.ts"
import { explainLiveness } from "../../domain/fees/Liveness.ts"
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
    const alone = terms.confirmsEarnings ? "" : ". Earnings offset no gas, because l1.url has only one provider"
    return `with this node's settings, ${explainLiveness(terms)}${alone}`
  })
})
