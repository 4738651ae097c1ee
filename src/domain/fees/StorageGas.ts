/**
 * The gas of the storage that a call creates in the vault. The settlement fund does not refund it (RW-11).
 *
 * Example: under Amsterdam, an update that pays two new provers and records one debt costs about 300,000 gas more.
 */
import type { Emission } from "../contracts/Emission.ts"
import type { CreditLine } from "../contracts/UpdateRewards.ts"
import { accountOf, type Vault } from "../contracts/Vault.ts"
import type { Address } from "../Hash.ts"
import { forkGas, type L1Fork, newestFork } from "./ForkGas.ts"

/**
 * Whether crediting an account creates storage in the vault. A claim empties the slot of an account that has never
 * proven any prover gas.
 */
export const isNewPayee = (vault: Vault, payee: Address): boolean => {
  const { credit, reputation } = accountOf(vault, payee)
  return credit === 0n && reputation.updates === 0
}

/**
 * Returns the gas of the storage that crediting these accounts creates in the vault, counted once for each new payee.
 */
export const payeeGas = (fork: L1Fork, vault: Vault, payees: ReadonlyArray<Address>): bigint =>
  forkGas[fork].newPayee * BigInt([...new Set(payees)].filter((payee) => isNewPayee(vault, payee)).length)

/** Returns the wei that a new payee's storage costs. Nodes do not know L1's fork, so this assumes the newest. */
export const newPayeeCost = (baseFee: bigint): bigint => forkGas[newestFork].newPayee * baseFee

/** The maximum number of new payees whose storage a node pays for beyond its default limit of loss. */
const maxNewPayees = 16

/**
 * The wei that the storage of an update's new payees costs, for at most `maxNewPayees`. Only an update makes them
 * known, so a node that refused this loss would refuse it again and again. It is 0 without a refund, because all gas is
 * then the submitter's risk.
 */
export const firstPayOf = (
  credits: ReadonlyArray<Pick<CreditLine, "account" | "kind">>,
  isNew: (payee: Address) => boolean,
  baseFee: bigint
): bigint => {
  if (!credits.some(({ kind }) => kind === "refund")) return 0n
  const payees = new Set(credits.map(({ account }) => account).filter(isNew))
  return BigInt(Math.min(payees.size, maxNewPayees)) * newPayeeCost(baseFee)
}

/**
 * Returns the gas of the new payees and debts that a call created.
 *
 * @param before the vault before the call that had these effects
 */
export const storageGas = (fork: L1Fork, before: Vault, effects: ReadonlyArray<Emission>): bigint => {
  const payees = effects.flatMap((effect) => effect._tag === "Credited" ? [effect.account] : [])
  const debts = effects.filter(({ _tag }) => _tag === "PotShort").length
  return payeeGas(fork, before, payees) + forkGas[fork].debt * BigInt(debts)
}
