/**
 * Redundancy turns in the pure engine (RW-4): a holder proves a turn if its node would, and sends the proof.
 */
import type { BlockRef } from "../../../domain/Block.ts"
import type { Emission } from "../../../domain/contracts/Emission.ts"
import { redundantEarnings, type StatedTransition } from "../../../domain/contracts/Transition.ts"
import { redundantGas } from "../../../domain/fees/CallGas.ts"
import type { Leaf } from "../../../domain/Proof.ts"
import { worthBeforeProving } from "../../../domain/settling/RedundantProof.ts"
import type { Books } from "../Books.ts"
import type { Market } from "../Market.ts"
import { type Chain, slot, systemId } from "./Chain.ts"
import type { Proofs } from "./Network.ts"
import type { Prover } from "./Prover.ts"

interface OpenTurn {
  readonly holder: Prover
  readonly network: Proofs
  readonly transition: StatedTransition
  readonly closesAt: number
  readonly prize: bigint
  /** The blocks that the holder has yet to begin. */
  readonly missing: Array<{ readonly number: number; readonly gas: bigint }>
  /** When the proofs that it has begun are done. Undefined until it has decided to use the turn. */
  provenAt?: number
  looksAt: number
}

/** Seconds between looks at a turn that does not pay. A real node looks every second. */
const restTime = 300

export class Redundancy {
  readonly #market: Market
  readonly #chain: Chain
  readonly #books: Books
  #turns: Array<OpenTurn> = []

  constructor(market: Market, chain: Chain, books: Books) {
    this.#market = market
    this.#chain = chain
    this.#books = books
  }

  /** The first block that an open turn begins at. */
  get oldestBlock(): number | undefined {
    return this.#turns[0]?.transition.from.number
  }

  /** Opens the turn of the update in this L1 block. */
  open(
    opened: Extract<Emission, { readonly _tag: "RedundancyOpened" }>,
    { from, leaves }: { readonly from: BlockRef; readonly leaves: ReadonlyArray<Leaf> },
    holder: Prover,
    network: Proofs
  ): void {
    const { at, second, state: { parameters } } = this.#chain
    const { player, settling } = holder.group
    // The market has one proof system.
    if (!settling.redundancy || player.provesNothing || parameters.crossSystemRedundancy) return
    const transition = {
      from,
      system: systemId,
      leaves,
      shares: opened.shares,
      holder: holder.address,
      settledAt: at
    }
    const { total: prize } = redundantEarnings(transition, leaves.map(() => holder.address))
    if (prize === 0n) return
    const missing = leaves.map(({ proverGas }, i) => ({ number: from.number + 1 + i, gas: proverGas }))
      .filter(({ number }) => network.proofOf(number)?.prover !== holder)
    const closesAt = Number(opened.closesAt)
    this.#turns.push({ holder, network, transition, closesAt, prize, missing, looksAt: second })
  }

  /** Lets the holders work on their turns in this L1 block. */
  run(): void {
    const { second } = this.#chain
    const isDue = ({ holder, looksAt }: OpenTurn) => second >= looksAt && holder.canSend
    this.#turns = this.#turns.filter((turn) => second <= turn.closesAt && (!isDue(turn) || this.#look(turn) === "open"))
  }

  /** Begins as many proofs as the holder has time for. A worker may have become free since the last L1 block. */
  #prove(turn: OpenTurn): "open" {
    const [{ holder, missing, network }, { second }] = [turn, this.#chain]
    const from = turn.provenAt === undefined ? second : second - slot
    turn.provenAt ??= second
    while (missing.length > 0 && network.hasTimeForTurn) {
      const { gas, number } = missing.shift()!
      turn.provenAt = Math.max(turn.provenAt, holder.prove(this.#market.provingTime(number, gas), from))
    }
    if (missing.length === 0) turn.looksAt = turn.provenAt
    return "open"
  }

  #look(turn: OpenTurn): "open" | "used" {
    const { holder, missing, prize, provenAt, transition } = turn
    if (provenAt !== undefined && missing.length > 0) return this.#prove(turn)
    const { at, second } = this.#chain
    const { gas, mergeTime, system } = this.#market
    const blocks = transition.leaves.length
    const { flagPolicy, reservationPrice } = holder.group
    const costPerGas = flagPolicy(second)?.costPerGas ?? reservationPrice(second)
    const worth = provenAt !== undefined ? prize : worthBeforeProving(transition, prize, costPerGas)
    const transaction = { kind: "redundant", gas: redundantGas(gas, blocks), worth } as const
    const bid = holder.offer(transaction)
    if (bid === undefined) {
      turn.looksAt = second + restTime
      return "open"
    }
    if (provenAt === undefined) {
      holder.payFor(blocks * mergeTime)
      return this.#prove(turn)
    }
    const provers = transition.leaves.map(() => holder.address)
    const redundancy = { transition, system: systemId, provers, mergers: system.merges ? provers.slice(1) : [] }
    this.#chain.call({ _tag: "SubmitRedundant", sender: holder.address, at, redundancy, proofHolds: true })
    holder.send(transaction, bid)
    this.#books.counts.redundantProofs++
    return "used"
  }
}
