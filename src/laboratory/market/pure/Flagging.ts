/**
 * The flags of a group of provers in the pure engine (FM-3).
 */
import { Result } from "effect"
import { flagGas } from "../../../domain/fees/CallGas.ts"
import { epochOf, hasFlaggedIn } from "../../../domain/fees/FeeSignal.ts"
import { type LowMargin, nextLowMargin, wantsFlag } from "../../../domain/fees/FlagPolicy.ts"
import type { Weight } from "../../../domain/outbox/NextStep.ts"
import type { Books } from "../Books.ts"
import type { Chain } from "./Chain.ts"
import type { Block } from "./Ledger.ts"
import type { Prover } from "./Prover.ts"

const transaction: Weight = { kind: "flag", gas: flagGas, worth: null }

export class Flagging {
  readonly #provers: ReadonlyArray<Prover>
  readonly #chain: Chain
  readonly #books: Books
  #low: LowMargin | undefined

  constructor(provers: ReadonlyArray<Prover>, chain: Chain, books: Books) {
    this.#provers = provers
    this.#chain = chain
    this.#books = books
  }

  /** Shows the provers new blocks, and includes their flags in this L1 block. */
  run(blocks: ReadonlyArray<Block>): void {
    const { at, second, state: { parameters, signal } } = this.#chain
    const policy = this.#provers[0]!.group.flagPolicy(second)
    if (policy === undefined) return
    for (const block of blocks) this.#low = nextLowMargin(this.#low, block, policy)
    if (Result.isFailure(wantsFlag(this.#low, policy))) return
    const epoch = epochOf(parameters, at)
    for (const prover of this.#provers) {
      if (!hasFlaggedIn(signal, prover.address, epoch) && prover.canSend) this.#flag(prover)
    }
  }

  #flag(prover: Prover): void {
    const event = { _tag: "Flag", sender: prover.address, at: this.#chain.at } as const
    const bid = this.#chain.takes(event) ? prover.offer(transaction) : undefined
    if (bid === undefined) return
    this.#chain.call(event)
    prover.send(transaction, bid)
    this.#books.counts.flags++
  }
}
