/**
 * The tree planner: maintains the proof forest and decides what to prove next (OC-2, OC-3).
 *
 * `domain/planning/LedgerPlanner.ts` decides. This role feeds it blocks, proofs, hints and prices, and starts and stops the work.
 */
import { Clock, Context, Duration, Effect, FiberHandle, Layer, PubSub, Schedule, Schema, Stream, SubscriptionRef } from "effect"
import { Rpc, RpcGroup } from "effect/rpc"
import { BlockNumber, ProverPrice } from "../../domain/Amount.ts"
import { BlockRef, ProvableBlock } from "../../domain/Block.ts"
import type { Checkpoint } from "../../domain/Checkpoint.ts"
import { Address, ProofId } from "../../domain/Hash.ts"
import { type Atom, describeRange } from "../../domain/planning/Atom.ts"
import { LedgerPlanner, type PlannedWork } from "../../domain/planning/LedgerPlanner.ts"
import { defaultHintRules, Hint, type HintRules } from "../../domain/planning/Peers.ts"
import { PlannerView } from "../../domain/planning/PlannerView.ts"
import type { Member } from "../../domain/planning/Rendezvous.ts"
import { describeDecision, type StrategyName } from "../../domain/planning/Strategy.ts"
import { Proof, ProofSystemId, Statement } from "../../domain/Proof.ts"
import { defaultParameters } from "../../domain/contracts/ProtocolParameters.ts"
import type { WorkPolicy } from "../../domain/planning/ReservationPrice.ts"
import { L1 } from "../../chains/l1/L1.ts"
import { followBlocks } from "../../chains/ledger/Follower.ts"
import { LedgerSource } from "../../chains/ledger/LedgerSource.ts"
import { RoleFibers } from "../../platform/process/RoleFibers.ts"
import { ProofInvalid, ProofSystem } from "../../proofs/ProofSystem.ts"
import { Deadline } from "../rpc/Deadline.ts"
import { connectRole, type RoleShape } from "../rpc/RoleService.ts"
import type { RoleTransport } from "../rpc/RoleTransport.ts"
import { Store } from "../store/Store.ts"
import { measureLedgerDelay } from "../../platform/telemetry/Measures.ts"
import { reached } from "../../platform/telemetry/Traces.ts"
import { makeAskedProofs } from "./AskedProofs.ts"
import { CheckpointWatcher } from "./CheckpointWatcher.ts"
import { makeOutage } from "./Outages.ts"
import { makePlanPace } from "./PlanPace.ts"
import { type PoolStatus, ProofFailure, ProverPool } from "./ProverPool.ts"

/** The operator's settings for its work. */
export interface PlannerOptions extends Pick<WorkPolicy, "shares" | "bonus"> {
  /** The current reservation price, in wei per prover gas. Work that pays less is skipped until it pays more (OC-3). */
  readonly reservationPrice: Effect.Effect<ProverPrice>
  /** Strategy for choosing the next atoms. */
  readonly strategy: StrategyName
  /** Provers to expect before their first hint, for the lifetime of one hint. */
  readonly peers: ReadonlyArray<Member>
  /** How far to trust peers' hints. */
  readonly hints: HintRules
  /** The most blocks in a merged proof, if the proof system merges. An update of fewer blocks could not use it. */
  readonly mergeUpTo: number
  /** The most blocks in an update of this node. Longer proofs are of no use to it. */
  readonly maxBlocks: number
}

/** By default a node divides the work among the known provers by rendezvous, and proves at any price. */
export const PlannerOptions = Context.Reference<PlannerOptions>("lignum/PlannerOptions", {
  defaultValue: () => ({
    reservationPrice: Effect.succeed(ProverPrice.make(0n)),
    shares: defaultParameters.shares,
    bonus: defaultParameters,
    strategy: "rendezvous",
    peers: [],
    hints: defaultHintRules,
    mergeUpTo: 64,
    maxBlocks: Number.POSITIVE_INFINITY
  })
})

/** Buffer size for each listener of new proofs. A slower listener misses the oldest ones and can read them from the store. */
const keptAhead = 4_096

/** How long the ledger may lack the block of a checkpoint before the operator is told. After a long stop it takes a while to read. */
const strayFor = Duration.minutes(5)

/**
 * The proof is for blocks that this ledger does not have. They are still to come, were replaced (CP-4), or belong to another chain. The
 * proof was not verified. Offer it again when the ledger has grown.
 */
export class BlocksUnknown extends Schema.TaggedError<BlocksUnknown>()("BlocksUnknown", {
  /** The proof covers the blocks after `from`, up to `to`. */
  from: BlockNumber,
  to: BlockNumber,
  /** The newest ledger block that the planner has seen. */
  head: BlockNumber
}) {
  override get message() {
    return `the proof of blocks ${this.from + 1} to ${this.to} is for other blocks than this ledger's, which end at ${this.head}`
  }
}

/** This node could not verify or store a proof, for instance because the disk is full. The sender is not at fault. */
export class ProofNotStored extends Schema.TaggedError<ProofNotStored>()("ProofNotStored", { reason: Schema.String }) {
  override get message() {
    return `a proof could not be verified or stored: ${this.reason}`
  }
}

export const orNotStored = Effect.catchDefect((defect) =>
  Effect.fail(new ProofNotStored({ reason: defect instanceof Error ? defect.message : String(defect) }))
)

/** A proof that the node has verified and stored. */
export const KeptProof = Schema.Struct({
  id: ProofId,
  from: BlockRef,
  to: BlockRef,
  system: ProofSystemId,
  /** The leaf provers, one for each block. */
  provers: Schema.Array(Address)
})
export type KeptProof = typeof KeptProof.Type

const keptProof = ({ id, statement: { from, leaves, to }, system }: Proof): KeptProof => ({
  id,
  from,
  to,
  system,
  provers: leaves.map(({ prover }) => prover)
})

const isSameView = Schema.toEquivalence(PlannerView)

export const TreePlannerRpcs = RpcGroup.make(
  /**
   * Offers a proof from any source. It is verified before it is stored (OC-1), and accepted at any time (OC-5). Returns `false` if the
   * proof was known or is behind the tip.
   */
  Rpc.make("offer", { payload: { proof: Proof }, success: Schema.Boolean, error: Schema.Union([ProofInvalid, BlocksUnknown, ProofNotStored]) }),
  /** Whether `offer` would look at a proof of these blocks. Ask before fetching a large one. */
  Rpc.make("wants", { payload: { statement: Statement }, success: Schema.Boolean, error: BlocksUnknown }),
  /**
   * Passes on a prover's hint about its work, which is only advice (OC-3). The caller has checked the signature and that the prover is
   * registered.
   */
  Rpc.make("hint", { payload: { hint: Hint } }),
  /**
   * Makes this node's own proof of a settled block, for a redundancy turn (RW-4), with any of its proof systems. Interrupting the call stops
   * waiting, but not the work.
   */
  Rpc.make("proveAgain", { payload: { block: ProvableBlock, system: ProofSystemId }, success: Proof, error: ProofFailure }).annotate(
    Deadline,
    Duration.infinity
  ),
  /** Every newly stored proof from now on, and whether this node made it. */
  Rpc.make("kept", { success: Schema.Struct({ proof: Proof, own: Schema.Boolean }), stream: true }),
  /** The stored proofs that end beyond a block, then every new one. Some may be of blocks that the ledger has replaced (CP-4). */
  Rpc.make("forest", { payload: { beyond: BlockNumber }, success: Schema.Array(KeptProof), stream: true }),
  /** The current view, then every change. */
  Rpc.make("changes", { success: PlannerView, stream: true })
)

export class TreePlanner extends Context.Service<TreePlanner, RoleShape<typeof TreePlannerRpcs>>()("lignum/TreePlanner") {
  /** Client of the role through the transport, in this or another process. */
  static readonly layerRemote: Layer.Layer<TreePlanner, never, RoleTransport> = connectRole("tree-planner", TreePlannerRpcs, TreePlanner)

  static readonly layer = Layer.effect(
    TreePlanner,
    Effect.gen(function*() {
      const ledger = yield* LedgerSource
      const proofs = yield* ProofSystem
      const store = yield* Store
      const watcher = yield* CheckpointWatcher
      const pool = yield* ProverPool
      const fibers = yield* RoleFibers
      const options = yield* PlannerOptions
      const { account } = yield* L1
      const outage = yield* makeOutage("LedgerUnavailable", "blocks")
      const stray = yield* makeOutage("LedgerUnavailable", "checkpoints", strayFor)
      /** Whether the ledger gives no blocks. That has an alarm of its own. */
      let isAway = false
      const onTrouble = (reason: string | null, invalid?: boolean) => {
        isAway = reason !== null
        return reason === null ? outage.over : outage.goesOn(reason, invalid)
      }
      const growth = yield* FiberHandle.make<void>()
      const pace = yield* makePlanPace
      const news = yield* PubSub.sliding<{ readonly proof: Proof; readonly own: boolean }>(keptAhead)

      const maxLeaves = Math.min(options.maxBlocks, proofs.maxLeaves)
      const planner = new LedgerPlanner({
        me: account,
        strategy: options.strategy,
        peers: options.peers,
        rules: options.hints,
        pay: { shares: options.shares, bonus: options.bonus, mergeWork: proofs.mergeWork },
        maxLeaves,
        mergeUpTo: proofs.mergeWork ? Math.min(options.mergeUpTo, maxLeaves) : 0,
        maxAppended: proofs.append?.maxAppended ?? 0
      }, yield* Clock.currentTimeMillis)
      const view = yield* SubscriptionRef.make<PlannerView | undefined>(undefined)
      /** Whether the passage of time alone can change the plan. */
      let waits = false

      const keep = (proof: Proof, own: boolean) =>
        Effect.flatMap(
          Clock.currentTimeMillis,
          (now) =>
            planner.add(proof, now) ? Effect.as(Effect.andThen(PubSub.publish(news, { proof, own }), own ? pace.now : pace.soon), true) : Effect.succeed(false)
        )

      const wants = Effect.fnUntraced(function*({ statement }: { readonly statement: Statement }) {
        const { from, to } = statement
        if (to.number <= planner.tip.number) return false
        return planner.knows(statement) || (yield* new BlocksUnknown({ from: from.number, to: to.number, head: planner.head.number }))
      })

      const offer = Effect.fn("TreePlanner.offer")(function*({ proof }: { readonly proof: Proof }) {
        if (!(yield* wants(proof))) return false
        yield* orNotStored(Effect.andThen(proofs.verify(proof), store.putProof(proof)))
        return yield* keep(proof, false)
      })

      const hint = Effect.fn("TreePlanner.hint")(function*({ hint }: { readonly hint: Hint }) {
        planner.hear(hint, yield* Clock.currentTimeMillis)
        yield* pace.hinted
      })

      const proveAgain = Effect.fn("TreePlanner.proveAgain")(({ block, system }: { readonly block: BlockRef; readonly system: ProofSystemId }) =>
        Effect.acquireUseRelease(
          Effect.flatMap(Clock.currentTimeMillis, (now) => {
            planner.beginTurn(block.number, now)
            asked.leave(block)
            return pace.now
          }),
          () => pool.proveBlock({ block, system }),
          () => {
            planner.endTurn(block.number)
            return pace.now
          }
        )
      )

      // Pauses after a failure; the next plan starts the block again. The pause grows while every proof fails, because then the prover is
      // broken, not the block.
      let failuresInRow = 0
      const pause = Effect.suspend(() => Effect.sleep(Duration.seconds(Math.min(2 ** failuresInRow++, 60))))

      const prove = Effect.fnUntraced(function*(atom: Atom, work: PlannedWork) {
        yield* (work.kind === "block" ? pool.proveBlock({ block: work.block, system: proofs.id }) : pool.merge(work)).pipe(
          Effect.tap(() => Effect.sync(() => (failuresInRow = 0))),
          Effect.flatMap((proof) => keep(proof, true)),
          Effect.catchTags({
            ProvingFailed: (failure) => Effect.andThen(Effect.logWarning(failure.message), pause),
            // The ledger is about to deliver the new block. Until then there is nothing to do.
            BlockReplaced: () => Effect.sleep("1 second"),
            Quarantined: (failure) => Effect.andThen(Effect.logError(failure.message), Effect.sync(() => planner.quarantine(atom)))
          })
        )
        planner.ended(atom)
        yield* pace.now
      })

      const asked = yield* makeAskedProofs(pool, prove)

      /** Performs the planner's decisions and publishes the view. */
      const plan = Effect.gen(function*() {
        const now = yield* Clock.currentTimeMillis
        yield* asked.takeOver({ tip: planner.tip.number, hashAt: (number) => planner.hashAt(number), adopt: (number) => planner.adopt(number, now) })
        const { start, stop } = planner.decide(now, yield* options.reservationPrice)
        for (const { atom, why } of stop) {
          yield* Effect.logDebug(`${describeRange(atom)} is cancelled: ${why}`)
          yield* asked.drop(atom, why)
        }
        for (const { atom, reason, work } of start) {
          const decision = describeDecision({ atom, reason, take: true })
          yield* Effect.logDebug(decision)
          if (work.kind === "block") yield* reached("planned", [work.block.hash], now, { decision })
          yield* asked.ask(atom, work)
        }
        if (start.length + stop.length === 0 && !pace.showsAgain(now)) {
          waits = true
          return
        }
        pace.shown(now)
        const seen = planner.look(now)
        waits = seen.waits
        // Most plans change nothing. A view holds whole proofs, and wakes the settler.
        const shown = yield* SubscriptionRef.get(view)
        if (shown === undefined || !isSameView(shown, seen.view)) yield* SubscriptionRef.set(view, seen.view)
      })

      /** Loads the proofs and blocks beyond a tip from the store and the ledger. */
      const growFrom = Effect.fnUntraced(function*(tip: BlockRef) {
        yield* store.keepProofsOf(proofs.id, proofs.verifyingKeys)
        const stored = yield* store.proofsBeyond(tip.number, proofs.id)
        yield* asked.setAside
        planner.startOver(tip, stored)
        yield* FiberHandle.run(
          growth,
          Stream.runForEach(
            followBlocks(ledger, { from: () => BlockNumber.make(planner.tip.number + 1), onTrouble }),
            (block) =>
              Effect.flatMap(Clock.currentTimeMillis, (now) => {
                planner.grow(block, now)
                return Effect.all([measureLedgerDelay(block.timestamp), reached("seen", [block.hash], 1_000 * Number(block.timestamp)), pace.soon])
              })
          )
        )
      })

      const moveTip = Effect.fnUntraced(function*(to: BlockRef) {
        if (to.hash === planner.tip.hash) return
        const isForward = to.number > planner.tip.number
        // After L1 dropped an update, its blocks and proofs are read again. If the tip is beyond the ledger's head, however far, no known
        // block continues it, so the planner starts over as well. So it does at a false tip (ST-11).
        if (isForward && planner.hashAt(to.number) === to.hash) planner.settle(to)
        else yield* growFrom(to)
        if (isForward) yield* pool.settled({ upTo: to.number })
        yield* pace.soon
      })

      /** Compares the ledger with the oldest checkpoint beyond the tip. If they differ, L1 settles nothing that this node proves. */
      const compare = (oldest: Checkpoint | undefined) =>
        oldest === undefined || isAway || planner.hashAt(oldest.number) === oldest.blockHash
          ? stray.over
          : stray.goesOn(
            `L1 has a checkpoint of block ${oldest.number}, and the ledger ${
              planner.hashAt(oldest.number) === undefined ? "does not have that block" : "has another block with that number"
            }`
          )

      const hearPool = (status: PoolStatus) => Effect.suspend(() => planner.resize(status) ? pace.now : Effect.void)

      // Other roles may start after this one. They are called from a loop, not while the role is built.
      yield* fibers.fork(Effect.gen(function*() {
        const first = yield* Stream.runHead(watcher.changes()).pipe(Effect.flatMap(Effect.fromOption), Effect.orDie)
        yield* Effect.flatMap(Effect.orDie(Effect.flatMap(Stream.runHead(pool.changes()), Effect.fromOption)), hearPool)
        yield* asked.inherit
        yield* pool.settled({ upTo: first.tip.number })
        yield* growFrom(first.tip)
        yield* fibers.fork(FiberHandle.join(growth))
        yield* fibers.fork(Stream.runForEach(watcher.changes(), ({ checkpoints, tip }) => {
          planner.register(checkpoints.map(({ checkpoint: { number }, registeredAt }) => ({ number, registeredAt })))
          return Effect.andThen(Effect.andThen(moveTip(tip), pace.soon), compare(checkpoints[0]?.checkpoint))
        }))
        yield* fibers.fork(Stream.runForEach(pool.changes(), hearPool))
        // Skipped blocks pay more as they age, and blocks left to other provers may become free again.
        yield* fibers.fork(Effect.repeat(Effect.suspend(() => waits ? pace.soon : Effect.void), Schedule.spaced("1 second")))
        yield* pace.now
        return yield* pace.follow(plan)
      }))

      return TreePlanner.of({
        offer,
        wants,
        hint,
        proveAgain,
        kept: () => Stream.fromPubSub(news),
        forest: ({ beyond }) =>
          Stream.unwrap(Effect.gen(function*() {
            const heard = yield* PubSub.subscribe(news)
            const stored = yield* store.proofsBeyond(beyond, proofs.id)
            return Stream.concat(
              Stream.succeed(stored.map(keptProof)),
              Stream.mapArray(Stream.fromSubscription(heard), (all) => [all.map(({ proof }) => keptProof(proof))])
            )
          })),
        changes: () => SubscriptionRef.changes(view).pipe(Stream.filter((one) => one !== undefined))
      })
    })
  )
}
