/**
 * Makes a role of a simulated node fail on demand.
 */
import { Effect, PubSub, Stream } from "effect"
import type { NodeChild } from "../prover/node/ProverNode.ts"
import type { RoleName } from "../prover/rpc/RoleTransport.ts"

export interface RoleCrashes {
  /** Wraps a child, so that `crash` ends it with a defect. */
  readonly crashable: (child: NodeChild) => NodeChild
  readonly crash: (role: RoleName) => Effect.Effect<void>
}

export const makeCrashes: Effect.Effect<RoleCrashes> = Effect.map(PubSub.unbounded<string>(), (crashes) => {
  const crashOf = (role: string) =>
    Stream.fromPubSub(crashes).pipe(
      Stream.filter((name) => name === role),
      Stream.runHead,
      Effect.andThen(Effect.die(new Error("it was made to fail")))
    )
  return {
    crashable: (child) => ({ ...child, start: Effect.map(child.start, Effect.raceFirst(crashOf(child.name))) }),
    crash: (role) => Effect.asVoid(PubSub.publish(crashes, role))
  }
})
