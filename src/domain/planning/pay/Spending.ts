/**
 * Judges a purchase by what it lets L1 settle (OC-8). L1 takes blocks in order, so a proof earns nothing until all
 * earlier blocks are proven, merged, and in a final proof. Amounts are in wei.
 *
 * Example: a block costs 10, a merge 2 and a final proof 3. With a budget of 40, the node buys three blocks, which
 * settle for 37. It could pay for a fourth, but then none would settle.
 *
 * One expensive block can hold up the node's pay for all later blocks. That pay, net of what the node must still buy,
 * may cover the block's loss, and each wei covers only one loss. The node first waits for a peer that has claimed the
 * block, and accepts no loss on a quarantined block until `lignum jobs retry`.
 *
 * The budget must cover the earlier blocks that no peer has claimed, the merges and the final proofs. Until their
 * prices are known, a merge counts as one block, and a final proof as two.
 *
 * To limit its exposure, a node stops buying when `blocksPerUpdate + workers` of its block proofs wait behind an
 * unproven block, or when `2 × maxLeaves + workers` are unsettled for any reason. These limits stop merges at the same
 * distances as blocks, and let running orders finish.
 */
import type { Atom, Range } from "../Atom.ts"
import { reserveAssemblyCost, leastCost, likelyCosts, type Prices, type Product, quoteOf, whyNotBuy } from "./Buying.ts"
import type { Earnings } from "./Earnings.ts"
import type { UpdateRule } from "../SlackEstimator.ts"
import type { Losses } from "./Losses.ts"
import type { Reason } from "../Strategy.ts"

/** A proof beyond the tip, or a block without one. */
export interface Step extends Range {
  readonly state: "proven" | "claimed" | "quarantined" | "open"
  /** The blocks in it that this node has proven. */
  readonly own: ReadonlyArray<number>
}

export interface SpendingFacts extends UpdateRule {
  readonly prices: Prices
  readonly earnings: Earnings
  readonly tip: number
  /** The oldest block without a proof. */
  readonly gap: number
  /** Undefined at the ledger's head. */
  readonly stepAfter: (number: number) => Step | undefined
  /** How many blocks after a number this node has proven. */
  readonly ownAfter: (number: number) => number
  readonly maxLeaves: number
  readonly maxHeaders: number
  readonly merges: boolean
  readonly workers: number
  readonly provers: number
  readonly hasProven: boolean
  /** The milliseconds of this node's usual proof. Before its first one, those that its manifest states. */
  readonly usualTime: number
  readonly losses: Pick<Losses, "affords">
  readonly unblockAtLoss: boolean
}

export interface Allowance {
  /** The most to pay for a proof. */
  readonly worth: bigint
  /** If that is a loss: the pay that covers it, by the later blocks that wait for the proof. */
  readonly cover: ReadonlyMap<number, bigint>
}

export const noAllowance: Allowance = { worth: 0n, cover: new Map() }

/**
 * The number of this node's proof times by which a peer's claim delays a loss. It may be false, so no peer can stretch
 * that.
 */
const claimBelievedFor = 12

/** The most blocks whose pay can cover one loss. It bounds the time of a plan. */
const mostCovering = 1_024

/** Decides which proofs to buy, and for how much, in one planning decision. Valid while its facts stay the same. */
export class Spending {
  readonly #facts: SpendingFacts
  readonly #funds: Prices
  readonly #likely: ReturnType<typeof likelyCosts>
  /** For the tip and each later block: what remains to be bought to settle it, and this node's proofs up to it. */
  readonly #totals = [{ cost: 0n, own: 0 }]
  #stranded: number | undefined

  constructor(facts: SpendingFacts) {
    this.#facts = facts
    this.#funds = reserveAssemblyCost(facts.prices)
    this.#likely = likelyCosts(facts.prices)
  }

  /**
   * Returns why an atom's proof is not bought: too many proofs wait, or it costs too much. Undefined if it may be
   * bought.
   */
  whyNotBuy(atom: Atom): Reason | undefined {
    const { blocksPerUpdate, earnings, gap, maxHeaders, maxLeaves, prices, tip, workers } = this.#facts
    // A merge does not name its prover, so its distance counts.
    const waitingAfter = (number: number): number =>
      atom.kind === "merge" ? atom.from - number : this.#totalTo(atom.from).own - this.#totalTo(number).own
    // A strategy may begin with the newest block. Only the next round of blocks is needed to free the later proofs.
    const isFarBlock = atom.kind === "block" && atom.to >= gap + workers
    const stranded = isFarBlock ? this.#stranded ??= this.#facts.ownAfter(gap) : waitingAfter(gap - 1)
    if (stranded >= blocksPerUpdate + workers) return { _tag: "BeyondStop", block: gap }
    if (waitingAfter(tip) >= 2 * maxLeaves + workers) return { _tag: "BeyondStop", block: tip + 1 }
    const why = whyNotBuy(
      this.#funds,
      leastCost(prices, this.#productOf(atom.kind, atom.to)),
      this.allowanceFor(atom).worth
    )
    // Work at the tip needs no earlier proof. It also finds out when prices have fallen.
    if (why !== undefined || atom.from === tip) return why && { _tag: "NotBought", why }
    const { cost } = this.#totalTo(Math.max(atom.to, (earnings.checkpointOf(atom.to)?.number ?? 0) - maxHeaders))
    return cost > prices.left ? { _tag: "NotBought", why: { _tag: "OverBudget", cost, left: prices.left } } : undefined
  }

  /** Returns the most to pay for an atom's proof: its earnings, or its quote if later blocks' pay covers the loss. */
  allowanceFor(atom: Atom): Allowance {
    const quote = quoteOf(this.#facts.prices, this.#productOf(atom.kind, atom.to)) ?? 0n
    const cover = this.#coverOf(atom, quote)
    return { worth: cover.size > 0 ? quote : this.#facts.earnings.worthOf(atom), cover }
  }

  /**
   * Whether this is the oldest unproven block, is not quarantined, and has waited for the node's patience since its
   * checkpoint. A peer's claim lengthens that wait by `claimBelievedFor` proof times.
   */
  #blocksTip({ from, kind, to }: Atom): boolean {
    const { earnings, gap, patience, stepAfter, usualTime } = this.#facts
    if (kind !== "block" || to !== gap) return false
    const state = stepAfter(from)?.state
    const wait = state === "claimed" ? patience + claimBelievedFor * usualTime : patience
    return state !== "quarantined" && 1_000n * (earnings.ageOf(to) ?? -1n) >= wait
  }

  /**
   * Returns the pay of later blocks that covers the loss on buying an atom's proof at `quote`, by block. Empty if there
   * is no loss, or if the node may not take it.
   */
  #coverOf(atom: Atom, quote: bigint): Allowance["cover"] {
    const { earnings, losses, prices, stepAfter, unblockAtLoss } = this.#facts
    const { to } = atom
    const cover = new Map<number, bigint>()
    if (!unblockAtLoss || prices.atLoss || !this.#blocksTip(atom)) return cover
    let uncovered = quote - earnings.unpledgedPay(to)
    let profit = -uncovered
    for (let step = stepAfter(to); profit < 0n; step = stepAfter(step.to)) {
      if (step === undefined || step.state === "quarantined" || step.to > to + mostCovering) return new Map()
      for (const [number, gain] of this.#gainsOf(step)) {
        const part = gain < uncovered ? gain : uncovered
        profit += gain
        if (part <= 0n) continue
        cover.set(number, part)
        uncovered -= part
      }
    }
    return losses.affords(to, quote - earnings.worthOf(atom)) ? cover : new Map()
  }

  /**
   * This node's pay for each block of a step, net of the remaining costs. Provers share an open block's profit, and not
   * its loss.
   */
  #gainsOf(step: Step): ReadonlyArray<readonly [number, bigint]> {
    const { earnings, provers } = this.#facts
    const cost = this.#costOf(step)
    if (step.state !== "open")
      return [[step.to, -cost], ...step.own.map((own) => [own, earnings.unpledgedPay(own)] as const)]
    const gain = earnings.unpledgedPay(step.to) - cost
    return [[step.to, gain > 0n ? gain / BigInt(provers) : gain]]
  }

  /** Returns the remaining cost of settling up to a block, and the number of this node's block proofs up to it. */
  #totalTo(number: number): { readonly cost: bigint; readonly own: number } {
    const { stepAfter, tip } = this.#facts
    const totals = this.#totals
    while (tip + totals.length <= number) {
      const before = totals.at(-1)!
      const step = stepAfter(tip + totals.length - 1)
      if (step === undefined) return before
      const total = { cost: before.cost + this.#costOf(step), own: before.own + step.own.length }
      while (tip + totals.length <= step.to) totals.push(total)
    }
    return totals[Math.max(number - tip, 0)]!
  }

  /**
   * A step's block, and the merge or the final proof that it adds. Running work counts, because it may not be paid for
   * yet.
   */
  #costOf({ from, state, to }: Step): bigint {
    const { blocksPerUpdate, earnings, hasProven, merges, tip } = this.#facts
    const priceOf = (kind: string): bigint | undefined => this.#likely(this.#productOf(kind, to))
    // Unknown prices are guessed high. But a command that has proven without asking for money does not charge.
    const block = priceOf("block") ?? (hasProven ? 0n : earnings.unpledgedPay(to))
    const proof = state === "proven" || state === "claimed" ? 0n : block
    if (from === tip || from % blocksPerUpdate === 0) return proof + (priceOf("submission") ?? 2n * block)
    return merges ? proof + (priceOf("merge") ?? block) : proof
  }

  /** Describes a proof for a price lookup. Only a block's proof has prover gas. */
  #productOf(kind: string, block: number): Product {
    return { kind, block, gas: kind === "block" ? this.#facts.earnings.gasOf(block) : 0n }
  }
}
