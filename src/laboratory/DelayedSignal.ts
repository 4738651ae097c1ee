/**
 * The provers' multiplier as a source's validators see it, for the models. `rollup/validator/FinalSignal.ts` has the
 * rule.
 */
import { epochOf, type FeeSignal, multiplierIn, quietSignal, type SignalRule } from "../domain/fees/FeeSignal.ts"

/** Times are in seconds. */
export class DelayedSignal {
  readonly #rule: SignalRule
  readonly #delay: bigint
  readonly #history: Array<FeeSignal> = []

  constructor(rule: SignalRule, delay: number) {
    this.#rule = rule
    this.#delay = BigInt(Math.round(delay))
  }

  /** Takes L1's present signal. Returns the multiplier at the start of the epoch that was running one delay ago. */
  multiplierAt(now: bigint, signal: FeeSignal): bigint {
    if (signal !== this.#history.at(-1)) this.#history.push(signal)
    const epoch = epochOf(this.#rule, now - this.#delay)
    const known = this.#history.findLast((each) => each.epoch < epoch)
    return multiplierIn(this.#rule, known ?? quietSignal, epoch)
  }
}
