/**
 * Asks L1 whether the race or a turn is on (ST-5, ST-6), but not in every block: providers count
 * requests. The race ends at a known time, unless an event changes that.
 */
import { Effect, Option } from "effect"
import type { L1Unavailable } from "../../../chains/l1/L1.ts"
import type { Rollup } from "../../../chains/l1/RollupView.ts"
import type { Turn } from "../../../domain/settling/Turn.ts"

/** In seconds of L1's time: how long an answer is used at most, and how long before the race's end it is no longer. */
const [lifetime, margin] = [120n, 60n]

/** Everything in the view on which the end of the race depends. */
const causesOf = ({ beyond, generation, predecessors, switchedOff, tip, updatedAt }: Rollup): string =>
  [tip.hash, updatedAt, beyond[0]?.registeredAt, generation, predecessors, switchedOff.length].join()

interface Known {
  readonly turn: Turn
  readonly causes: string
  readonly askedAt: bigint
}

const stillHolds = ({ askedAt, causes, turn }: Known, rollup: Rollup): boolean => {
  const { timestamp } = rollup.block
  const isRecent = timestamp >= askedAt && timestamp - askedAt < lifetime
  if (turn.inFallback || !isRecent || causes !== causesOf(rollup)) return false
  return Option.match(turn.endsAt, {
    onNone: () => rollup.beyond.length === 0,
    onSome: (endsAt) => timestamp + margin < endsAt
  })
}

/** @param ask asks L1, at most once for each of its blocks */
export const makeTurnReader = (ask: Effect.Effect<Turn, L1Unavailable>) => {
  let known: Known | undefined
  return Effect.fnUntraced(function*(rollup: Rollup): Effect.fn.Return<Turn, L1Unavailable> {
    if (known === undefined || !stillHolds(known, rollup)) {
      known = { turn: yield* ask, causes: causesOf(rollup), askedAt: rollup.block.timestamp }
    }
    return known.turn
  })
}
