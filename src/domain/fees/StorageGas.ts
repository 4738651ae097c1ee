/**
 * The gas of the storage that a call creates in the vault. The settlement fund does not refund it (RW-11).
 *
 * Example: under Amsterdam, an update that pays two new provers and records one debt costs about 330,000 gas more.
 */
import type { Emission } from "../contracts/Emission.ts"
import { accountOf, type Vault } from "../contracts/Vault.ts"
import type { Address } from "../Hash.ts"
import { forkGas, type L1Fork } from "./ForkGas.ts"

/** A claim empties the slot of an account that has never proven any prover gas. */
export const isNewPayee = (vault: Vault, payee: Address): boolean => {
  const { credit, reputation } = accountOf(vault, payee)
  return credit === 0n && reputation.updates === 0
}

/** @param before the vault before the call that had these effects */
export const storageGas = (fork: L1Fork, before: Vault, effects: ReadonlyArray<Emission>): bigint => {
  const payees = new Set<Address>()
  let debts = 0n
  for (const effect of effects) {
    if (effect._tag === "PotShort") debts++
    if (effect._tag === "Credited" && isNewPayee(before, effect.account)) payees.add(effect.account)
  }
  return forkGas[fork].newPayee * BigInt(payees.size) + forkGas[fork].debt * debts
}
