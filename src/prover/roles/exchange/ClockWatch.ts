/**
 * Compares this machine's clock with L1's blocks and with other provers' signed times, and raises an alarm when it is
 * wrong.
 */
import { Clock, Effect, Stream } from "effect"
import { clockError } from "../../../domain/ClockError.ts"
import type { Address } from "../../../domain/Hash.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import type { L1Block } from "../../../chains/l1/L1.ts"
import { RollupView } from "../../../chains/l1/RollupView.ts"

/**
 * Number of recent L1 blocks to compare with. The one that arrived with the least delay counts, because a single block
 * may be late.
 */
const blocksCompared = 5
/** The minimum number of blocks for a comparison. A node that catches up with L1 reads old ones first. */
const minBlocks = 3
/** How long a prover's signed time counts, in milliseconds. */
const timeLifetime = 5 * 60_000
/** The alarm rounds the error to this many seconds, because each block gives a slightly different value. */
const step = 10
/** The maximum time between comparisons. The clock can be set while L1 sends no block. */
const longestPause = "30 seconds"

export const makeClockWatch = Effect.gen(function*() {
  const alarms = yield* Alarms
  const rollup = yield* RollupView
  // The others' clocks are kept as offsets from `uptime`, which stay true when this machine's clock is set.
  const provers = new Map<Address, { readonly offset: number; readonly at: number }>()
  let blocks: ReadonlyArray<number> = []

  const compare = Effect.fnUntraced(function*(block: L1Block | void) {
    const now = yield* uptime
    const own = (yield* Clock.currentTimeMillis) - now
    if (block) blocks = [...blocks, Number(block.timestamp) * 1_000 - now].slice(-blocksCompared)
    if (blocks.length < minBlocks) return
    for (const [prover, { at }] of provers) if (now - at > timeLifetime) provers.delete(prover)
    const error = clockError({
      l1: Math.max(...blocks) - own,
      provers: [...provers.values()].map(({ offset }) => offset - own)
    })
    if (error === undefined) yield* alarms.observe("the clock", undefined)
    else yield* alarms.observe("the clock", { _tag: "ClockOff", behind: step * Math.round(error / 1_000 / step) })
  })

  return {
    /** Records a time that a registered prover signed, in milliseconds since 1970. Call it on arrival. */
    hear: (prover: Address, time: number): Effect.Effect<void> =>
      Effect.map(uptime, (now) => {
        provers.set(prover, { offset: time - now, at: now })
      }),
    /** Compares the clocks at each new L1 block, and in between. The first block is skipped, because it may be old. */
    follow: rollup.changes.pipe(
      Stream.map(({ block }) => block),
      Stream.changesWith((left, right) => left.hash === right.hash),
      Stream.drop(1),
      Stream.merge(Stream.tick(longestPause)),
      Stream.runForEach(compare)
    )
  }
})
