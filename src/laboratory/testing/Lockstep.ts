/**
 * Keeps a simulation in step with a clock that is not its own, such as Effect's `TestClock`.
 *
 * After waking a sleeper, `TestClock` waits for the fibers that this has set going, but only for one real second. It
 * does not wait at all for those that the test has set going. So virtual time would run away from a node that is
 * starting, and further on a busy machine than on an idle one.
 *
 * The invariant: all fibers of the simulation that can run do so within one task of the caller's scheduler. Nothing
 * outside gets a turn in between, so the clock moves only while the simulation rests.
 */
import { Context, Effect, Random, Scheduler } from "effect"
import { lastOfAll, RunQueue } from "../VirtualTime.ts"

/** Runs an effect as a part of the simulation, and waits until all that it has set going rests. */
export type Lockstep = <A, E, R>(effect: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>

const inOneTask = (outer: Scheduler.Scheduler): Scheduler.Scheduler => {
  const ready = new RunQueue()
  const dispatcher = outer.makeDispatcher()
  let isDue = false
  const flush = (): void => {
    for (let task = ready.take(); task !== undefined; task = ready.take()) task()
    isDue = false
  }
  const scheduleTask = (task: () => void, priority: number): void => {
    ready.add(task, priority)
    if (!isDue) dispatcher.scheduleTask(flush, 0)
    isDue = true
  }
  return {
    executionMode: outer.executionMode,
    shouldYield: (fiber) => outer.shouldYield(fiber),
    makeDispatcher: () => ({ scheduleTask, flush })
  }
}

/** All of the simulation's randomness is drawn from the seed. */
export const makeLockstep = Effect.fnUntraced(function*(seed: string): Effect.fn.Return<Lockstep> {
  const random = yield* Random.withSeed(Effect.service(Random.Random), seed)
  const scheduler = inOneTask(yield* Scheduler.Scheduler)
  const own = Context.add(Context.make(Scheduler.Scheduler, scheduler), Random.Random, random)
  const rest = Effect.yieldNowWith(lastOfAll)
  return (effect) => Effect.provideContext(Effect.tap(effect, rest), own)
})
