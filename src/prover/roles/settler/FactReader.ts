/**
 * Gathers the facts for `domain/settling/Settling.ts` from the view of L1, the planner and the fee controller.
 */
import { Clock, Effect, Option } from "effect"
import { L1, type L1Unavailable, systemIdOf } from "../../../chains/l1/L1.ts"
import { leaderScheduleOf } from "../../../chains/l1/RollupState.ts"
import type { Rollup } from "../../../chains/l1/RollupView.ts"
import { activeParametersOrConfigured } from "../../../chains/l1/upgrades/ActiveParameters.ts"
import { type Lead, leadAt } from "../../../domain/contracts/Lead.ts"
import type { ProtocolParameters } from "../../../domain/contracts/ProtocolParameters.ts"
import { epochOf, multiplierIn, quietSignal } from "../../../domain/fees/FeeSignal.ts"
import { type Flagging, wantsRaise } from "../../../domain/fees/FlagPolicy.ts"
import type { PlannerView } from "../../../domain/planning/PlannerView.ts"
import { fasterPace } from "../../../domain/planning/sharing/WorkShare.ts"
import { Presence } from "../../../domain/settling/Presence.ts"
import type { SettlingFacts } from "../../../domain/settling/Settling.ts"
import type { Turn } from "../../../domain/settling/Turn.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import { ProofSystem } from "../../../proofs/ProofSystem.ts"
import { Purchases } from "../../store/Purchases.ts"

/**
 * How long the result of `turn()` is cached, in seconds of L1's time. The cache is not used in the last `margin`
 * seconds of the race.
 */
const turnCacheTtlSeconds = 120n
const margin = 60n

/** Everything in the view on which the end of the race depends. */
const turnCacheKey = ({ beyond, generation, predecessors, switchedOff, tip, updatedAt }: Rollup): string =>
  [tip.hash, updatedAt, beyond[0]?.registeredAt, generation, predecessors, switchedOff.length].join()

interface KnownTurn {
  readonly turn: Turn
  readonly causes: string
  readonly askedAt: bigint
}

/**
 * Whether the cached result of `turn()` still holds. The race ends at a known time, unless an event changes that (ST-5,
 * ST-6). The cache exists because providers count requests.
 */
const isTurnCacheValid = ({ askedAt, causes, turn }: KnownTurn, rollup: Rollup): boolean => {
  const { timestamp } = rollup.block
  const isRecent = timestamp >= askedAt && timestamp - askedAt < turnCacheTtlSeconds
  if (turn.inFallback || !isRecent || causes !== turnCacheKey(rollup)) return false
  return Option.match(turn.endsAt, {
    onNone: () => rollup.beyond.length === 0,
    onSome: (endsAt) => timestamp + margin < endsAt
  })
}

/** Returns the leader's state as of the newest L1 block (ST-12). Undefined if no checkpoint waits or no run is led. */
const leadIn = (seen: Rollup, { inFallback }: Turn, parameters: ProtocolParameters): Lead | undefined => {
  const { beyond: [oldest], block: { timestamp }, tip, updatedAt } = seen
  const facts = { ...leaderScheduleOf(seen), tip: tip.number, updatedAt, inFallback }
  return oldest && leadAt(parameters, { ...facts, since: oldest.registeredAt }, timestamp)
}

export class FactReader {
  /** The state of this node's flag, if the node holds updates back for a higher price (FM-7). `null` without a cost. */
  flagging: Flagging | null | undefined
  readonly #parameters: ProtocolParameters
  readonly #askTurn: Effect.Effect<Turn, L1Unavailable>
  readonly #hasGossip: boolean
  readonly #presence = new Presence()
  #known: KnownTurn | undefined

  constructor(parameters: ProtocolParameters, askTurn: Effect.Effect<Turn, L1Unavailable>, hasGossip: boolean) {
    this.#hasGossip = hasGossip
    this.#parameters = parameters
    this.#askTurn = askTurn
  }

  /** Collects the facts for the settler's next decision. Calls `turn()` on L1 only if the cached result is outdated. */
  readonly read = Effect.fnUntraced(function*(
    this: FactReader,
    seen: Rollup,
    { completeTo, heaviest, provers: members, share }: PlannerView
  ): Effect.fn.Return<SettlingFacts, L1Unavailable, L1 | ProofSystem | Purchases> {
    const { behind, block: { timestamp }, checkpoints, provers, revertDueAt, switchedOff, tip, updatedAt } = seen
    if (this.#known === undefined || !isTurnCacheValid(this.#known, seen)) {
      const askTurn = this.#askTurn
      this.#known = { turn: yield* askTurn, causes: turnCacheKey(seen), askedAt: timestamp }
    }
    const lead = leadIn(seen, this.#known.turn, yield* activeParametersOrConfigured(yield* L1, seen, this.#parameters))
    const chain = { timestamp, tip, lead, open: checkpoints, settled: behind, updatedAt, revertDueAt }
    const verifierOn = !switchedOff.includes(systemIdOf(yield* L1, (yield* ProofSystem).id))
    const now = yield* uptime
    const hinting = new Set(members.map(({ prover }) => prover))
    const updates = seen.updates.map(({ event }) => event)
    const { account } = yield* L1
    const leaves = heaviest.flatMap(({ statement }) => statement.leaves)
    const keepsUp = leaves.filter(({ prover }) => prover === account).length * members.length >= leaves.length
    return {
      now,
      absent: this.#presence.absent({
        now,
        hinting,
        updates,
        registered: provers,
        tip: tip.number,
        hasGossip: this.#hasGossip
      }),
      timeOfDay: yield* Clock.currentTimeMillis,
      rollup: { ...chain, provers: new Set(provers), turn: this.#known.turn, verifierOn },
      heaviest,
      completeTo,
      outrunBy: (yield* Purchases) === undefined || members.length === 1 ? undefined : fasterPace(share, keepsUp),
      wantsRaiseOf: this.flagging === undefined ? undefined : this.#wantedRaise(seen)
    }
  })

  /** The multiplier that this node wants raised, if it does. */
  #wantedRaise({ block, isPetitioned, provers, raise }: Rollup): bigint | undefined {
    const signal = raise === null ? quietSignal : { ...quietSignal, ...raise, raised: true }
    const multiplier = multiplierIn(this.#parameters, signal, epochOf(this.#parameters, block.timestamp))
    const facts = { multiplier, provers: provers.length, isPetitioned }
    return wantsRaise(this.flagging ?? undefined, facts, this.#parameters) ? multiplier : undefined
  }
}
