/**
 * Reads whether a prover is registered, has left, or is new, for commands that a service manager starts again and
 * again.
 */
import { Effect } from "effect"
import type { PublicClient } from "viem"
import type { JoinFile } from "../../chains/JoinFile.ts"
import type { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import { fetchGasMarket } from "../../chains/l1/account/L1Account.ts"
import type { RollupContracts } from "../../chains/l1/account/Registration.ts"
import { proverRegistryAbi } from "../../chains/l1/contracts/abi.ts"
import { proverGetters, readAt } from "../../chains/l1/contracts/Getters.ts"
import { readL1, withL1Client } from "../../chains/l1/L1Client.ts"
import { hasAny, readNewest } from "../../chains/l1/logs/Pages.ts"
import { newestFork } from "../../domain/fees/ForkGas.ts"
import { updateGasOf } from "../../domain/fees/MeasuredGas.ts"
import { repricedGas } from "../../domain/fees/Repricing.ts"
import { type Address, toAddress } from "../../domain/Hash.ts"
import { type AccountPast, judgePast, type Newcomer } from "../../domain/launch/Bonding.ts"
import { lowBalanceUpdateCount } from "../../domain/outbox/Budget.ts"
import { type Anchor, isCanonical, newestAnchor } from "../launch/reorgs.ts"

export type RegistrationStatus =
  | { readonly _tag: "New" } & Newcomer
  /** `anchor` is an L1 block at which the prover is registered. */
  | { readonly _tag: "Registered"; readonly anchor: Anchor }
  | { readonly _tag: "Left" }

/** What a prover's folder has recorded about its bond. */
export interface BondMemory {
  /** The account's nonce at a time when it had never had a bond. */
  readonly nonce?: number
  /** An L1 block at which the prover was registered. */
  readonly anchor?: Anchor
  readonly hasLeft?: boolean
  readonly hasRunUnrecorded?: boolean
}

type Prover = RollupContracts & { readonly account: { readonly address: string } }

/** Returns the gas that a new node needs before it can claim its refunds. */
export const startingGas = (join: JoinFile): bigint => {
  return BigInt(2 * lowBalanceUpdateCount) * updateGasOf(repricedGas(join, newestFork), join.settling.blocksPerUpdate)
}

const maxLogRequests = 20

/** The fewest transactions of an account that has registered and left. */
const transactionsToLeave = 2

/**
 * Searches L1's logs for the prover's `ProverLeft` event, newest first. Returns "unknown" if the search ends before it
 * reaches the deployment's block.
 */
const searchDeparture = async (
  client: PublicClient,
  { block, provers }: JoinFile,
  prover: Address,
  head: number
): Promise<AccountPast["departure"]> => {
  const filter = { address: provers, abi: proverRegistryAbi, eventName: "ProverLeft", args: { prover } } as const
  const ask = (from: number, to: number) =>
    Effect.tryPromise({
      try: () => client.getContractEvents({ ...filter, fromBlock: BigInt(from), toBlock: BigInt(to) }),
      catch: (error) => error
    })
  const search = { from: block, to: head, widest: Infinity, mostRequests: maxLogRequests, isEnough: hasAny }
  const { events, from } = await Effect.runPromise(readNewest(ask, search))
  if (hasAny(events)) return "found"
  return from <= block ? "none" : "unknown"
}

/**
 * Reads from L1 whether the prover is registered, has left, or is new. For a new prover, adds its balance and nonce,
 * the bond and the gas price.
 */
export const readRegistrationStatus = (
  prover: Prover,
  join: JoinFile,
  { anchor, hasLeft = false, hasRunUnrecorded = false, nonce: firstNonce = 0 }: BondMemory = {}
): Effect.Effect<RegistrationStatus, L1StepFailed> => {
  const address = toAddress(prover.account.address)
  const getters = proverGetters(join)
  const own = { bond: getters.bond, isRegistered: getters.isRegistered(address), unlocks: getters.unlocksAt(address) }
  const read = async (client: PublicClient): Promise<RegistrationStatus> => {
    const head = await newestAnchor(client)
    const blockNumber = BigInt(head.number)
    const { bond, isRegistered, unlocks } = await readAt(client, blockNumber, own)
    if (unlocks > 0n || (hasLeft && !isRegistered)) return { _tag: "Left" }
    const wasBonded = anchor !== undefined && await isCanonical(client, anchor)
    if (isRegistered) return { _tag: "Registered", anchor: wasBonded ? anchor : head }
    const nonce = await client.getTransactionCount({ address, blockNumber })
    const mayHaveLeft = !wasBonded && nonce >= firstNonce + transactionsToLeave
    const departure = mayHaveLeft ? await searchDeparture(client, join, address, head.number) : "none"
    if (judgePast({ departure, hasRunUnrecorded, wasBonded }) === "Left") return { _tag: "Left" }
    const [market, balance] = await Promise.all([fetchGasMarket(client), client.getBalance({ address, blockNumber })])
    return { _tag: "New", balance, bond, market, nonce, startingGas: startingGas(join) }
  }
  return withL1Client(readL1("reading the prover's registration", read), prover)
}
