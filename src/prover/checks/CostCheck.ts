/**
 * Tells whether the node knows its cost of proving. Without it, the node never asks for a higher price (FM-3).
 */
import { Effect } from "effect"
import { exactAmount } from "../../domain/Ether.ts"
import { shellCommand } from "../../domain/ShellCommand.ts"
import { ConfigFlags } from "../node/ConfigFlags.ts"
import type { NodeConfig } from "../node/NodeConfig.ts"
import type { Check } from "./Check.ts"

export const costCheck = ({ flagging }: Pick<NodeConfig, "flagging">): Check => ({
  subject: "the cost of proving",
  look: Effect.undefined,
  remark: Effect.gen(function*() {
    if (flagging !== undefined && flagging.provingCost > 0n) return `${exactAmount(flagging.provingCost)} for each prover gas`
    const price = shellCommand("lignum", "price", ...yield* ConfigFlags, "--cost-per-hour", "YOUR_COST", "--save")
    return `it is not set, so the node never asks for a higher price. To measure and save it, run ${price}`
  })
})
