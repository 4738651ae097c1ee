/**
 * A prover in the pure engine: its workers, and its L1 account under the limits of its node.
 */
import { Duration, Result } from "effect"
import { accountOf } from "../../../domain/contracts/Vault.ts"
import { claimGas } from "../../../domain/fees/CallGas.ts"
import type { Address } from "../../../domain/Hash.ts"
import type { Hold } from "../../../domain/outbox/OutboxActivity.ts"
import type { Bid } from "../../../domain/outbox/Bid.ts"
import { countedCost, day, type Spending } from "../../../domain/outbox/Budget.ts"
import {
  type AccountFacts,
  firstOffer,
  type OutboxPolicy,
  type TransactionEstimate
} from "../../../domain/outbox/NextStep.ts"
import { claimWorth, defaultClaimAtLeast, defaultClaimGasShare } from "../../../domain/settling/Claiming.ts"
import type { LostRaces } from "../../../domain/settling/LostRaces.ts"
import type { Readiness } from "../../../domain/settling/RaceOrder.ts"
import type { HolderLoad } from "../../../domain/settling/TurnPlan.ts"
import { defaultConfirmations } from "../../../chains/JoinFile.ts"
import { emptyGas } from "../../../domain/outbox/TransactionSize.ts"
import { allowanceAt, draw, nothingDrawn } from "../../../domain/planning/pay/LossAllowance.ts"
import type { Books } from "../Books.ts"
import type { Group } from "../Market.ts"
import { type Chain, slot } from "./PureChain.ts"

/** No account runs out of ether. */
const balance = 1n << 128n

export class Prover {
  readonly address: Address
  readonly group: Group
  /** When each worker has finished its work. */
  readonly workers: Array<number>
  /** Whether its node holds updates back for a higher price (FM-7). */
  wantsRaise = false
  lostRaces: LostRaces | undefined
  /** When its node first had an update from a tip, or could send it again. In seconds. */
  ready: Readiness | undefined
  readonly #chain: Chain
  readonly #books: Books
  readonly #policy: OutboxPolicy
  #spendings: Array<Spending> = []
  #nonce = 0
  #drawn = nothingDrawn
  /** When it has offered a tip that builders refuse. */
  #lowOfferAt: number | undefined
  /** A node sends one transaction at a time. */
  #confirmedAt = 0
  /** When its latest proofs for turns are done. */
  #turnProofs: Array<number> = []

  constructor(address: Address, group: Group, chain: Chain, books: Books) {
    this.address = address
    this.group = group
    this.workers = Array.from({ length: group.workers }, () => 0)
    this.#chain = chain
    this.#books = books
    const { settling } = group
    this.#policy = {
      ...settling,
      replaceAfter: Duration.toMillis(settling.replaceAfter),
      confirmations: defaultConfirmations
    }
  }

  get isDecoy(): boolean {
    return this.group.player.hasDecoys === true && this.address !== this.group.accounts[0]!.address
  }

  /** Whether it can have a transaction in this L1 block. */
  get canSend(): boolean {
    return this.#chain.second >= this.#confirmedAt && !this.group.isAway(this.#chain.second)
  }

  /** When its node sees the last confirmation of its last transaction, without the time to notice an L1 block. */
  get busyUntil(): number {
    return this.#confirmedAt - slot
  }

  /** Ask after the workers have taken this L1 block's new work. */
  get load(): Omit<HolderLoad, "isLeading"> {
    const { second } = this.#chain
    const idle = this.workers.filter((freeAt) => freeAt <= second).length
    this.#turnProofs = this.#turnProofs.filter((doneAt) => doneAt > second)
    return { workers: this.workers.length, idle, turnProofs: this.#turnProofs.length }
  }

  /** {@link prove} for a turn. */
  proveAgain(work: number, from: number): number {
    const doneAt = this.prove(work, from)
    this.#turnProofs.push(doneAt)
    return doneAt
  }

  /**
   * Lets a worker do work from a time on, and returns when it is done.
   *
   * @param work in seconds at speed 1
   * @param worker default: the first one that is free
   */
  prove(work: number, from: number, worker = this.workers.indexOf(Math.min(...this.workers))): number {
    this.payFor(work)
    return this.workers[worker] = Math.max(from, this.workers[worker]!) + work / this.group.speed
  }

  mayLose(loss: bigint): boolean {
    const { second } = this.#chain
    return loss === 0n || loss <= allowanceAt(this.#drawn, this.group.lossAllowance(second), 1_000 * second).left
  }

  /** Draws a loss from its allowance. Returns false if that has too little. */
  lose(loss: bigint): boolean {
    const { second } = this.#chain
    if (!this.mayLose(loss)) return false
    if (loss > 0n) this.#drawn = draw(this.#drawn, this.group.lossAllowance(second), 1_000 * second, loss)
    return true
  }

  /** The bid with which builders take its update now. Undefined while a lower offer waits for its replacement. */
  included(bid: Bid, wanted: bigint): Bid | undefined {
    if (bid.fees.maxPriorityFeePerGas >= wanted) return bid
    const { gasMarket: { baseFee }, second } = this.#chain
    this.#lowOfferAt ??= second
    const waits = 1_000 * (second - this.#lowOfferAt) < this.#policy.replaceAfter
    if (waits || wanted > this.#policy.maxPriorityFeePerGas) return undefined
    return { ...bid, fees: { maxFeePerGas: 2n * baseFee + wanted, maxPriorityFeePerGas: wanted } }
  }

  /** Cancels a low offer that a rival's update has made useless. */
  cancelLowOffer(): void {
    if (this.#lowOfferAt !== undefined)
      this.#books.post(this.address, "gas", this.#chain.second, this.#chain.costOf(emptyGas))
    this.#lowOfferAt = undefined
  }

  /** Books the cost of work. */
  payFor(work: number): void {
    const { second } = this.#chain
    if (work > 0) this.#books.post(this.address, "proving", second, this.group.costOf(work, second))
  }

  /** What its node offers for a transaction. Undefined if the node holds it back. */
  offer(transaction: TransactionEstimate, atAnyPrice = false): Bid | undefined {
    return Result.getOrUndefined(this.weigh(transaction, atAnyPrice))
  }

  /** What its node offers for a transaction, or why it holds it back. */
  weigh(transaction: TransactionEstimate, atAnyPrice: boolean): Result.Result<Bid, Hold> {
    const { at, gasMarket, second } = this.#chain
    const facts: AccountFacts = {
      now: 1_000 * second,
      block: { number: second / slot, timestamp: at },
      nextNonce: this.#nonce,
      pendingNonce: this.#nonce,
      market: gasMarket,
      balance,
      spendings: this.#spendings,
      earnings: this.#chain.creditsOf(this.address).earningsAt(1_000 * second)
    }
    return firstOffer(this.#policy, facts, transaction, atAnyPrice)
  }

  /** Pays for a claim once its credit is large enough. The claim delays no other transaction. */
  claim(): void {
    const { second, state: { vault } } = this.#chain
    const { claimAtLeast = defaultClaimAtLeast } = this.group.settling
    const { credit } = accountOf(vault, this.address)
    const cost = this.#chain.costOf(claimGas)
    const worth = claimWorth(credit, { claimAtLeast, claimGasShare: defaultClaimGasShare }, undefined)
    if (worth === undefined || cost > worth) return
    this.#chain.call({ _tag: "Claim", sender: this.address, at: this.#chain.at, account: this.address, refused: false })
    this.#books.post(this.address, "gas", second, cost)
  }

  /** Pays for a transaction that L1 includes in this block. */
  send({ gas, kind }: TransactionEstimate, { fees, gas: limit }: Bid, gasUsed = gas): void {
    const { gasMarket, second } = this.#chain
    const paid = gasUsed * (gasMarket.baseFee + fees.maxPriorityFeePerGas)
    const cost = countedCost("done", paid, limit * fees.maxFeePerGas)
    const at = 1_000 * second
    this.#spendings = this.#spendings.filter((spending) => at - spending.at < day)
    this.#spendings.push({ nonce: this.#nonce++, kind, outcome: "done", cost, at })
    if (kind === "update") this.#lowOfferAt = undefined
    this.#confirmedAt = second + slot * this.#policy.confirmations
    this.#books.post(this.address, "gas", second, paid)
  }
}
