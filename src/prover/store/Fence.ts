/**
 * Prevents double writes while a role runs on two hosts for a moment. Every write that leads to an external effect
 * checks, in the same transaction, that the writer's lease on the role is still the newest (ND-3).
 */
import { Context, Effect, Schema } from "effect"

/** Another host has taken the role over. The write did not happen, and this host must stop the role. */
export class FencedOff
  extends Schema.TaggedError<FencedOff>()("FencedOff", { role: Schema.String, epoch: Schema.Int })
{
  override get message() {
    return `the lease on the ${this.role} (epoch ${this.epoch}) has gone to another host: nothing was written`
  }
}

/** The check that runs in the transaction of every such write. */
export class Fence extends Context.Service<Fence, {
  readonly check: Effect.Effect<void, FencedOff>
}>()("lignum/Fence") {}

/** Runs the writes of a single node. It needs no lease, because a role cannot run twice there. */
export const asSoleWriter = <A, E, R>(writes: Effect.Effect<A, E, R>): Effect.Effect<A, E, Exclude<R, Fence>> =>
  Effect.provideService(writes, Fence, { check: Effect.void })
