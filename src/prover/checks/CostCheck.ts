/**
 * Checks whether the node's cost of proving is set. Without it, the node never asks for a higher price (FM-3).
 */
import { Effect } from "effect"
import { isDevelopmentChain } from "../../domain/DevelopmentChain.ts"
import { exactAmount } from "../../domain/Ether.ts"
import { shellCommand } from "../../domain/ShellCommand.ts"
import { Unchecked } from "../../platform/errors/Unchecked.ts"
import { ConfigFlags } from "../node/ConfigFlags.ts"
import type { NodeConfig } from "../node/NodeConfig.ts"
import type { Check } from "./Check.ts"

/**
 * Returns the instruction to measure and save the cost of proving.
 *
 * @param flags the flags that select the node's configuration
 */
export const costCure = (flags: ReadonlyArray<string>): string =>
  `To measure and save it, run ${shellCommand("lignum", "price", ...flags, "--cost-per-hour", "YOUR_COST", "--save")}.`

/** Returns the check that the cost of proving is set. If it is not, the check warns, except on a development chain. */
export const costCheck = ({ flagging }: Pick<NodeConfig, "flagging">, chainId: number): Check => {
  const check = { subject: "the cost of proving", look: Effect.undefined }
  const cost = flagging?.provingCost ?? 0n
  if (cost > 0n) return { ...check, remark: Effect.succeed(`${exactAmount(cost)} for each prover gas`) }
  const problem = "it is not set, so the node never asks for a higher price"
  return isDevelopmentChain(chainId)
    ? {
      ...check,
      remark: Effect.flatMap(ConfigFlags, (flags) => new Unchecked({ reason: `${problem}. ${costCure(flags)}` }))
    }
    : { ...check, caution: Effect.map(ConfigFlags, (flags) => ({ problem, cure: costCure(flags) })) }
}
