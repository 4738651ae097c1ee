/**
 * A source whose blocks have their prover gas under a schedule (FM-1).
 */
import { Effect, Result } from "effect"
import { cappedGas } from "../../domain/Amount.ts"
import type { SourceBlock } from "../../domain/source/SourceChain.ts"
import { type GasSchedule, surchargeOf } from "../../domain/source/Surcharge.ts"
import { down, type Source, SourceFault } from "./Source.ts"

/** Adds the schedule's surcharge to a block's gas. Fails if the node does not count the work that it prices. */
const charge = Effect.fnUntraced(function*(
  { usage }: Source,
  schedule: GasSchedule,
  block: SourceBlock
): Effect.fn.Return<SourceBlock, SourceFault> {
  if (usage === undefined) return yield* down("this kind of source counts no work")
  const result = surchargeOf(schedule, yield* usage(block, Object.keys(schedule)))
  if (Result.isFailure(result))
    return yield* down(`the schedule has a rate for ${result.failure}, which the node does not count`)
  const gas = cappedGas(block.gas + result.success)
  return { ...block, gas, surcharge: gas - block.gas }
}, (charging, _source, _schedule, { height }) =>
  Effect.mapError(charging, ({ code, reason }) => {
    return new SourceFault({
      code,
      reason: `the surcharge of block ${height} is unknown: ${reason}`,
      isOfSurcharge: true
    })
  }))

/**
 * Wraps a source so that each block's gas includes the schedule's surcharge. Without a schedule, returns the source
 * itself.
 */
export const metered = (source: Source, schedule: GasSchedule | undefined): Source => {
  if (schedule === undefined) return source
  return {
    ...source,
    block: (height) => Effect.flatMap(source.block(height), (block) => charge(source, schedule, block))
  }
}
