/**
 * Stands in for `effect/cluster`, which needs sockets: it decides on which host each role runs.
 *
 * A role runs on its preferred host while that host is up, and otherwise on another one. When a role moves back, both
 * hosts run it for a moment, as in a real cluster. Only the role's lease then keeps the old host from writing.
 */
import { Duration, Effect, FiberHandle, type Scope, Stream, SubscriptionRef } from "effect"
import type { Sharding } from "effect/cluster"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"

/** The time until a host takes a role that is free, and until it gives up one that has moved. */
const takesAfter = Duration.seconds(2)
const yieldsAfter = Duration.seconds(5)

export class Placement {
  readonly #seed: string
  readonly #hosts: number
  readonly #up: SubscriptionRef.SubscriptionRef<ReadonlyArray<number>>

  constructor(seed: string, hosts: number, up: SubscriptionRef.SubscriptionRef<ReadonlyArray<number>>) {
    this.#hosts = hosts
    this.#seed = seed
    this.#up = up
  }

  static make(seed: string, hosts: number = 2): Effect.Effect<Placement> {
    return Effect.map(SubscriptionRef.make<ReadonlyArray<number>>([]), (up) => new Placement(seed, hosts, up))
  }

  /** Counts a host as up until the scope closes. Returns the parts of `Sharding` that control roles use. */
  join(host: number): Effect.Effect<Sharding.Sharding["Service"], never, Scope.Scope> {
    const sharding = {
      registerSingleton: (name: string, run: Effect.Effect<void>) => this.#runWhilePlaced(host, name, run),
      getShardId: (name: string) => name,
      hasShardId: (name: string) => this.#hostOf(name, SubscriptionRef.getUnsafe(this.#up)) === host
    }
    return Effect.acquireRelease(
      Effect.as(SubscriptionRef.update(this.#up, (up) => [...up, host]), sharding as never),
      () => SubscriptionRef.update(this.#up, (up) => up.filter((each) => each !== host))
    )
  }

  #hostOf(name: string, up: ReadonlyArray<number>): number | undefined {
    const preferred = seededRandom(this.#seed, "placement", name).integer(this.#hosts)
    return up.includes(preferred) ? preferred : up[0]
  }

  readonly #runWhilePlaced = Effect.fnUntraced(
    function*(this: Placement, host: number, name: string, run: Effect.Effect<void>) {
      const running = yield* FiberHandle.make()
      const take = Effect.delay(FiberHandle.run(running, run, { onlyIfMissing: true }), takesAfter)
      const giveUp = Effect.delay(FiberHandle.clear(running), yieldsAfter)
      yield* SubscriptionRef.changes(this.#up).pipe(
        Stream.map((up) => this.#hostOf(name, up) === host),
        Stream.changes,
        Stream.switchMap((isHere) => Stream.fromEffect<unknown, never, never>(isHere ? take : giveUp)),
        Stream.runDrain,
        Effect.forkScoped
      )
    }
  )
}
