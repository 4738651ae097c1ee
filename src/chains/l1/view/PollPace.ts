/**
 * Decides when to ask L1 for its next block.
 *
 * Ethereum makes a block every 12 seconds, and a provider has it a few seconds later. So one
 * request at the right moment usually finds it. Any other chain is asked every two seconds.
 */
import type { L1Block } from "../L1.ts"

/** All times are in milliseconds. */
const slot = 12_000

/** The pause while a block is due, and on a chain without slots. */
const shortPause = 2_000

/**
 * How the expected delay of blocks changes after a request that found one, and after one that came
 * too early. With these steps, one first request in eight comes too early.
 */
const step = { found: -50, early: 350 }

/** How many blocks in a row must arrive in the rhythm of slots before the requests follow it. */
const blocksToDetectRhythm = 2

export class PollPace {
  #last: { readonly block: L1Block; readonly seenAt: number } | undefined
  #inRhythm = 0
  /** The expected time from a block's timestamp until the provider has it. It includes the clocks' offset. */
  #delay = 0
  #cameEarly = false

  /**
   * Returns the pause before the next request.
   *
   * @param block the newest block that has been read
   * @param now the `uptime` at which it was asked for
   */
  after(block: L1Block | undefined, now: number): number {
    if (block === undefined || block.hash === this.#last?.block.hash) {
      this.#cameEarly = true
      return shortPause
    }
    const madeAt = 1_000 * Number(block.timestamp)
    this.#inRhythm = this.#keepsRhythm(block, now) ? this.#inRhythm + 1 : 0
    const learned = this.#delay + (this.#cameEarly ? step.early : step.found)
    this.#delay = this.#inRhythm > blocksToDetectRhythm ? Math.min(learned, now - madeAt) : now - madeAt
    this.#last = { block, seenAt: now }
    this.#cameEarly = false
    return this.#inRhythm < blocksToDetectRhythm ? shortPause : Math.max(madeAt + slot + this.#delay - now, shortPause)
  }

  /** Whether each new block took at least a slot, by L1's clock and by this one. */
  #keepsRhythm({ number, timestamp }: L1Block, now: number): boolean {
    if (this.#last === undefined) return false
    const { block, seenAt } = this.#last
    const blocks = number - block.number
    const passed = 1_000 * Number(timestamp - block.timestamp)
    const offBeat = Math.abs(passed - slot * Math.round(passed / slot))
    const fitsSlots = blocks > 0 && passed >= blocks * (slot - 1_000) && offBeat <= 1_000
    return fitsSlots && Math.abs(now - seenAt - passed) < slot / 2
  }
}
