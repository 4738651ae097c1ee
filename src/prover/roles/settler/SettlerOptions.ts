/**
 * The operator's settings for settling.
 */
import { Context, Duration, Effect } from "effect"
import { L1 } from "../../../chains/l1/L1.ts"
import type { ProtocolParameters } from "../../../domain/contracts/ProtocolParameters.ts"
import { completionTime } from "../../../domain/ProofTimes.ts"
import type { SettlingPolicy } from "../../../domain/settling/Settling.ts"
import { ProofSystem } from "../../../proofs/ProofSystem.ts"
import type { SettlingConfig } from "../../node/NodeConfig.ts"

type Settling = typeof SettlingConfig.Type

/** The section `settling` of the configuration, and what the settler needs of the other sections. */
export interface SettlerOptions extends Omit<Settling, "patience" | "replaceAfter" | "headStart"> {
  readonly patience: Duration.Input
  readonly replaceAfter: Duration.Input
  readonly headStart?: Duration.Input
  /** Whether the head start grows with the measured time of the final proof (`domain/settling/RaceOrder.ts`). */
  readonly scalesHeadStart: boolean
  /** The setting `l1.confirmations`. */
  readonly confirmations: number
  /** The parameters that the contracts were deployed with. */
  readonly parameters: ProtocolParameters
  /** The rollup's blocks between two checkpoints. With it, the last blocks before a pause settle sooner (CP-6). */
  readonly checkpointInterval?: number
  /** Only a simulated player sets this to false, and then holds no update back for its own flag (FM-7). */
  readonly holdsForRaise?: boolean
  /** Whether any of the operator's hosts listens to other provers. Default: whether this one does. */
  readonly hasGossip?: boolean
}

export const SettlerOptions = Context.Service<SettlerOptions>("lignum/SettlerOptions")

/** How soon the settler and the outbox retry while something is pending, held back or failing. */
export const SettlerTick = Context.Reference<Duration.Input>("lignum/SettlerTick", { defaultValue: () => "1 second" })

/** Returns the settings, within the limits of the proof system. */
export const policyOf = Effect.fnUntraced(function*(
  options: SettlerOptions
): Effect.fn.Return<SettlingPolicy, never, L1 | ProofSystem> {
  const { maxHeaders, maxLeaves, updateWork, usualTimes = {} } = yield* ProofSystem
  const hasUsualHeadStart = options.headStart === undefined && options.scalesHeadStart
  return {
    me: (yield* L1).account,
    parameters: options.parameters,
    blocksPerUpdate: options.blocksPerUpdate,
    maxBlocks: Math.min(options.maxBlocks, maxLeaves),
    maxHeaders,
    checkpointInterval: options.checkpointInterval,
    patience: Duration.toMillis(options.patience) + completionTime(options.blocksPerUpdate, usualTimes),
    headStart: hasUsualHeadStart ? undefined : Duration.toMillis(options.headStart ?? 0),
    scalesHeadStart: updateWork && options.scalesHeadStart,
    statedAssembly: usualTimes.submission,
    races: options.when === "race",
    revertsUnproven: options.revertUnproven
  }
})
