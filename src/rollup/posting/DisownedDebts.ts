/**
 * Reads what the vault owes for the blocks up to the newest recovery (ST-11).
 *
 * The vault tells the sum of its debts and the debt of each block, but not the oldest one. So the debts of the blocks
 * since the recovery are subtracted from the sum, newest first. Without debts, that takes no request.
 */
import { Array } from "effect"
import type { PublicClient } from "viem"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import * as Getters from "../../chains/l1/contracts/Getters.ts"
import { readResumeBlock } from "../../chains/l1/contracts/Successors.ts"
import { sumOf } from "../../domain/Amount.ts"
import type { Address } from "../../domain/Hash.ts"

/** The contracts as of one L1 block. Amounts are in wei. */
export interface DebtFacts {
  readonly block: number
  /** The active `StateUpdate` contract. */
  readonly active: Address
  readonly owed: bigint
  /** The part of `owed` for which the vault has the money. */
  readonly backed: bigint
  /** The prover fees that any account has ever paid. */
  readonly paid: bigint
}

const blocksAtOnce = 80

export class DisownedDebts {
  readonly #client: PublicClient
  readonly #deployment: Deployment
  /** Only a payment, its crediting or another recovery changes the amount. */
  #known: { readonly key: string; readonly amount: bigint } | undefined

  constructor(client: PublicClient, deployment: Deployment) {
    this.#client = client
    this.#deployment = deployment
  }

  /** Returns what the vault owes for the blocks up to the newest recovery, in wei. */
  async at(facts: DebtFacts): Promise<bigint> {
    if (facts.owed === 0n || facts.active === this.#deployment.stateUpdate) return 0n
    const key = `${facts.active} ${facts.paid} ${facts.backed}`
    if (this.#known?.key !== key) this.#known = { key, amount: await this.#read(facts) }
    return this.#known.amount
  }

  /**
   * Returns the vault's debt in wei, minus the debts of the blocks after the newest recovery. Returns 0 without a
   * recovery.
   */
  async #read({ active, block, owed }: DebtFacts): Promise<bigint> {
    const resumedAt = await this.#newestRecovery(active, block)
    if (resumedAt === undefined) return 0n
    const { debtOf } = Getters.vaultGetters(this.#deployment)
    const tip = await Getters.readOne(this.#client, block, Getters.stateUpdateGetters(active).tip)
    let older = owed
    for (let last: number = tip.number; last > resumedAt && older > 0n; last -= blocksAtOnce) {
      const numbers = Array.range(Math.max(last - blocksAtOnce, resumedAt) + 1, last)
      older -= sumOf(await Getters.readEach(this.#client, block, numbers.map(debtOf)))
    }
    return older
  }

  /** Returns the block number at which the newest recovery resumed, or undefined if the rollup has had none. */
  async #newestRecovery(active: Address, block: number): Promise<number | undefined> {
    const earlier = await Getters.predecessorsOf(this.#client, this.#deployment, active, block)
    for (const address of [active, ...earlier]) {
      const number = await readResumeBlock(this.#client, address)
      if (number !== undefined) return number
    }
    return undefined
  }
}
