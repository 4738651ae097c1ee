/**
 * Buffers the events of checkpoints and validator sets until their reading is confirmed, and then passes them to a
 * listener. A view forgets settled checkpoints, and a validator needs them all.
 */
import type { L1Event } from "../logs/Events.ts"
import type { EventBlock } from "./RecentBlocks.ts"
import type { Reading } from "./ViewCheck.ts"

/** Returns the `CheckpointRegistered` and `ValidatorSetChanged` events of some blocks. */
const certifying = (blocks: ReadonlyArray<EventBlock>): ReadonlyArray<L1Event> =>
  blocks
    .flatMap(({ events }) => events)
    .filter(({ _tag }) => _tag === "CheckpointRegistered" || _tag === "ValidatorSetChanged")

export class HeldEvents {
  readonly #listener: (event: L1Event) => void
  readonly #released = new WeakSet<L1Event>()
  /** The buffered events of final blocks, which a reading no longer lists. */
  #final: ReadonlyArray<L1Event> = []

  constructor(listener: (event: L1Event) => void) {
    this.#listener = listener
  }

  /**
   * Buffers the checkpoint and validator-set events of blocks that have become final, until `release` passes them on.
   */
  addFinal(blocks: ReadonlyArray<EventBlock>): void {
    this.#final = this.#final.concat(certifying(blocks))
  }

  /** Passes a reading's events up to an L1 block to the listener, each only once. */
  release({ base, recent }: Reading, upTo: number): void {
    const final = this.#final.filter(({ at }) => at.block <= base.upTo)
    this.#final = this.#final.slice(final.length)
    for (const event of [...final, ...certifying(recent.filter(({ number }) => number <= upTo))]) {
      if (!this.#released.has(event)) this.#listener(event)
      this.#released.add(event)
    }
  }
}
