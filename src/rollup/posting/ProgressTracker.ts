/**
 * Raises an alarm when a checkpoint is overdue. No list of causes is complete, so this file has none. The poster is
 * always in some step, and each step can say what it waits for. If L1's head stands still, the alarm repeats that.
 */
import { Duration, Effect } from "effect"
import type { CheckpointId } from "../../domain/Hash.ts"
import type { Wait } from "../../domain/source/QuorumWait.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import type { PosterState } from "./PosterState.ts"
import type { TxManager } from "../../chains/l1/account/TxManager.ts"

export interface Progress extends Wait {
  /** The registry's head, as the poster has last read it. */
  readonly head: CheckpointId | undefined
}

const source = "the poster's progress"

/**
 * For how many milliseconds a failure counts as the current state. A failing step waits between its attempts, which
 * must not look like an idle chain.
 */
const failureCountsFor = Duration.toMillis("1 minute")

export class ProgressTracker {
  readonly #txManager: TxManager["Service"]
  #step: Effect.Effect<Wait> | undefined
  #state: PosterState | undefined
  #failure: { readonly message: string; readonly at: number } | undefined

  constructor(txManager: TxManager["Service"]) {
    this.#txManager = txManager
  }

  /** Records the poster's newest L1 state, and forgets the last failure if the registry's head has moved. */
  saw(state: PosterState): void {
    if (state.head !== this.#state?.head) this.#failure = undefined
    this.#state = state
  }

  /** Records a failure and its time, so that `progress` reports it for a minute. */
  readonly failed = ({ message }: { readonly message: string }): Effect.Effect<void> =>
    Effect.map(uptime, (at) => void (this.#failure = { message, at }))

  /** Runs a step that waits for another party than L1. */
  during<A, E>(wait: Effect.Effect<Wait>, step: Effect.Effect<A, E>): Effect.Effect<A, E> {
    const enter = Effect.sync(() => void (this.#step = wait))
    return Effect.ensuring(Effect.andThen(enter, step), Effect.sync(() => this.#step = undefined))
  }

  /** Returns the registry's head and what the poster waits for now, including a failure of the last minute. */
  readonly progress: Effect.Effect<Progress> = Effect.gen({ self: this }, function*() {
    const head = this.#state?.head
    const sending = yield* this.#txManager.waitsFor
    const failure = this.#failure
    if (failure !== undefined && (yield* uptime) - failure.at < failureCountsFor) {
      const text = `${sending ?? "a step that fails"}. The last failure: ${failure.message}`
      return { head, isIdle: false, text }
    }
    if (this.#step !== undefined) return { head, ...yield* this.#step }
    const since = this.#state === undefined ? "" : ` after L1 block ${this.#state.seen.block.number}`
    return { head, isIdle: false, text: sending ?? `its L1 providers to show the rollup's state and events${since}` }
  })

  /**
   * Raises `PostingStalled` or `ChainIdle` while the registry's head does not move. An idle wait for the L2's finality
   * raises neither. Runs for ever.
   *
   * @param interval the planned milliseconds between two checkpoints
   */
  readonly watch = Effect.fnUntraced(function*(
    this: ProgressTracker,
    interval: number
  ): Effect.fn.Return<never, never, Alarms> {
    const alarms = yield* Alarms
    let last: CheckpointId | undefined
    while (true) {
      const { awaitsFinality, head, interval: planned = interval, isIdle, needsBlock, text: waitsFor } = yield* this
        .progress
      const idleAfter = Math.max(Duration.toMillis("15 minutes"), 5 * planned)
      if (head !== last || awaitsFinality) yield* alarms.observe(source, undefined)
      last = head
      if (!isIdle) yield* alarms.observe(source, { _tag: "PostingStalled", waitsFor, needsBlock }, { isSample: true })
      else if (!awaitsFinality)
        yield* alarms.observe(source, { _tag: "ChainIdle", waitsFor }, { after: idleAfter, isSample: true })
      yield* Effect.sleep("5 seconds")
    }
  })
}
