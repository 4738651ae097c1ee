/**
 * Reads what a prover holds after an L1 block. Only an archive has that for old blocks.
 */
import { Effect } from "effect"
import type { Address } from "../../../domain/Hash.ts"
import { retry } from "../../../platform/telemetry/Retry.ts"
import { readOwed } from "../account/ProverFunds.ts"
import { proverGetters, readAt, vaultGetters } from "../contracts/Getters.ts"
import type { History } from "../logs/Commands.ts"
import { ask } from "../viem/Clients.ts"
import { l1Backoff } from "../AwaitL1.ts"

/** The prover whose statement is read, and the account that pays its gas. */
export interface Owner {
  readonly prover: Address
  /** The account that pays for gas. Usually the same. */
  readonly payer: Address
}

/** Returns the prover's address and the gas payer's address, or one address if they are the same. */
export const accountsOf = ({ payer, prover }: Owner): ReadonlyArray<Address> => [...new Set([prover, payer])]

/**
 * Runs a request with retries. Returns undefined if the providers no longer have the answer, or keep failing. The
 * statement then lists what it lacks.
 *
 * Clients have no common error for a pruned state, so almost any error about an old state counts as one. It must
 * therefore come twice.
 */
export const requestOrUndefined = <A>(what: string, request: () => Promise<A>): Effect.Effect<A | undefined> =>
  Effect.catch(ask(what, request), () => ask(what, request)).pipe(
    retry({ what: `read ${what}`, pause: l1Backoff, times: 4, while: ({ historyMissing }) => historyMissing !== true }),
    Effect.orElseSucceed(() => undefined)
  )

/** The maximum number of blocks from a deployment's first contract to its last. */
const deploymentBlocks = 120

/**
 * Checks whether the vault and the prover registry exist at an L1 block. Reads their code only within 120 blocks of the
 * deployment.
 */
const isDeployedAt = async ({ client, deployment, latest }: History, block: number): Promise<boolean> => {
  if (block < deployment.block) return false
  if (block > deployment.block + deploymentBlocks || block === latest.number) return true
  const blockNumber = BigInt(block)
  const codes = [deployment.vault, deployment.provers].map((address) => client.getCode({ address, blockNumber }))
  return (await Promise.all(codes)).every((code) => code !== undefined)
}

/** What the rollup's contracts hold for a prover. */
export interface Deposits {
  readonly vault: bigint
  readonly bond: bigint
}

/**
 * Reads a prover's credit and bond after a block. Returns undefined if the providers lack that state, or keep failing.
 */
export const depositsAt = (history: History, prover: Address, block: number): Effect.Effect<Deposits | undefined> =>
  requestOrUndefined(`the prover's credit at block ${block}`, async () => {
    if (!(await isDeployedAt(history, block))) return { vault: 0n, bond: 0n }
    const provers = proverGetters(history.deployment)
    const { bond, isRegistered, unlocksAt, vault } = await readAt(history.client, block, {
      vault: vaultGetters(history.deployment).creditOf(prover),
      bond: provers.bond,
      isRegistered: provers.isRegistered(prover),
      unlocksAt: provers.unlocksAt(prover)
    })
    return { vault, bond: isRegistered || unlocksAt > 0n ? bond : 0n }
  })

/**
 * Reads what the vault's debts will bring a prover, as of a block. Returns undefined if the providers lack that state,
 * or keep failing.
 */
export const owedAt = (history: History, prover: Address, block: number): Effect.Effect<bigint | undefined> =>
  requestOrUndefined(`the vault's debts at block ${block}`, async () => {
    return await isDeployedAt(history, block) ? readOwed(history.client, history.deployment, prover, BigInt(block)) : 0n
  })

/** The sums over the owner's accounts. */
export interface Holdings extends Deposits {
  readonly account: bigint
  /** How many transactions they have sent. */
  readonly sent: number
}

/**
 * Reads the owner's ether, nonces, credit and bond after a block. Returns undefined if the providers lack that state,
 * or keep failing.
 */
export const holdingsAt = Effect.fnUntraced(function*(
  history: History,
  owner: Owner,
  block: number
): Effect.fn.Return<Holdings | undefined> {
  const own = yield* requestOrUndefined(`the prover's ether at block ${block}`, async () => {
    const { client } = history
    const each = accountsOf(owner).map((address) => ({ address, blockNumber: BigInt(block) }))
    const balances = await Promise.all(each.map((at) => client.getBalance(at)))
    const nonces = await Promise.all(each.map((at) => client.getTransactionCount(at)))
    return { account: balances.reduce((sum, wei) => sum + wei), sent: nonces.reduce((sum, nonce) => sum + nonce) }
  })
  const deposits = own && (yield* depositsAt(history, owner.prover, block))
  return own && deposits && { ...own, ...deposits }
})
