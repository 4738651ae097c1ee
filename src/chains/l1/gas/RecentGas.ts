/**
 * Reads how much gas the rollup's newest updates and checkpoints have used, for quotes and budgets.
 */
import { getAbiItem, type Hash, isAddressEqual, parseEventLogs, type PublicClient } from "viem"
import { creditKinds } from "../../../domain/contracts/Rewards.ts"
import { type GasSamples, noSamples, samplesWanted } from "../../../domain/fees/MeasuredGas.ts"
import type { Address } from "../../../domain/Hash.ts"
import { checkpointRegistryAbi, rewardVaultAbi, stateUpdateAbi } from "../contracts/abi.ts"
import { hasAny, type LogRange, newestLogs } from "../logs/Pages.ts"
import { activeStateUpdate } from "../contracts/Getters.ts"

/** The L1 blocks to search: an hour of Ethereum, and ten hours if that has nothing. */
const spans = { first: 300, most: 3_000 }

/**
 * The maximum number of log requests per search. If the provider limits ranges, the search covers fewer blocks, so that
 * quotes do not use up a small plan.
 */
const maxLogRequests = 16

const updated = getAbiItem({ abi: stateUpdateAbi, name: "StateUpdated" })
const registered = getAbiItem({ abi: checkpointRegistryAbi, name: "CheckpointRegistered" })

interface Logged {
  readonly address: `0x${string}`
  readonly transactionHash: Hash
}

/**
 * Fetches the newest logs with the gas used by their transactions. Skips transactions that came through another
 * contract, because they may have done other work.
 */
const sampleGasUsed = async <Log extends Logged>(
  client: PublicClient,
  { fromBlock: from, toBlock: to }: LogRange,
  logsIn: (range: LogRange) => Promise<Array<Log>>
) => {
  const search = {
    from: Number(from),
    to: Number(to),
    firstWidth: spans.first,
    mostRequests: maxLogRequests,
    isEnough: hasAny
  }
  const logs = await newestLogs(logsIn, search)
  const samples = await Promise.all(
    logs.slice(-samplesWanted).map(async (log) => {
      const { gasUsed: gas, logs: emitted, to } = await client.getTransactionReceipt({ hash: log.transactionHash })
      return to !== null && isAddressEqual(to, log.address) && gas > 0n ? [{ log, gas, emitted }] : []
    })
  )
  return samples.flat()
}

/** Returns the range of L1 blocks in which recent updates are searched. */
const recentSpan = async (client: PublicClient, deployedAt: number): Promise<LogRange> => {
  const toBlock = await client.getBlockNumber()
  return { fromBlock: BigInt(Math.max(Number(toBlock) - spans.most, deployedAt)), toBlock }
}

export interface RecentUpdate {
  readonly gas: bigint
  readonly blocks: number
  readonly system: number
  /** Its merge credits (RW-3). */
  readonly credits: number
  /** The pots that have paid for its blocks' proofs (RW-14). */
  readonly pots: number
  /** The number of its last block, and the id of the checkpoint that continues that block. */
  readonly end: number
  readonly checkpoint: Hash
}

/**
 * Fetches the active `StateUpdate` contract's newest updates in a range of L1 blocks, each with its gas used and merge
 * credits.
 */
const updatesIn = async (client: PublicClient, registry: Address, span: LogRange): Promise<Array<RecentUpdate>> => {
  const filter = { address: await activeStateUpdate(client, { registry }), event: updated, strict: true } as const
  const samples = await sampleGasUsed(client, span, (range) => client.getLogs({ ...filter, ...range }))
  return samples.map(({ emitted, gas, log: { args: { checkpointId: checkpoint, fromNumber, system, toNumber } } }) => {
    const credited = parseEventLogs({ abi: rewardVaultAbi, eventName: "Credited", logs: emitted })
    const credits = credited.filter(({ args }) => creditKinds[args.kind] === "merge").length
    const pots = credited.filter(({ args }) => creditKinds[args.kind] === "leaf").length
    return { gas, blocks: Number(toNumber - fromNumber), system, credits, pots, end: Number(toNumber), checkpoint }
  })
}

/** Reads the newest updates of the active `StateUpdate` contract. Returns none if the provider fails. */
export const readRecentUpdates = (
  client: PublicClient,
  registry: Address,
  deployedAt: number
): Promise<ReadonlyArray<RecentUpdate>> => {
  return recentSpan(client, deployedAt).then((span) => updatesIn(client, registry, span)).catch(() => [])
}

/**
 * Fetches the gas used by the newest updates and checkpoints within the last 3,000 L1 blocks. Rejects if the provider
 * fails.
 */
const readGasSamples = async (client: PublicClient, registry: Address, deployedAt: number): Promise<GasSamples> => {
  const span = await recentSpan(client, deployedAt)
  const [updates, checkpoints] = await Promise.all([
    updatesIn(client, registry, span),
    sampleGasUsed(
      client,
      span,
      (range) => client.getLogs({ address: registry, event: registered, strict: true, ...range })
    )
  ])
  return {
    updates: updates.map(({ blocks, gas }) => ({ blocks, gas })),
    checkpoints: checkpoints.map(({ gas }) => gas)
  }
}

/**
 * Reads the gas used by recent updates and checkpoints. Returns no samples if the provider fails, and callers then keep
 * the figures that they have.
 */
export const readRecentGas = (client: PublicClient, registry: Address, deployedAt: number): Promise<GasSamples> =>
  readGasSamples(client, registry, deployedAt).catch(() => noSamples)
