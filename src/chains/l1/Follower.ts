/**
 * Reads the contracts' events continuously from deployment on, and rolls back to the fork when L1 reorganises.
 */
import { Context, type Duration, Effect, Option } from "effect"
import { makeEventReader, untilAnswered } from "./EventReader.ts"
import type { L1Event } from "./Events.ts"
import { L1, type L1Block, type L1Unavailable } from "./L1.ts"

/** How often to ask for the latest L1 block. */
export const L1PollInterval = Context.Reference<Duration.Input>("lignum/L1PollInterval", { defaultValue: () => "2 seconds" })

/** The most L1 blocks that a reorganisation can replace. Ethereum finalizes after two epochs. */
export const replaceable = 64

/** The state after an L1 block. */
export interface Mark<S> {
  /** Events are read up to this L1 block. */
  readonly upTo: number
  /** The newest known block up to `upTo`, or `null` if none is known yet. The state is valid as long as this block is on the chain. */
  readonly anchor: { readonly number: number; readonly hash: string } | null
  readonly state: S
}

export interface FollowerOptions<S> {
  readonly initial: S
  /** Returns a new state. States are immutable. */
  readonly step: (state: S, event: L1Event) => S
  /** Receives the state as of the latest L1 block, each time a new block has been read. */
  readonly publish: (state: S, block: L1Block) => Effect.Effect<void>
  /** The state of an earlier follower at a final block. */
  readonly resume?: Mark<S> | undefined
  /** Receives states at final blocks, from which another follower can resume. */
  readonly finalized?: (mark: Mark<S>) => Effect.Effect<void>
  /**
   * Is asked before the follower reads blocks that are final already, because a provider may lack their logs. Returns the state to read on
   * from: `base`, or another one.
   */
  readonly startFrom?: (base: Mark<S>, latest: L1Block) => Effect.Effect<Mark<S>>
  /** The most L1 blocks that can be replaced, and so the number of states to keep. Default: 64. */
  readonly remember?: number
}

/**
 * Folds all events into a state, and publishes it after every L1 block that was read.
 *
 * L1 does not announce the logs that a reorganisation removes. So the follower keeps the states after the newest blocks, with the blocks'
 * hashes. After a reorganisation it resumes from the newest state whose block is still on the chain.
 *
 * A provider that has not got a new block yet may answer without its logs, and without an error. So blocks are read a second time once they
 * are final, and only that reading is kept for good.
 */
export const followL1 = Effect.fnUntraced(function*<S>(options: FollowerOptions<S>): Effect.fn.Return<never, never, L1> {
  const l1 = yield* L1
  const interval = yield* L1PollInterval
  const { finalized = () => Effect.void, remember = replaceable } = options
  const reader = makeEventReader(l1)
  const deployment: Mark<S> = { upTo: l1.deployedAt - 1, anchor: null, state: options.initial }
  /** The state at a final block. */
  let base = options.resume ?? deployment
  /** The states after newer blocks, oldest first. */
  let tail: ReadonlyArray<Mark<S>> = []

  /** Retries a request until L1 answers. Only this request is repeated, not the ones before it. */
  const answerTo = <A>(question: Effect.Effect<A, L1Unavailable>): Effect.Effect<A> =>
    // The schedule never ends, so no error remains.
    Effect.orDie(Effect.retry(question, untilAnswered))

  const poll = Effect.gen(function*() {
    const latest = yield* answerTo(l1.latest)
    if (tail[tail.length - 1]?.anchor?.hash === latest.hash) return
    if (latest.number < base.upTo) {
      return yield* Effect.die(
        new Error(`L1 ends at block ${latest.number}, and block ${base.upTo} was final: the provider is syncing, or serves another chain`)
      )
    }

    if (options.startFrom !== undefined && (tail.at(-1) ?? base).upTo < latest.number - remember) {
      const start = yield* options.startFrom(base, latest)
      if (start !== base) return void ([base, tail] = [start, []])
    }

    /** Whether a block is on the chain. If it is, so are all older ones. Undefined if the provider lacks the block. */
    const isOnChain = ({ hash, number }: NonNullable<Mark<S>["anchor"]>) =>
      number > latest.number
        ? Effect.succeed(false)
        : Effect.map(answerTo(l1.block(number)), (block) => Option.isSome(block) ? block.value.hash === hash : undefined)

    const newest = tail[tail.length - 1]
    while (tail.length > 0) {
      const found = yield* isOnChain(tail[tail.length - 1]!.anchor!)
      if (found === undefined) return
      if (found) break
      tail = tail.slice(0, -1)
    }
    if (tail.length === 0 && base.anchor !== null) {
      const found = yield* isOnChain(base.anchor)
      if (found === undefined) return
      if (!found) return void (base = deployment)
    }
    let at = tail[tail.length - 1] ?? base
    if (newest !== undefined && at !== newest) yield* Effect.logWarning(`L1 replaced block ${newest.upTo}: resuming from block ${at.upTo}`)

    const final = latest.number - remember
    if (at.upTo < final || base.upTo + remember <= final) {
      at = base
      tail = []
    }
    /** States after blocks that L1 may still replace. */
    const read: Array<Mark<S>> = []
    while (at.upTo < latest.number) {
      const { events, upTo } = yield* reader.read(at.upTo + 1, at.upTo < final ? final : latest.number)
      let { anchor, state } = at
      for (const [i, event] of events.entries()) {
        state = options.step(state, event)
        anchor = { number: event.at.block, hash: event.at.blockHash }
        if (event.at.block > final && events[i + 1]?.at.block !== event.at.block) read.push({ upTo: event.at.block, anchor, state })
      }
      at = { upTo, anchor, state }
      if (upTo <= final) {
        base = at
        yield* finalized(at)
      }
    }
    // If the chain changed during the reading, the events may come from two forks. Then only final blocks count.
    if (!(yield* isOnChain(latest))) return
    const end: Mark<S> = { upTo: latest.number, anchor: latest, state: at.state }
    tail = [...tail, ...read.filter(({ upTo }) => upTo < latest.number), end]
    yield* options.publish(end.state, latest)
  })

  return yield* Effect.forever(Effect.andThen(poll, Effect.sleep(interval)))
})
