/**
 * The mempool of the model chain: which transactions it accepts, and in which order they enter a block.
 */
import type { Address, TransactionHash } from "../domain/Hash.ts"
import type { ModelTransaction } from "./ModelTransaction.ts"

/** A transaction that waits. */
export interface Waiting {
  readonly hash: TransactionHash
  readonly transaction: ModelTransaction
  /** When it was sent, in milliseconds. */
  readonly since: number
}

/** The nonce that an account's next transaction must have after some block. */
type NonceOf = (account: Address) => number

const sharesNonce = (a: ModelTransaction, b: ModelTransaction): boolean => a.sender === b.sender && a.nonce === b.nonce

/** A replacement must raise both fees by a tenth. */
const outbids = (mine: ModelTransaction, rival: ModelTransaction): boolean =>
  10n * mine.maxFeePerGas >= 11n * rival.maxFeePerGas
  && 10n * mine.maxPriorityFeePerGas >= 11n * rival.maxPriorityFeePerGas

const highestTipFirst = (a: Waiting, b: Waiting): number => {
  const mine = a.transaction.maxPriorityFeePerGas
  const theirs = b.transaction.maxPriorityFeePerGas
  return mine === theirs ? 0 : mine > theirs ? -1 : 1
}

export class ModelMempool {
  /** The oldest first. */
  #waiting: ReadonlyArray<Waiting> = []

  get isEmpty(): boolean {
    return this.#waiting.length === 0
  }

  has(hash: TransactionHash): boolean {
    return this.#waiting.some((each) => each.hash === hash)
  }

  /** Why it refuses a transaction, in geth's words. */
  refusalOf(transaction: ModelTransaction, nonceOf: NonceOf, balance: bigint): string | undefined {
    if (transaction.nonce < nonceOf(transaction.sender)) return "nonce too low"
    if (balance < transaction.gas * transaction.maxFeePerGas) return "insufficient funds for gas * price + value"
    const rival = this.#waiting.find((each) => sharesNonce(each.transaction, transaction))?.transaction
    return rival === undefined || outbids(transaction, rival) ? undefined : "replacement transaction underpriced"
  }

  /** Adds a transaction, in place of any with the same sender and nonce. */
  add(waiting: Waiting): void {
    this.#waiting = [...this.#waiting.filter((each) => !sharesNonce(each.transaction, waiting.transaction)), waiting]
  }

  /** Drops the transactions whose nonces are used. */
  dropUsed(nonceOf: NonceOf): void {
    this.#waiting = this.#waiting.filter(({ transaction: { nonce, sender } }) => nonce >= nonceOf(sender))
  }

  clear(): void {
    this.#waiting = []
  }

  /** The first nonce of an account that is neither used nor waiting. */
  pendingNonce(account: Address, nonceOf: NonceOf): number {
    const own = this.#waiting.filter(({ transaction }) => transaction.sender === account)
    const taken = new Set(own.map(({ transaction }) => transaction.nonce))
    let nonce = nonceOf(account)
    while (taken.has(nonce)) nonce++
    return nonce
  }

  /**
   * The transactions of the next block, of those that pay `price` and were sent by `readyAt`: the highest priority fee
   * first, then the oldest. Those of one account keep the order of their nonces.
   */
  candidates(nonceOf: NonceOf, price: bigint, readyAt: number): ReadonlyArray<Waiting> {
    const open = this.#waiting
      .filter(({ since, transaction }) => since <= readyAt && transaction.maxFeePerGas >= price)
      .toSorted(highestTipFirst)
    const nonces = new Map<Address, number>()
    const isNext = ({ transaction: { nonce, sender } }: Waiting) => nonce === (nonces.get(sender) ?? nonceOf(sender))
    const chosen: Array<Waiting> = []
    for (let next = open.findIndex(isNext); next >= 0; next = open.findIndex(isNext)) {
      const each = open.splice(next, 1)[0]!
      nonces.set(each.transaction.sender, each.transaction.nonce + 1)
      chosen.push(each)
    }
    return chosen
  }
}
