/**
 * Lets planners settle a market. L1 and the ledger are those of the pure engine, and a message takes half a second.
 */
import { type Leaf, Proof } from "../../src/domain/Proof.ts"
import { rulesOf } from "../../src/domain/contracts/MarketRules.ts"
import type { Hint } from "../../src/domain/planning/peers/Hint.ts"
import { wantsBooking } from "../../src/domain/settling/Booking.ts"
import type { UpdatePlan } from "../../src/domain/settling/UpdatePlan.ts"
import { Books } from "../../src/laboratory/market/Books.ts"
import { inStartOrder, type Market } from "../../src/laboratory/market/Market.ts"
import { Chain, slot, systemId } from "../../src/laboratory/market/pure/PureChain.ts"
import { Ledger } from "../../src/laboratory/market/pure/Ledger.ts"
import { Prover, refOf } from "./Prover.ts"

export interface Played {
  /** The second at which each run was settled. */
  readonly settledAt: ReadonlyArray<number>
  readonly missedRuns: number
  readonly bookings: number
}

const step = 500

class Play {
  readonly settledAt: Array<number> = []
  readonly books: Books
  readonly #market: Market
  readonly #chain: Chain
  readonly #ledger: Ledger
  readonly #provers: ReadonlyArray<Prover>
  #mail: ReadonlyArray<{ readonly from: Prover; readonly message: Hint | Proof }> = []
  /** The first update that was sent since L1's last block. */
  #pending: { readonly sender: Prover; readonly plan: UpdatePlan } | undefined

  constructor(market: Market) {
    this.#market = market
    this.books = new Books(market)
    this.#chain = new Chain(market, this.books)
    this.#ledger = new Ledger(market, this.#chain, this.books)
    this.#provers = inStartOrder(market, market.groups.map((group) => new Prover(group, market, this.#ledger)))
    this.#showL1(0)
  }

  advance(now: number): void {
    if (now % (1_000 * slot) === 0) this.#mine(now)
    for (const prover of this.#provers) this.#deliver(prover, now)
    this.#mail = this.#provers.flatMap((from) => from.work(now).map((message) => ({ from, message })))
    if (now % 2_000 !== 0) return
    const rollup = { ...this.#chain.facts(1), provers: new Set(this.#chain.rota.assignment.order) }
    for (const sender of this.#provers) {
      const plan = sender.settle(rollup, now)
      this.#pending ??= plan && { sender, plan }
    }
  }

  #deliver(prover: Prover, now: number): void {
    const { planner } = prover
    while (planner.head.number < this.#ledger.head && 1_000 * this.#market.madeAt(planner.head.number + 1) <= now) {
      const { number, proverFees, proverGas } = this.#ledger.block(planner.head.number + 1)
      planner.grow({ ref: refOf(number), proverFees, proverGasUsed: proverGas }, now)
      prover.hasNews = true
    }
    for (const { from, message } of this.#mail) {
      const isNews = message instanceof Proof
        ? from !== prover && planner.add(message, now)
        : planner.hear(message, now)
      prover.hasNews ||= isNews
    }
  }

  /** Ends L1's present block, and begins the next. The ledger runs ahead to that one, but shows no block early. */
  #mine(now: number): void {
    const leaves = this.#include()
    for (const prover of this.#provers) this.#book(prover, now)
    this.#ledger.post()
    this.#showL1(now, leaves)
    this.#chain.advance()
    this.#ledger.grow()
  }

  #include(): ReadonlyArray<Leaf> {
    if (this.#pending === undefined) return []
    const { plan: { checkpoints, end, pieces }, sender: { address: submitter } } = this.#pending
    this.#pending = undefined
    const { at, gasMarket: { baseFee }, second, state: { tip } } = this.#chain
    const leaves = pieces.flatMap(({ statement }) => statement.leaves)
    const mergers = leaves.slice(1).map(() => submitter)
    const update = { system: systemId, submitter, tooFew: 0, from: tip.hash, leaves, mergers, checkpoints }
    this.#chain.call({ _tag: "SubmitUpdate", sender: submitter, at, update, proofHolds: true, baseFee })
    const runs = Math.floor(end.number / this.#market.terms.settling.blocksPerUpdate)
    while (this.settledAt.length < runs) this.settledAt.push(second)
    return leaves
  }

  #book({ address: me, planner }: Prover, now: number): void {
    const { at, misses, rota, state: { parameters } } = this.#chain
    const facts = { ...rota, me, now: at, misses, idleFallback: parameters.idleFallback, tooSlow: planner.tooSlow(now) }
    if (!wantsBooking(rulesOf(parameters), facts)) return
    this.#chain.call({ _tag: "Book", sender: me, at, prover: me })
    this.books.counts.bookings++
  }

  #showL1(now: number, leaves: ReadonlyArray<Leaf> = []): void {
    const { checkpoints, rota, state: { tip } } = this.#chain
    const registered = checkpoints.map(({ checkpoint: { number }, registeredAt }) => ({ number, registeredAt }))
    const provers = [...new Set(leaves.map(({ prover }) => prover))]
    for (const { address, planner } of this.#provers) {
      const ownLeaves = leaves.filter(({ prover }) => prover === address).length
      planner.hearPayments([{ from: planner.tip.number, to: tip.number, provers, ownLeaves }], now)
      planner.register(registered.filter(({ number }) => number > tip.number))
      if (leaves.length > 0) planner.settle(refOf(tip.number))
      planner.assign(rota.assignment, now, rota)
    }
  }
}

export const playPlanners = (market: Market): Played => {
  const play = new Play(market)
  for (let now = 0; now <= 1_000 * market.seconds; now += step) play.advance(now)
  const { bookings, missedRuns } = play.books.counts
  return { settledAt: play.settledAt, missedRuns, bookings }
}
