/**
 * Reads where a rollup stands from the contracts' getters, in two requests.
 *
 * `RollupView` needs either the ledger or all events since the deployment. A watcher matters most when the ledger is
 * down, and ordinary providers delete old events. The getters also know the deadlines of a successor.
 */
import type { ContractFunctionReturnType, PublicClient } from "viem"
import { checkpointRegistryAbi, feeSignalAbi, proverRegistryAbi, rewardVaultAbi, stateUpdateAbi } from "../../chains/l1/contracts/abi.ts"
import { resumeOf } from "../../chains/l1/contracts/Successors.ts"
import { type Contracts, resultOf } from "../../chains/l1/viem/Clients.ts"
import { type Address, CheckpointId, toAddress, zeroAddress } from "../../domain/Hash.ts"

/** What the contracts that are never replaced store. Times are in milliseconds, and amounts in wei. */
interface Lasting {
  readonly stateUpdate: Address
  readonly headId: CheckpointId
  readonly reverts: number
  readonly successor: {
    readonly contract: Address
    readonly dueAt: number
    readonly expiresAt: number
    readonly skipsProofsTo?: number
  } | null
  readonly proverCount: number
  readonly multiplier: bigint
  readonly reserve: bigint
  readonly owed: bigint
  readonly fund: bigint
}

export interface Standing extends Lasting {
  readonly head: { readonly number: number; readonly registeredAt: number }
  readonly tip: number
  /** Both are 0 if there is none. */
  readonly idleSince: number
  readonly revertDueAt: number
  readonly turn: { readonly isOn: boolean; readonly holder: Address | null; readonly endsAt: number }
  readonly idleFallback: number
  readonly turnLength: number
  readonly proofDeadline: number
  readonly hasVerifier: boolean
  /** The first registered provers. */
  readonly provers: ReadonlyArray<Address>
}

type Place = ContractFunctionReturnType<typeof proverRegistryAbi, "view", "proverAt">

/** L1 limits the answer to one request to 24 kB. */
export const mostProvers = 64

/** A successor numbers its verifiers anew, so the ids in `join.json` may be outdated. */
const verifierIds = [1, 2, 3, 4]

/** The request includes the code that makes its calls, so the chain needs no multicall contract. */
const oneRequest = { deployless: true, batchSize: 0 } as const

export const millis = (seconds: bigint | number): number => 1_000 * Number(seconds)

const readLasting = async (client: PublicClient, contracts: Contracts, blockNumber: bigint): Promise<Lasting> => {
  const registry = { address: contracts.registry, abi: checkpointRegistryAbi } as const
  const vault = { address: contracts.vault, abi: rewardVaultAbi } as const
  const [stateUpdate, head, reverts, successor, delay, count, multiplier, reserve, owed, fund] = await client.multicall({
    ...oneRequest,
    blockNumber,
    contracts: [
      { ...registry, functionName: "stateUpdate" },
      { ...registry, functionName: "headId" },
      { ...registry, functionName: "generation" },
      { ...registry, functionName: "successor" },
      { ...registry, functionName: "successionDelay" },
      { address: contracts.provers, abi: proverRegistryAbi, functionName: "count" },
      { address: contracts.feeSignal, abi: feeSignalAbi, functionName: "multiplier" },
      { ...vault, functionName: "protocolReserve" },
      { ...vault, functionName: "owed" },
      { ...vault, functionName: "settlementFund" }
    ]
  })
  const [named, dueAt] = resultOf(successor)
  const expiresAt = millis(dueAt) + millis(resultOf(delay))
  const skipsProofsTo = named === zeroAddress ? undefined : await resumeOf(client, toAddress(named))
  const skips = skipsProofsTo === undefined ? {} : { skipsProofsTo }
  return {
    stateUpdate: toAddress(resultOf(stateUpdate)),
    headId: CheckpointId.make(resultOf(head)),
    reverts: resultOf(reverts),
    successor: named === zeroAddress ? null : { contract: toAddress(named), dueAt: millis(dueAt), expiresAt, ...skips },
    proverCount: Number(resultOf(count)),
    multiplier: resultOf(multiplier),
    reserve: resultOf(reserve),
    owed: resultOf(owed),
    // A vault of the first revision has no fund, and reverts.
    fund: fund.result ?? 0n
  }
}

export const readStanding = async (client: PublicClient, contracts: Contracts, blockNumber: bigint): Promise<Standing> => {
  const lasting = await readLasting(client, contracts, blockNumber)
  const update = { address: lasting.stateUpdate, abi: stateUpdateAbi } as const
  const proverAt = { address: contracts.provers, abi: proverRegistryAbi, functionName: "proverAt" } as const
  const getters = [
    { address: contracts.registry, abi: checkpointRegistryAbi, functionName: "record", args: [lasting.headId] },
    { ...update, functionName: "tip" },
    { ...update, functionName: "turn" },
    { ...update, functionName: "idleSince" },
    { ...update, functionName: "revertDueAt" },
    { ...update, functionName: "idleFallback" },
    { ...update, functionName: "turnLength" },
    { ...update, functionName: "proofDeadline" }
  ] as const
  const length = Math.min(lasting.proverCount, mostProvers)
  const lists = [
    ...verifierIds.map((id) => ({ ...update, functionName: "verifierOf", args: [id] })),
    ...Array.from({ length }, (_, i) => ({ ...proverAt, args: [BigInt(i), BigInt(lasting.proverCount)] }))
  ]
  // viem infers the results' types only for a fixed number of calls.
  const calls = [...getters, ...lists] as unknown as typeof getters
  const answers = await client.multicall({ ...oneRequest, allowFailure: false, blockNumber, contracts: calls })
  const [head, [, tip], [isOn, , holder, endsAt], idleSince, revertDueAt, idleFallback, turnLength, deadline] = answers
  const listed: ReadonlyArray<unknown> = answers.slice(getters.length)
  return {
    ...lasting,
    head: { number: Number(head.number), registeredAt: millis(head.registeredAt) },
    tip: Number(tip),
    idleSince: millis(idleSince),
    revertDueAt: millis(revertDueAt),
    turn: { isOn, holder: holder === zeroAddress ? null : toAddress(holder), endsAt: millis(endsAt) },
    idleFallback: millis(idleFallback),
    turnLength: millis(turnLength),
    proofDeadline: millis(deadline),
    hasVerifier: idleSince !== 0n || listed.slice(0, verifierIds.length).some((verifier) => verifier !== zeroAddress),
    provers: listed.slice(verifierIds.length).map((place) => toAddress((place as Place)[0]))
  }
}
