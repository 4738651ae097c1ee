/**
 * The settler: builds state updates and submits them to L1 in races and turns (ST-1 to ST-7), uses this node's redundancy turns (RW-4), and
 * announces and carries out reverts of checkpoints that were not proven in time (CP-4). It also drives the outbox for all other transactions (ND-3).
 *
 * `domain/settling/Settling.ts` decides, and `domain/settling/Activity.ts` lists the states. This role gathers the facts and performs the
 * step.
 */
import { Clock, Context, Duration, Effect, Layer, Option, Schedule, Schema, Stream, SubscriptionRef } from "effect"
import { Rpc, RpcGroup } from "effect/rpc"
import { BlockNumber } from "../../../domain/Amount.ts"
import type { BlockRef } from "../../../domain/Block.ts"
import type { Checkpoint } from "../../../domain/Checkpoint.ts"
import { exactEther } from "../../../domain/Ether.ts"
import { Address, TransactionHash } from "../../../domain/Hash.ts"
import type { OutboxBusy } from "../../../domain/outbox/Activity.ts"
import { type Outgoing, OutgoingKind } from "../../../domain/outbox/Outgoing.ts"
import type { ProtocolParameters } from "../../../domain/contracts/ProtocolParameters.ts"
import type { PlannerView } from "../../../domain/planning/PlannerView.ts"
import { completionTime } from "../../../domain/ProofTimes.ts"
import { Activity } from "../../../domain/settling/Activity.ts"
import { hasFund } from "../../../domain/contracts/MarketRules.ts"
import { afterRace } from "../../../domain/settling/LostRaces.ts"
import { endsWithCheaperGas, heldBack, released } from "../../../domain/settling/RaceOrder.ts"
import { beyondReach } from "../../../domain/settling/Reach.ts"
import { TurnActivity } from "../../../domain/settling/RedundantProof.ts"
import {
  afterAssembly,
  decideSettling,
  type RollupFacts,
  type SettlingMemory,
  type SettlingPolicy,
  type SettlingStep
} from "../../../domain/settling/Settling.ts"
import type { Turn } from "../../../domain/settling/Turn.ts"
import type { UpdatePolicy } from "../../../domain/settling/UpdatePlan.ts"
import { L1, systemIdOf } from "../../../chains/l1/L1.ts"
import { RoleFibers } from "../../../platform/process/RoleFibers.ts"
import { ProofSystem } from "../../../proofs/ProofSystem.ts"
import { connectRole, type RoleShape } from "../../rpc/RoleService.ts"
import type { RoleTransport } from "../../rpc/RoleTransport.ts"
import { Store } from "../../store/Store.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"
import { logEvent } from "../../../platform/telemetry/Log.ts"
import { makeObstacleOf } from "../outbox/obstacleOf.ts"
import { watchOffice } from "./OfficeWatch.ts"
import { Outbox, type OutboxNews, type OutboxOptions } from "../outbox/Outbox.ts"
import { ProgressWatch } from "./ProgressWatch.ts"
import { makeRaiseWatch } from "./RaiseWatch.ts"
import { makeRedundancy } from "./RedundancyTurns.ts"
import { type Rollup, RollupView } from "../../../chains/l1/RollupView.ts"
import { TreePlanner } from "../planner/TreePlanner.ts"
import { makeTurnReader } from "./TurnReader.ts"
import { makeUpdateSubmission } from "./UpdateSubmission.ts"
import { makeUpdateTrace } from "./UpdateTrace.ts"

/** The operator's settings for settling: the section `settling` of `prover/node/NodeConfig.ts`. */
export interface SettlerOptions extends UpdatePolicy, OutboxOptions {
  /**
   * After this time, the settler submits an update of any size and at any price below the stop-loss. It then also announces the
   * revert of unproven checkpoints, once L1 allows it.
   */
  readonly patience: Duration.Input
  /** The parameters that the contracts were deployed with. */
  readonly parameters: ProtocolParameters
  /**
   * Whether to revert checkpoints that were not proven in time, at this node's own cost (CP-4).
   * @default true
   */
  readonly revertUnproven?: boolean
  /**
   * Whether to submit updates in the race. Otherwise this node settles only in its own turns (ST-6).
   * @default true
   */
  readonly races?: boolean
  /**
   * The delay between one prover and the next in a race (`domain/settling/RaceOrder.ts`).
   * Default: the usual one for the rollup with `scalesHeadStart`, and 0 without.
   */
  readonly headStart?: Duration.Input
  /**
   * Whether that delay grows with the measured time of the proof for L1, in a system that needs one.
   * @default false
   */
  readonly scalesHeadStart?: boolean
  /**
   * Whether to use this node's redundancy turns (RW-4).
   * @default true
   */
  readonly redundancy?: boolean
  /**
   * Whether to hold updates back while this node's flag needs that to count (FM-7).
   * @default true
   */
  readonly holdsForRaise?: boolean
}

export const SettlerOptions = Context.Service<SettlerOptions>("lignum/SettlerOptions")

/** How often the settler runs although nothing changed, to check the time, its redundancy turns and L1. */
export const SettlerTick = Context.Reference<Duration.Input>("lignum/SettlerTick", { defaultValue: () => "1 second" })

/** Race or turn on L1 (ST-5, ST-6). */
export const TurnStatus = Schema.Struct({
  /** Whether the race is over. */
  inFallback: Schema.Boolean,
  /** The only prover that may submit, or `null` if any may. */
  holder: Schema.NullOr(Address),
  /** L1 time in seconds at which the race or the turn ends, or `null` while nothing can be proven. */
  endsAt: Schema.NullOr(Schema.BigIntFromString)
})
export type TurnStatus = typeof TurnStatus.Type

const turnStatus = ({ endsAt, holder, inFallback }: Turn): TurnStatus => ({
  inFallback,
  holder: Option.getOrNull(holder),
  endsAt: Option.getOrNull(endsAt)
})

export class SettlerStatus extends Schema.Class<SettlerStatus>("lignum/SettlerStatus")({
  activity: Activity,
  /** State of this node's newest redundancy turn, or `null` if it has none (RW-4). */
  redundancy: Schema.NullOr(Schema.Struct({
    activity: TurnActivity,
    /** L1 time in seconds after which L1 accepts no proof for it. */
    closesAt: Schema.BigIntFromString
  })),
  /** The race or turn on L1, or `null` until L1 has answered. */
  turn: Schema.NullOr(TurnStatus),
  /** Wei of the account that pays for L1's gas, or `null` until L1 has answered. */
  balance: Schema.NullOr(Schema.BigIntFromString),
  /** The pending transaction, of any kind. */
  inFlight: Schema.NullOr(Schema.Struct({ kind: OutgoingKind, subject: Schema.String, hash: TransactionHash })),
  /** The last block of this node's last confirmed update. */
  lastSettled: Schema.NullOr(BlockNumber)
}) {}

export const SettlerRpcs = RpcGroup.make(
  Rpc.make("changes", { success: SettlerStatus, stream: true })
)

export class Settler extends Context.Service<Settler, RoleShape<typeof SettlerRpcs>>()("lignum/Settler") {
  /** Client of the role through the transport, in this or another process. */
  static readonly layerRemote: Layer.Layer<Settler, never, RoleTransport> = connectRole("settler", SettlerRpcs, Settler)

  static readonly layer = Layer.effect(
    Settler,
    Effect.gen(function*() {
      const options = yield* SettlerOptions
      const { parameters } = options
      const l1 = yield* L1
      const outbox = yield* Outbox
      const store = yield* Store
      const { id, maxHeaders, maxLeaves, updateWork, usualTimes = {} } = yield* ProofSystem
      const rollup = yield* RollupView
      const planner = yield* TreePlanner
      const fibers = yield* RoleFibers
      const tick = yield* SettlerTick
      const status = yield* SubscriptionRef.make(
        new SettlerStatus({ activity: { _tag: "Starting" }, redundancy: null, turn: null, balance: null, inFlight: null, lastSettled: null })
      )
      const patience = Duration.toMillis(options.patience) + completionTime(options.blocksPerUpdate, usualTimes)
      const progress = yield* ProgressWatch.start({ patience, parameters, tick, usualTimes })
      const change = (part: Partial<typeof SettlerStatus.Type>) =>
        SubscriptionRef.update(status, (now) => {
          if (part.activity !== undefined) progress.hearActivity(part.activity)
          return new SettlerStatus({ ...now, ...part })
        })
      const say = (activity: Activity) => change({ activity })

      /** Counts an update that L1 has included. It has won if it moved the tip. */
      const countRace = Effect.fnUntraced(function*(last: BlockNumber | null) {
        const { updates } = yield* rollup.present
        const won = updates.some(({ event: { submitter, to } }) => submitter === l1.account && to.number === last)
        memory = { ...memory, lostRaces: afterRace(memory.lostRaces, won, yield* Clock.currentTimeMillis) }
      })

      /** Logs what an update has cost if a rival has continued its tip, and it has settled nothing itself. */
      const tellLostRace = Effect.fnUntraced(function*({ key, newest, subject, variants }: Outgoing, paid: bigint) {
        const events = (yield* rollup.present).updates.map(({ event }) => event)
        const rival = events.findLast(({ from }) => key.startsWith(from.hash))
        const hasSettled = events.some(({ at }) => variants.some(({ hash }) => hash === at.transaction))
        if (rival === undefined || hasSettled) return
        const facts = { subject, winner: rival.submitter, cost: exactEther(paid), transaction: newest.hash }
        yield* logEvent("RaceLost", "race is lost: another prover's update came first", facts)
      })

      const trace = makeUpdateTrace()
      const news: OutboxNews = {
        balance: (balance) => change({ balance }),
        waits: Effect.fnUntraced(function*(outgoing, transaction) {
          const { kind, newest, subject } = outgoing
          const { inFlight } = yield* SubscriptionRef.get(status)
          yield* change({ activity: { _tag: "Sending", transaction }, inFlight: { kind, subject, hash: newest.hash } })
          yield* trace.waits(outgoing, transaction)
          if (inFlight === null) yield* logEvent("TransactionSent", "transaction is sent", { subject, transaction: newest.hash })
        }),
        ended: Effect.fnUntraced(function*(outgoing, succeeded, paid) {
          const { block, kind, newest, subject } = outgoing
          yield* change({ inFlight: null, ...(kind === "update" && succeeded ? { lastSettled: block } : {}) })
          yield* trace.ended(outgoing, succeeded)
          if (kind === "update" && succeeded && hasFund(parameters)) yield* countRace(block)
          if (succeeded) yield* logEvent("TransactionConfirmed", "transaction is confirmed", { subject, transaction: newest.hash })
          if (kind === "update" && paid > 0n) yield* tellLostRace(outgoing, paid)
        })
      }

      const hasUsualHeadStart = options.headStart === undefined && options.scalesHeadStart === true
      const policy: SettlingPolicy = {
        me: l1.account,
        parameters,
        blocksPerUpdate: options.blocksPerUpdate,
        maxBlocks: Math.min(options.maxBlocks, maxLeaves),
        maxHeaders,
        patience,
        headStart: hasUsualHeadStart ? undefined : Duration.toMillis(options.headStart ?? 0),
        scalesHeadStart: updateWork && options.scalesHeadStart === true,
        statedAssembly: usualTimes.submission,
        races: options.races ?? true,
        revertsUnproven: options.revertUnproven ?? true
      }

      const turnAt = makeTurnReader(rollup.onceABlock(Effect.tap(l1.turn, (turn) => change({ turn: turnStatus(turn) }))))
      const system = systemIdOf(l1, id)
      const wantedRaise = yield* makeRaiseWatch(parameters, options.holdsForRaise ?? true)
      const factsOf = Effect.fnUntraced(
        function*(seen: Rollup, { completeTo, heaviest }: PlannerView) {
          const { behind, block, checkpoints, provers, revertDueAt, switchedOff, tip, updatedAt } = seen
          const facts: RollupFacts = {
            timestamp: block.timestamp,
            tip,
            open: checkpoints,
            settled: behind,
            provers: new Set(provers),
            turn: yield* turnAt(seen),
            verifierOn: !switchedOff.includes(system),
            updatedAt,
            revertDueAt
          }
          return { now: yield* Clock.currentTimeMillis, rollup: facts, heaviest, completeTo, wantsRaiseOf: wantedRaise(seen) }
        }
      )

      /** An update that the price of gas has held back waits for its head start once more. */
      const mayGo = Effect.map(Clock.currentTimeMillis, (now) => {
        const { ready } = memory
        memory = { ...memory, ready: ready && released(ready, now) }
        return ready?.isHeld !== true
      })
      const noteHold = ({ hold }: OutboxBusy) =>
        Effect.sync(() => {
          if (endsWithCheaperGas(hold)) memory = { ...memory, ready: memory.ready && heldBack(memory.ready) }
        })
      const submit = yield* makeUpdateSubmission(options, say, (assembly) => {
        memory = afterAssembly(memory, assembly)
      }, mayGo)

      const revert = Effect.fnUntraced(function*(step: Extract<SettlingStep, { readonly oldest: Checkpoint }>, tip: BlockRef, office: number) {
        const { oldest } = step
        const announces = step._tag === "AnnounceRevert"
        const subject = `the revert of checkpoint ${oldest.number} and those after it`
        yield* outbox.offer({
          call: announces ? { kind: "announce" } : { kind: "revert", fallback: step.fallback, oldest },
          // An update cancels the revert, and may leave the same checkpoint open. So does a new state update.
          key: `${oldest.id}/${tip.hash}${office === 0 ? "" : `/${office}`}`,
          subject: announces ? `the announcement of ${subject}` : subject,
          block: oldest.number,
          worth: null,
          expiresAt: null,
          expected: []
        })
        yield* Effect.logWarning(`nothing was settled for ${parameters.proofDeadline} s: ${announces ? "announcing " : ""}${subject}`)
      })

      const alarms = yield* Alarms
      const watchReach = ({ checkpoints: [next], tip }: Rollup) => {
        const tooFar = beyondReach({ system: id, maxBlocks: policy.maxBlocks, maxHeaders }, (next?.checkpoint.number ?? 0) - tip.number)
        return tooFar === undefined ? alarms.end("CheckpointTooFar") : alarms.raise(tooFar)
      }

      let memory: SettlingMemory = { provenAtStart: undefined }

      const obstacleOf = makeObstacleOf()
      /** Decides and performs the next step, given L1's state and the proofs. */
      const settle = Effect.fnUntraced(function*(seen: Rollup, known: PlannerView) {
        // 1. Decide.
        yield* watchReach(seen)
        const decision = decideSettling(memory, yield* factsOf(seen, known), policy)
        const { atAnyPrice, goesLater, step } = decision
        memory = decision.memory

        // 2. First finish a pending transaction, or one that a reorganisation removed.
        if (yield* outbox.advance(news, atAnyPrice)) return
        // The outbox has no news of a transaction that it could not read.
        if ((yield* SubscriptionRef.get(status)).inFlight !== null) yield* change({ inFlight: null })

        // 3. Perform the decision, and send its transaction.
        if (step._tag === "Wait") return yield* say(step.because)
        if (step._tag === "Submit") yield* trace.begins(step.plan.pieces.flatMap(({ statement }) => statement.leaves.map(({ blockHash }) => blockHash)))
        yield* step._tag === "Submit"
          ? Effect.tapErrorTag(submit(step, atAnyPrice), "OutboxBusy", (busy) => goesLater ? noteHold(busy) : Effect.void)
          : revert(step, seen.tip, seen.predecessors)
        yield* outbox.advance(news, atAnyPrice)
      }, Effect.catch((failure) => Effect.flatMap(obstacleOf(failure), say)))

      yield* fibers.fork(Effect.gen(function*() {
        const { tip } = yield* rollup.present
        const [proof] = yield* store.proofPage(tip.number, undefined, 1, id)
        if (proof !== undefined) memory = { provenAtStart: tip.hash }
        // The tick makes time limits expire, and repeats requests that L1 did not answer.
        const plans = Stream.tap(planner.changes(), (view) => Effect.sync(() => progress.hearPlanner(view)))
        yield* Stream.zipLatest(rollup.changes, plans).pipe(
          Stream.zipLatest(Stream.fromSchedule(Schedule.spaced(tick))),
          Stream.buffer({ capacity: 1, strategy: "sliding" }),
          Stream.runForEach(([[seen, known]]) => settle(seen, known))
        )
      }))

      yield* fibers.fork(watchOffice)

      // L1 takes a redundant proof only from its holder.
      if ((options.redundancy ?? true) && l1.sender === l1.account) {
        const useTurns = yield* makeRedundancy(parameters, (activity, closesAt) => change({ redundancy: { activity, closesAt } }))
        yield* fibers.fork(
          Effect.gen(function*() {
            const { block, own: { turns } } = yield* rollup.present
            yield* useTurns(turns, block.timestamp)
            // A used turn leaves the list, and expired ones stay in it.
            const { redundancy } = yield* SubscriptionRef.get(status)
            const isGone = redundancy !== null && !turns.some(({ opened }) => opened.closesAt === redundancy.closesAt)
            if (isGone) yield* change({ redundancy: null })
          }).pipe(Effect.repeat(Schedule.spaced(tick)))
        )
      }

      return Settler.of({ changes: () => SubscriptionRef.changes(status) })
    })
  )
}
