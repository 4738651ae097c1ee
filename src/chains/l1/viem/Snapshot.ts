/**
 * The part of the L1 port that reads all that the contracts store as of one block.
 */
import { Array, Effect } from "effect"
import type { ContractFunctionReturnType, Hex, PublicClient } from "viem"
import { BlockNumber } from "../../../domain/Amount.ts"
import { BlockRef } from "../../../domain/Block.ts"
import { type Address, BlockHash, CheckpointId, toAddress, zeroAddress } from "../../../domain/Hash.ts"
import { checkpointRegistryAbi, proverRegistryAbi, rewardVaultAbi, stateUpdateAbi } from "../contracts/abi.ts"
import type { ContractState, StoredCheckpoint } from "../view/ContractState.ts"
import { decodeValidators } from "../EventDecoder.ts"
import type { L1, L1Block } from "../L1.ts"
import { ask, type Contracts, resultOf } from "./Clients.ts"

export interface SnapshotOptions extends Contracts {
  /** Compares the answers of all providers: every later audit builds on them. */
  readonly crossChecked: PublicClient
  readonly balances: L1["Service"]["balances"]
}

/** The options, and the block as of which to read. */
interface Reader extends SnapshotOptions {
  readonly blockNumber: bigint
}

type RegistryRecord = ContractFunctionReturnType<typeof checkpointRegistryAbi, "view", "record">
type Place = ContractFunctionReturnType<typeof proverRegistryAbi, "view", "proverAt">

/** Calls in one request. L1 limits its answer like a contract's code, to 24 kB. */
const callsAtOnce = 64

/** Limits for what a faulty provider could name without end. */
const most = { predecessors: 1_000, provers: 100_000 }

/** The request includes the code that makes its calls, so the chain needs no multicall contract. */
const oneRequest = { deployless: true, allowFailure: false, batchSize: 0 } as const
const together = ({ blockNumber }: Reader) => ({ ...oneRequest, blockNumber })

const registryOf = ({ registry }: Reader) => ({ address: registry, abi: checkpointRegistryAbi }) as const

/** Reads a storage slot. Returns a function that takes a field from it, by its first bit and its width. */
const readSlot = async ({ blockNumber, crossChecked }: Reader, address: Address, slot: Hex) => {
  const word = BigInt(await crossChecked.getStorageAt({ address, slot, blockNumber }) ?? "no answer")
  return (offset: bigint, bits: number): bigint => BigInt.asUintN(bits, word >> offset)
}

const readRecords = async (reader: Reader, ids: ReadonlyArray<CheckpointId>): Promise<Array<StoredCheckpoint>> => {
  const records: Array<StoredCheckpoint> = []
  for (const some of Array.chunksOf(ids, callsAtOnce)) {
    const contracts = some.map((id) => ({ ...registryOf(reader), functionName: "record", args: [id] } as const))
    const found = await reader.crossChecked.multicall({ ...together(reader), contracts }) as Array<RegistryRecord>
    for (const { depth, generation, number, registeredAt } of found) {
      records.push({ number: BlockNumber.make(Number(number)), registeredAt: BigInt(registeredAt), depth, generation })
    }
  }
  return records
}

const readProvers = async (reader: Reader, count: bigint): Promise<Array<Address>> => {
  if (count > most.provers) throw new Error(`it names more than ${most.provers} provers`)
  const registry = { address: reader.provers, abi: proverRegistryAbi, functionName: "proverAt" } as const
  const positions = count === 0n ? [] : Array.makeBy(Number(count), BigInt)
  const provers: Array<Address> = []
  for (const some of Array.chunksOf(positions, callsAtOnce)) {
    const contracts = some.map((position) => ({ ...registry, args: [position, count] } as const))
    const places = await reader.crossChecked.multicall({ ...together(reader), contracts }) as Array<Place>
    provers.push(...places.map(([prover]) => toAddress(prover)))
  }
  return provers
}

const countPredecessors = async (reader: Reader, inOffice: Address): Promise<number> => {
  const call = { ...registryOf(reader), blockNumber: reader.blockNumber, functionName: "predecessorOf" } as const
  let count = 0
  for (let at = inOffice; at !== reader.stateUpdate && at !== zeroAddress; count++) {
    if (count === most.predecessors) throw new Error(`it names more than ${count} state updates`)
    at = toAddress(await reader.crossChecked.readContract({ ...call, args: [at] }))
  }
  return count
}

const readSwitchedOff = async (reader: Reader, address: Address): Promise<Array<number>> => {
  const ids = Object.values(reader.proofSystems).map(({ id }) => id)
  const contracts = ids.map((id) => ({ address, abi: stateUpdateAbi, functionName: "verifierOf", args: [id] } as const))
  const verifiers = await reader.crossChecked.multicall({ ...together(reader), contracts })
  return ids.filter((_, i) => verifiers[i] === zeroAddress)
}

const readStateUpdate = async (reader: Reader, address: Address) => {
  const contract = { address, abi: stateUpdateAbi } as const
  const [[hash, number], [settledFees], revertDueAt, idleSince, window] = await reader.crossChecked.multicall({
    ...together(reader),
    contracts: [
      { ...contract, functionName: "tip" },
      { ...contract, functionName: "claimed" },
      { ...contract, functionName: "revertDueAt" },
      { ...contract, functionName: "idleSince" },
      { ...contract, functionName: "redundancyWindow" }
    ]
  })
  // Two times and the number of provers have no getter. They share their slot with the tip's number, see `Turns.sol`.
  const field = await readSlot(reader, address, "0x1")
  // A successor of a later revision may have another layout. Its idle clock gives the same deadlines.
  const isKnownLayout = field(0n, 64) === number
  return {
    tip: new BlockRef({ number: BlockNumber.make(Number(number)), hash: BlockHash.make(hash as BlockHash) }),
    settledFees,
    revertDueAt: revertDueAt === 0n ? null : revertDueAt,
    updatedAt: isKnownLayout ? field(64n, 64) : idleSince,
    inOfficeSince: isKnownLayout ? field(160n, 40) : 0n,
    assignees: isKnownLayout ? Number(field(128n, 32)) : 0,
    redundancyWindow: Number(window),
    switchedOff: await readSwitchedOff(reader, address),
    predecessors: await countPredecessors(reader, address)
  }
}

/** No getter says whether the newest epoch with a flag reached the quorum. See `State` in `FeeSignal.sol`. */
const readSignal = async (reader: Reader): Promise<ContractState["signal"]> => {
  const field = await readSlot(reader, reader.feeSignal, "0x0")
  return { epoch: field(0n, 40), raised: field(40n, 8) === 1n, multiplier: field(48n, 64) }
}

const readVault = async (reader: Reader): Promise<{ readonly assignees?: number; readonly debts: bigint }> => {
  const vault = { address: reader.vault, abi: rewardVaultAbi } as const
  const [debts, assignees] = await reader.crossChecked.multicall({
    ...together(reader),
    // A vault of the first revision assigns no blocks, and reverts.
    allowFailure: true,
    contracts: [{ ...vault, functionName: "owed" }, { ...vault, functionName: "assignees" }]
  })
  // Only a vault that assigns blocks counts the provers. Otherwise the state update's count holds.
  return { debts: resultOf(debts), ...assignees.result ? { assignees: assignees.result } : {} }
}

const readContracts = async (reader: Reader): Promise<Omit<ContractState, "vault">> => {
  const { blockNumber, crossChecked } = reader
  const registry = registryOf(reader)
  const [head, generation, floor, [epoch], inOffice, [successor, dueAt], count] = await crossChecked.multicall({
    ...together(reader),
    contracts: [
      { ...registry, functionName: "headId" },
      { ...registry, functionName: "generation" },
      { ...registry, functionName: "floor" },
      { ...registry, functionName: "validatorSet" },
      { ...registry, functionName: "stateUpdate" },
      { ...registry, functionName: "successor" },
      { address: reader.provers, abi: proverRegistryAbi, functionName: "count" }
    ]
  })
  const headId = CheckpointId.make(head)
  const keys = await crossChecked.readContract({ ...registry, blockNumber, functionName: "validatorKeys" })
  return {
    ...await readStateUpdate(reader, toAddress(inOffice)),
    headId,
    head: (await readRecords(reader, [headId]))[0]!,
    generation,
    floor: BlockNumber.make(Number(floor)),
    validators: decodeValidators({ epoch, keys }),
    successor: successor === zeroAddress ? null : { contract: toAddress(successor), dueAt },
    provers: await readProvers(reader, count),
    signal: await readSignal(reader),
    ...await readVault(reader)
  }
}

export const makeSnapshot = (options: SnapshotOptions): Required<Pick<L1["Service"], "stateAt" | "recordsAt">> => {
  const readerAt = ({ number }: L1Block): Reader => ({ ...options, blockNumber: BigInt(number) })
  return {
    stateAt: (block) =>
      Effect.zipWith(
        ask(`the contracts' state at block ${block.number}`, () => readContracts(readerAt(block))),
        options.balances(block),
        (contracts, vault) => ({ ...contracts, vault })
      ),
    recordsAt: (block, ids) => ask("CheckpointRegistry.record", () => readRecords(readerAt(block), ids))
  }
}
