/**
 * Caches the newest view of each role.
 *
 * Calling the roles for each answer would fail just when it matters: a call to a crashed role waits for its restart,
 * and under `TestClock` that is for ever. So answers for programs are made of the cached views.
 */
import { type Context, Deferred, Effect, Latch, type Scope, Stream, SubscriptionRef } from "effect"
import type { LedgerSource } from "../../chains/ledger/LedgerSource.ts"
import { superviseLoops } from "../../platform/process/Loops.ts"
import type { Views } from "../api/sections.ts"
import { viewChanges } from "../api/viewChanges.ts"
import type { NodeService } from "./NodeService.ts"
import type { Roles } from "./ProverNode.ts"

/** The clients through which a node is watched. */
export type NodeClients = Roles | NodeService | LedgerSource

export interface KeptViews {
  readonly clients: Effect.Effect<Context.Context<NodeClients>>
  /** The cached views. They are empty until another member is used. */
  readonly present: Effect.Effect<Views>
  /** The current views, then every change. The stream never ends. */
  readonly changes: Stream.Stream<Views>
  /** Completes when the scope has closed. */
  readonly closed: Effect.Effect<void>
}

/** Follows the roles from the first use on, so a node that no program watches pays nothing. */
export const keepViews = Effect.fnUntraced(function*(
  connect: Effect.Effect<Context.Context<NodeClients>, never, Scope.Scope>
): Effect.fn.Return<KeptViews, never, Scope.Scope> {
  const views = yield* SubscriptionRef.make<Views>({})
  const isUsed = yield* Latch.make()
  const isClosed = yield* Latch.make()
  const connected = yield* Deferred.make<Context.Context<NodeClients>>()
  const keep = (changed: Views): Effect.Effect<void> => SubscriptionRef.update(views, (all) => ({ ...all, ...changed }))
  yield* Effect.forkScoped(Effect.gen(function*() {
    yield* isUsed.await
    const clients = yield* connect
    yield* Deferred.succeed(connected, clients)
    const follow = Effect.provideContext(Stream.runForEach(viewChanges, keep), clients)
    yield* superviseLoops({ "follower of the roles": follow })
  }))
  yield* Effect.addFinalizer(() => isClosed.open)
  return {
    clients: Effect.andThen(isUsed.open, Deferred.await(connected)),
    present: SubscriptionRef.get(views),
    changes: Stream.unwrap(Effect.as(isUsed.open, SubscriptionRef.changes(views))),
    closed: isClosed.await
  }
})
