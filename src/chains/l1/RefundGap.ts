/**
 * Finds out whether a deployed rollup's refund still covers an update (RW-11).
 *
 * Receipts tell that for any verifier, but provers stop sending updates once the gap costs them too much. So the gas of
 * the built-in proof systems is also compared without a receipt.
 */
import { Effect } from "effect"
import { maxUint64, type PublicClient } from "viem"
import { checkpointRegistryAbi } from "./contracts/abi.ts"
import type { Deployment } from "./contracts/Deployment.ts"
import { attempt, type DeploymentFailed } from "./contracts/DeploymentFailed.ts"
import { rulesInOffice } from "./contracts/MarketCheck.ts"
import { readLine, verifierIn } from "./contracts/Successors.ts"
import { readRecentUpdates } from "./RecentGas.ts"
import { builtInSystems, type SystemLimits } from "../../domain/BuiltInSystems.ts"
import { hasFund, type MarketRules, refundFigures, refundGas } from "../../domain/contracts/MarketRules.ts"
import { samplesWanted } from "../../domain/fees/MeasuredGas.ts"
import { expectedGas, gasOfUpdate, type UpdateGas, worstShape } from "../../domain/fees/ReceiptGas.ts"
import { Unchecked } from "../../platform/errors/Unchecked.ts"

export interface GapOptions {
  readonly client: PublicClient
  readonly deployment: Deployment
  /** Default: every update ends at the next checkpoint. */
  readonly checkpointInterval?: number | undefined
  /** Measures a built-in proof system. Without it, or if it fails, the gas under Osaka counts. */
  readonly measure?: (system: SystemLimits, rules: MarketRules) => Effect.Effect<UpdateGas, DeploymentFailed>
}

interface Gap {
  /** The update and a verb, as the start of a sentence. */
  readonly subject: string
  readonly gas: bigint
  readonly refund: bigint
}

const step = "comparing the refund with an update's gas"

/** One update may have been padded, or have paid for a new prover's storage. So all recent ones must fall short. */
const gapInReceipts = async ({ client, deployment }: GapOptions, rules: MarketRules): Promise<Gap | "too few" | undefined> => {
  const registry = { address: deployment.registry, abi: checkpointRegistryAbi } as const
  const gaps: Array<Gap> = []
  const updates = await readRecentUpdates(client, deployment.registry, deployment.block)
  if (updates.length < samplesWanted) return "too few"
  for (const update of updates) {
    const { blocks, checkpoint, end, gas, system } = update
    const { number } = await client.readContract({ ...registry, functionName: "record", args: [checkpoint] })
    // A small update that comes early gets less on purpose, so each counts as if it had come late.
    const refund = refundGas(rules, blocks, maxUint64, { system, distance: Number(number) - end })
    if (refund < gas) gaps.push({ subject: "the newest update took", gas, refund })
  }
  return gaps.length < samplesWanted ? undefined : gaps.at(-1)
}

const gapOfSystem = (options: GapOptions, rules: MarketRules, limits: SystemLimits, id: number): Effect.Effect<Gap> => {
  const { stepGas, stepHeaders } = refundFigures(rules, id)
  const system = stepGas === 0 ? limits : { ...limits, headersPerProof: stepHeaders }
  const blocks = Math.min(rules.updateBlocks, system.maxBlocks)
  const shape = worstShape(blocks, options.checkpointInterval ?? blocks)
  const refund = refundGas(rules, blocks, 0n, { system: id, distance: shape.headers })
  const gapAt = (gas: UpdateGas, prices: string): Gap => {
    return { subject: `${prices}, a full update with ${system.id} takes up to`, gas: gasOfUpdate(gas, shape), refund }
  }
  const assumed = gapAt(expectedGas(system, rules), "under Ethereum's Osaka rules")
  return options.measure?.(system, rules).pipe(
    Effect.match({ onSuccess: (gas) => gapAt(gas, "on this L1"), onFailure: () => assumed })
  ) ?? Effect.succeed(assumed)
}

const findGap = Effect.fnUntraced(function*(options: GapOptions): Effect.fn.Return<Gap | undefined, DeploymentFailed | Unchecked> {
  const { client, deployment } = options
  const { isWoundDown, served: [stateUpdate] } = yield* attempt(step, () => readLine(client, deployment))
  const rules = yield* attempt(step, () => rulesInOffice(client, { ...deployment, stateUpdate }))
  if (isWoundDown || !hasFund({ market: rules })) return yield* new Unchecked({ reason: "the contracts in office refund no gas" })
  let isCompared = false
  for (const system of Object.values(builtInSystems)) {
    const { id = 0, verifier } = deployment.proofSystems[system.id] ?? {}
    if (id === 0 || (yield* attempt(step, () => verifierIn(client, stateUpdate, id))) !== verifier) continue
    const gap = yield* gapOfSystem(options, rules, system, id)
    if (gap.refund < gap.gas) return gap
    isCompared = true
  }
  const seen = yield* attempt(step, () => gapInReceipts(options, rules))
  if (seen !== "too few") return seen
  const reason = `the gas of the rollup's own verifier shows only after ${samplesWanted} recent updates`
  return isCompared ? undefined : yield* new Unchecked({ reason })
})

type Warning = { readonly problem: string; readonly cure: string } | undefined

export const refundWarning = (options: GapOptions): Effect.Effect<Warning, Unchecked> =>
  Effect.mapBoth(findGap(options), {
    onFailure: ({ _tag, reason }) => new Unchecked({ reason: _tag === "Unchecked" ? reason : `L1 did not tell the refund: ${reason}` }),
    onSuccess: (gap) =>
      gap && {
        problem: `the refund does not cover an update: ${gap.subject} ${gap.gas.toLocaleString("en")} gas, and the ` +
          `fund refunds ${gap.refund.toLocaleString("en")}. Provers pay the rest, and stop when gas is expensive`,
        cure: "The rollup's team must run `lignum propose upgrade`, which measures the gas again. " +
          "If rollup.json states `market.gas` or `market.verifierGas`, the team must correct that first."
      }
  })
