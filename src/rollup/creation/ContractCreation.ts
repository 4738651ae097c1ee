/**
 * Creates contracts on L1, each one exactly once, even if the process is killed at any moment and starts again.
 *
 * A contract's address follows from its account and the transaction's nonce, and L1 includes only one transaction with
 * each nonce. So a creation needs no record of its transaction: L1 shows whether the contract exists.
 */
import { Effect } from "effect"
import { getContractAddress, type Hex } from "viem"
import { type Address, toAddress } from "../../domain/Hash.ts"
import type { RequiredTransaction, Outcome } from "../../chains/l1/account/TxManager.ts"
import { DeploymentFailed } from "../../chains/l1/contracts/DeploymentFailed.ts"
import { readL1 } from "../../chains/l1/L1Client.ts"
import { type Payer, sendFrom } from "../../chains/l1/account/Payer.ts"

/** The account that creates contracts. */
export type Creator = Payer

/** The creation of a contract. */
export interface Creation {
  readonly name: string
  readonly nonce: number
  readonly address: Address
  /** Creation code with the constructor's arguments. */
  readonly data: Hex
}

/** Lists creations by one account. The addresses of all of them are known in advance. */
export const listCreations = (account: Address, firstNonce: number) => {
  const creations: Array<Creation> = []
  const addressAt = (index: number) =>
    toAddress(getContractAddress({ from: account, nonce: BigInt(firstNonce + index) }))
  return {
    creations: creations as ReadonlyArray<Creation>,
    addressAt,
    add: (name: string, data: Hex): Address => {
      const index = creations.length
      const address = addressAt(index)
      creations.push({ name, nonce: firstNonce + index, address, data })
      return address
    }
  }
}

/** Creates contracts one after the other, except for those that exist. */
export const createContracts = Effect.fn("createContracts")(function*(
  by: Creator,
  creations: ReadonlyArray<Creation>,
  onCreated: (creation: Creation) => Effect.Effect<void> = () => Effect.void
): Effect.fn.Return<void, DeploymentFailed> {
  const found = new Set<Creation>()
  const announced = new Set<Creation>()

  /**
   * Returns the first creation that L1 lacks, or undefined. A reorg takes a contract back together with its nonce, so
   * the code of each is read only once.
   */
  const missing = Effect.fnUntraced(function*(blockNumber: bigint, next: number) {
    for (const creation of creations) {
      const { address, data, name, nonce } = creation
      if (nonce < next && found.has(creation)) continue
      found.delete(creation)
      const code = readL1(`looking for ${name}`, (client) => client.getCode({ address, blockNumber }))
      if (nonce >= next || (yield* code) === undefined) return { step: `deploying ${name}`, nonce, data }
      found.add(creation)
      if (!announced.has(creation)) yield* onCreated(creation)
      announced.add(creation)
    }
    return undefined
  })

  const onSpent = ({ nonce, step = "" }: RequiredTransaction, outcome: Outcome | undefined): DeploymentFailed => {
    const isFinal = outcome !== "included"
    const reason = `transaction ${nonce} of ${by.account.address} ` + (isFinal
      ? "should have created it, but the account used this nonce for something else, or the transaction was reverted"
      : "has created it, but the L1 provider does not show its code")
    return new DeploymentFailed({ step, reason, isFinal })
  }

  yield* sendFrom(by, { step: "deploying the contracts", missing, onSpent }).pipe(
    Effect.catchTag("L1StepFailed", ({ reason, step }) => Effect.fail(new DeploymentFailed({ step, reason })))
  )
})
