/**
 * Says what a rollup risks whose batches or blocks can exceed the cap of `domain/source/BatchCap.ts`.
 */
import { gasText } from "../../domain/Gas.ts"

export interface CapRisk {
  readonly text: string
  readonly cure: string
}

/** Returns the warning and the remedy for an L2 whose block gas limit exceeds the batch cap. */
export const blockAboveCap = (gasLimit: number, cap: number): CapRisk => ({
  text: `the chain allows ${gasText(gasLimit)} in a block, and provers are only known to bear ${
    gasText(cap)
  } in a batch`,
  cure: "A batch has at least one block, so one costly block could stop settlement. " +
    `Lower the L2's gas limit to ${cap.toLocaleString("en")}.`
})

/** Returns the warning and the remedy for a `blockGas` that exceeds the batch cap. */
export const batchAboveCap = (blockGas: number, cap: number): CapRisk => ({
  text: `a user can fill a batch of ${
    gasText(blockGas)
  } with work or a witness that provers cannot bear, which stops settlement`,
  cure: `Before the deployment, state a \`blockGas\` of at most ${cap}. ` +
    `Afterwards, run \`lignum terms change --block-gas ${cap}\`. With --dry-run, it only prints what smaller batches cost.`
})
