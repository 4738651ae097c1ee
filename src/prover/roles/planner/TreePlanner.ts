/**
 * The planner: keeps the forest of proofs beyond the tip, and decides what this node proves next (OC-2, OC-3).
 *
 * The problem. Many provers work on the same blocks, and L1 pays for one proof of each. While a proof is being made,
 * the ledger may replace its block, a peer may send a proof of it, and a rival may settle it. A plan that is made once
 * would be outdated within seconds. So the planner has no queue. It holds facts, and after each change it decides again
 * which work should run, and starts or cancels the difference.
 *
 * The invariants:
 * - The forest has only verified and stored proofs of the ledger's present blocks.
 * - Running work is work that is still needed. Everything else is cancelled at once (OC-4).
 * - The planner holds nothing that L1, the ledger, the store and the pool cannot restore. So it has one answer to a
 *   restart, to a reorganisation of L1 and to a deleted proof: it starts over, and adopts the jobs that are running.
 *
 * Example. The tip is block 4, and this node has two workers, which prove blocks 5 and 6. A peer's proof of block 6
 * arrives. The planner verifies and stores it, cancels its own job, and starts block 7. When block 5 is proven, the
 * view offers blocks 5 and 6 to the settler. L1 settles them, and the planner forgets both.
 *
 * `domain/planning/LedgerPlanner.ts` decides. `ChainFeed.ts` feeds it blocks and checkpoints, and `Planning.ts` starts
 * and stops the work. This file has what other roles call.
 *
 * If one of its loops fails, the supervisor restarts the whole role.
 */
import { Context, Duration, Effect, Layer, PubSub, Schema, Stream, SubscriptionRef } from "effect"
import { Rpc, RpcGroup } from "effect/rpc"
import { BlockNumber } from "../../../domain/Amount.ts"
import { BlockRef, ProvableBlock } from "../../../domain/Block.ts"
import { Address, ProofId } from "../../../domain/Hash.ts"
import { Hint } from "../../../domain/planning/peers/Hint.ts"
import { PlannerView } from "../../../domain/planning/PlannerView.ts"
import { Proof, ProofSystemId, Statement } from "../../../domain/Proof.ts"
import { runLoops } from "../../../platform/process/RoleFibers.ts"
import { tooLarge } from "../../../proofs/ProofFiles.ts"
import { ProofInvalid, ProofSystem } from "../../../proofs/ProofSystem.ts"
import { ProvingHost } from "../../jobs/ProvingWorker.ts"
import { Deadline } from "../../rpc/Deadline.ts"
import { connectRole, type RoleShape } from "../../rpc/RoleService.ts"
import type { RoleTransport } from "../../rpc/RoleTransport.ts"
import { Database } from "../../store/Database.ts"
import { Store } from "../../store/Store.ts"
import { HostPrefetcher, type Prefetcher } from "../../witnesses/Prefetcher.ts"
import { CheckpointWatcher } from "../watcher/CheckpointWatcher.ts"
import { ChainFeed } from "./ChainFeed.ts"
import { Planning } from "./Planning.ts"
import { worth } from "../pool/ProverPool.ts"
import { ProofFailure } from "../pool/ProofFailure.ts"

/**
 * The proof is for blocks that this ledger does not have. They are still to come, were replaced (CP-4), or belong to
 * another chain. The proof was not verified. Offer it again when the ledger has grown.
 */
export class BlocksUnknown extends Schema.TaggedError<BlocksUnknown>()("BlocksUnknown", {
  /** The proof covers the blocks after `from`, up to `to`. */
  from: BlockNumber,
  to: BlockNumber,
  /** The newest ledger block that the planner has seen. */
  head: BlockNumber
}) {
  override get message() {
    return `the proof of blocks ${
      this.from + 1
    } to ${this.to} is for other blocks than this ledger's, which end at ${this.head}`
  }
}

/** This node could not verify or store a proof, for instance because the disk is full. The sender is not at fault. */
export class ProofNotStored extends Schema.TaggedError<ProofNotStored>()("ProofNotStored", { reason: Schema.String }) {
  override get message() {
    return `a proof could not be verified or stored: ${this.reason}`
  }
}

/** Turns a defect into the error `ProofNotStored`. */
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

/** Summarises a proof as its id, block range, proof system and the prover of each block. */
const keptProof = ({ id, statement: { from, leaves, to }, system }: Proof): KeptProof => ({
  id,
  from,
  to,
  system,
  provers: leaves.map(({ prover }) => prover)
})

export const TreePlannerRpcs = RpcGroup.make(
  /**
   * Offers a proof from any source. It is verified before it is stored (OC-1), and accepted at any time (OC-5). Returns
   * `false` if the proof was known or is behind the tip.
   *
   * The verification has a time limit of its own. It includes loading the proof, which can take minutes on a slow line.
   */
  Rpc.make("offer", {
    payload: { proof: Proof },
    success: Schema.Boolean,
    error: Schema.Union([ProofInvalid, BlocksUnknown, ProofNotStored])
  })
    .annotate(Deadline, Duration.infinity),
  /** Whether `offer` would verify a proof of these blocks. Ask before fetching a large one. */
  Rpc.make("wants", { payload: { statement: Statement }, success: Schema.Boolean, error: BlocksUnknown }),
  /**
   * Passes on a prover's hint about its work, which is only advice (OC-3). The caller has checked the signature and
   * that the prover is registered.
   */
  Rpc.make("hint", { payload: { hint: Hint } }),
  /**
   * Makes this node's own proof of a settled block, for a redundancy turn (RW-4), with any of its proof systems.
   * Interrupting the call stops waiting, but not the work.
   */
  Rpc.make("proveAgain", {
    payload: { block: ProvableBlock, system: ProofSystemId, worth },
    success: Proof,
    error: ProofFailure
  }).annotate(
    Deadline,
    Duration.infinity
  ),
  /** Every newly stored proof from now on, and whether this node made it. */
  Rpc.make("kept", { success: Schema.Struct({ proof: Proof, own: Schema.Boolean }), stream: true }),
  /**
   * The stored proofs that end beyond a block, then every new one. Some may be of blocks that the ledger has replaced
   * (CP-4).
   */
  Rpc.make("forest", { payload: { beyond: BlockNumber }, success: Schema.Array(KeptProof), stream: true }),
  /** The current view, then every change. */
  Rpc.make("changes", { success: PlannerView, stream: true })
)

/** Whether a statement ends beyond the tip. Fails if it does, but the planner's ledger lacks its blocks. */
const wants = Effect.fnUntraced(function*({ parts: { planner } }: Planning, statement: Statement) {
  const { from, to } = statement
  if (to.number <= planner.tip.number) return false
  return planner.knows(statement) ||
    (yield* new BlocksUnknown({ from: from.number, to: to.number, head: planner.head.number }))
})

/** The stored proofs beyond a block, then every new one. */
const forest = ({ parts: { kept, system } }: Planning, store: Store["Service"], beyond: BlockNumber) =>
  Stream.unwrap(Effect.gen(function*() {
    const subscription = yield* PubSub.subscribe(kept)
    const stored = yield* store.proofsBeyond(beyond, system)
    return Stream.concat(
      Stream.succeed(stored.map(keptProof)),
      Stream.mapArray(Stream.fromSubscription(subscription), (all) => [all.map(({ proof }) => keptProof(proof))])
    )
  }))

/** Waits for a stream's first item. A stream that fails or ends without one is a defect. */
const firstOf = <A, E>(changes: Stream.Stream<A, E>): Effect.Effect<A> =>
  Effect.orDie(Effect.flatMap(Stream.runHead(changes), Effect.fromOption))

/** Prefetches witnesses while this is the only proving host. Among several, any host may get the next job. */
const prefetchWitnesses = Effect.fnUntraced(function*({ parts: { pool, view } }: Planning, prefetcher: Prefetcher) {
  const { name } = yield* ProvingHost
  const views = Stream.filter(SubscriptionRef.changes(view), (each) => each !== undefined)
  yield* pool.changes().pipe(
    Stream.map(({ hosts }) => hosts.every((host) => host.name === name || host.slots === 0)),
    Stream.changes,
    Stream.switchMap((isAlone) => isAlone ? Stream.fromEffect(prefetcher.follow(views)) : Stream.empty),
    Stream.runDrain
  )
})

/** Takes over from the previous planner, and then plans again after each event. */
const plan = Effect.fnUntraced(function*(planning: Planning, feed: ChainFeed) {
  const { asked, pool } = planning.parts
  const watcher = yield* CheckpointWatcher
  const prefetcher = yield* HostPrefetcher
  // The first item only signals that there may have been earlier notifications.
  const revisions = Stream.drop(yield* (yield* Database).news("revisions"), 1)
  const first = yield* firstOf(watcher.changes())
  yield* planning.onPoolStatus(yield* firstOf(pool.changes()))
  yield* asked.inherit()
  yield* pool.settled({ upTo: first.tip.number })
  yield* feed.startAt(first)
  yield* runLoops({
    "follow the ledger": feed.watch(),
    "follow L1": Stream.runForEach(watcher.changes(), (view) => feed.onL1View(view)),
    "follow the pool": Stream.runForEach(pool.changes(), (status) => planning.onPoolStatus(status)),
    "follow deleted proofs and inputs": Stream.runForEachArray(revisions, (what) => feed.onRevisions(what)),
    "follow the prices of bought proofs": planning.followPrices(),
    "fetch witnesses ahead": prefetcher && prefetchWitnesses(planning, prefetcher)
  })
  return yield* planning.run(() => feed.priceNews)
})

export class TreePlanner
  extends Context.Service<TreePlanner, RoleShape<typeof TreePlannerRpcs>>()("lignum/TreePlanner")
{
  /** Client of the role through the transport, in this or another process. */
  static readonly layerRemote: Layer.Layer<TreePlanner, never, RoleTransport> = connectRole(
    "tree-planner",
    TreePlannerRpcs,
    TreePlanner
  )

  static readonly layer = Layer.effect(
    TreePlanner,
    Effect.gen(function*() {
      const proofs = yield* ProofSystem
      const store = yield* Store
      const planning = yield* Planning.make
      // Other roles may start after this one. They are called from a loop, not while the role is built.
      yield* runLoops({ "plan": plan(planning, yield* ChainFeed.make(planning)) })

      return TreePlanner.of({
        offer: Effect.fn("TreePlanner.offer")(function*({ proof }) {
          if (!(yield* wants(planning, proof.statement))) return false
          const refusal = tooLarge(proof.files?.[0].size ?? 0, proofs.maxProofBytes ?? 0)
          if (refusal !== undefined) return yield* new ProofInvalid({ reason: refusal })
          yield* orNotStored(Effect.andThen(proofs.verify(proof), store.putProof(proof)))
          return yield* planning.keep(proof, false)
        }),
        wants: ({ statement }) => wants(planning, statement),
        hint: Effect.fn("TreePlanner.hint")(({ hint }) => planning.onHint(hint)),
        proveAgain: Effect.fn("TreePlanner.proveAgain")((asked) => planning.proveAgain(asked)),
        kept: () => Stream.fromPubSub(planning.parts.kept),
        forest: ({ beyond }) => forest(planning, store, beyond),
        changes: () => SubscriptionRef.changes(planning.parts.view).pipe(Stream.filter((view) => view !== undefined))
      })
    })
  )
}
