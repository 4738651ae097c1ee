/**
 * Creates contracts on L1, each one exactly once, even if the process is killed at any moment and starts again.
 *
 * A contract's address follows from its account and the transaction's nonce, and L1 includes only one transaction with each nonce. So a creation
 * needs no record of its transaction: L1 shows whether the contract exists.
 */
import { Effect } from "effect"
import { getContractAddress, type Hex } from "viem"
import { type Address, toAddress } from "../../domain/Hash.ts"
import { attempt, DeploymentFailed } from "../../chains/l1/contracts/DeploymentFailed.ts"
import { offerUntil, type Payer, readerOf } from "../../chains/l1/account/Inclusion.ts"

/** The account that creates contracts. */
export interface Creator extends Payer {
  /** Confirmations that the contracts need. Default: 1, which means that they are in the newest block. */
  readonly confirmations?: number
}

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
  const addressAt = (index: number) => toAddress(getContractAddress({ from: account, nonce: BigInt(firstNonce + index) }))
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
  const { account, confirmations = 1 } = by
  const client = readerOf(by)

  /** Whether the contract exists. All facts are of one block, so that a provider that lags behind cannot hide a contract. */
  const exists = Effect.fnUntraced(function*({ address, name, nonce }: Creation, confirmations: number) {
    const [code, used] = yield* attempt(`looking for ${name}`, async () => {
      const newest = await client.getBlockNumber()
      const blockNumber = newest < BigInt(confirmations) ? 0n : newest + 1n - BigInt(confirmations)
      return await Promise.all([client.getCode({ address, blockNumber }), client.getTransactionCount({ address: account.address, blockNumber })])
    })
    if (code !== undefined) return true
    if (used <= nonce) return false
    return yield* new DeploymentFailed({
      step: `deploying ${name}`,
      reason:
        `transaction ${nonce} of ${account.address} should have created it, but the account used this nonce for something else, or the transaction was reverted`,
      isFinal: true
    })
  })

  const create = (creation: Creation, confirmations: number) =>
    offerUntil(by, `deploying ${creation.name}`, { nonce: creation.nonce, data: creation.data }, exists(creation, confirmations)).pipe(
      Effect.catchTag("L1StepFailed", ({ reason, step }) => Effect.fail(new DeploymentFailed({ step, reason })))
    )

  for (const creation of creations) {
    yield* create(creation, 1)
    yield* onCreated(creation)
  }
  // This also creates again what a reorganisation of L1 has removed.
  if (confirmations > 1) { for (const creation of creations) yield* create(creation, confirmations) }
})
