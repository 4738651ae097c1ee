/**
 * Finds how far back L1's providers keep logs.
 *
 * A provider that lacks old logs may answer with an empty list, which proves nothing. But providers
 * delete the oldest logs first. So one that shows an event also has all later ones.
 */
import { Effect, Result } from "effect"
import type { CheckpointRegistered } from "./Events.ts"
import type { L1, L1Unavailable } from "./L1.ts"
import { widths } from "./LogWidth.ts"

/** The events must include those of registered checkpoints. */
export type LogSource = Pick<L1["Service"], "deployedAt" | "events">

type Found<A> = Effect.Effect<A, L1Unavailable>

/** How far the genesis checkpoint is looked for: in so many ranges, or blocks. The first contracts have no events. */
const deployment = { ranges: 12, blocks: 120 }

const firstCheckpoint = ({ events }: LogSource, from: number, to: number): Found<CheckpointRegistered | undefined> =>
  Effect.map(events(from, to, ["CheckpointRegistered"]), (found) => {
    return found.find((event) => event._tag === "CheckpointRegistered")
  })

/** Asks with ever narrower ranges. The answer is undefined if the provider says that it lacks the logs. */
const inAcceptedWidth = Effect.fnUntraced(function*<A>(
  ask: (width: number) => Found<A>
): Effect.fn.Return<A | undefined, L1Unavailable> {
  let failure: L1Unavailable | undefined
  for (const width of widths) {
    const answer = yield* Effect.result(ask(width))
    if (Result.isSuccess(answer)) return answer.success
    failure = answer.failure
  }
  return failure!.historyMissing === true ? undefined : yield* failure!
})

/** The widest range of blocks in which the provider shows the genesis checkpoint. Undefined if it does not show it. */
export const deploymentWidth = (source: LogSource, latest: number): Found<number | undefined> =>
  inAcceptedWidth(Effect.fnUntraced(function*(width) {
    const last = Math.min(latest, source.deployedAt + Math.max(deployment.ranges * width, deployment.blocks))
    for (let from = source.deployedAt; from <= last; from += width) {
      const first = yield* firstCheckpoint(source, from, Math.min(from + width - 1, last))
      if (first !== undefined) return BigInt(first.checkpoint.parent) === 0n ? width : undefined
    }
    return undefined
  }))

/** A checkpoint that the provider shows in a block or shortly before it. */
const checkpointUpTo = (source: LogSource, block: number): Found<CheckpointRegistered | undefined> =>
  inAcceptedWidth((width) => firstCheckpoint(source, Math.max(source.deployedAt, block - width + 1), block))

export type LogDepth =
  | { readonly isEnough: true }
  /** `oldest` is where the provider's logs are known to be complete from, if it shows any. */
  | { readonly isEnough: false; readonly oldest: CheckpointRegistered["at"] | undefined }

/** Whether the provider has all logs of the contracts from a block on. */
export const logsReach = Effect.fnUntraced(function*(
  source: LogSource,
  from: number,
  latest: number
): Effect.fn.Return<LogDepth, L1Unavailable> {
  if (from > source.deployedAt && (yield* checkpointUpTo(source, from)) !== undefined) return { isEnough: true }
  if ((yield* deploymentWidth(source, latest)) !== undefined) return { isEnough: true }
  let oldest = (yield* checkpointUpTo(source, latest))?.at
  for (let [low, high] = [source.deployedAt, (oldest?.block ?? latest) - 1]; low <= high;) {
    const middle = Math.ceil((low + high) / 2)
    const found = (yield* checkpointUpTo(source, middle))?.at
    if (found === undefined) low = middle + 1
    else [oldest, high] = [found, found.block - 1]
  }
  return oldest !== undefined && oldest.block <= from ? { isEnough: true } : { isEnough: false, oldest }
})
