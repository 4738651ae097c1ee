/**
 * The gas of the storage that a call creates in the vault. The settlement fund does not refund it (RW-11).
 *
 * Example: under Amsterdam, an update that pays two new provers and records one debt costs about 300,000 gas more.
 */
import type { Emission } from "../contracts/Emission.ts"
import { accountOf, type Vault } from "../contracts/Vault.ts"
import type { Address } from "../Hash.ts"
import { forkGas, type L1Fork } from "./ForkGas.ts"

/** A claim empties the slot of an account that has never proven any prover gas. */
const isNewPayee = (vault: Vault, payee: Address): boolean => {
  const { credit, reputation } = accountOf(vault, payee)
  return credit === 0n && reputation.updates === 0
}

export const payeeGas = (fork: L1Fork, vault: Vault, payees: ReadonlyArray<Address>): bigint =>
  forkGas[fork].newPayee * BigInt([...new Set(payees)].filter((payee) => isNewPayee(vault, payee)).length)

/** @param before the vault before the call that had these effects */
export const storageGas = (fork: L1Fork, before: Vault, effects: ReadonlyArray<Emission>): bigint => {
  const payees = effects.flatMap((effect) => effect._tag === "Credited" ? [effect.account] : [])
  const debts = effects.filter(({ _tag }) => _tag === "PotShort").length
  return payeeGas(fork, before, payees) + forkGas[fork].debt * BigInt(debts)
}
