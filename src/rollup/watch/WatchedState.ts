/**
 * Reads where a rollup stands from the contracts' getters, in two requests, and a third for booked runs.
 *
 * `RollupView` needs either the ledger or all events since the deployment. A watcher matters most when the ledger is
 * down, and ordinary providers delete old events. The getters also know the deadlines of a successor.
 */
import { Record, Struct } from "effect"
import type { PublicClient } from "viem"
import { feeSignalAbi } from "../../chains/l1/contracts/abi.ts"
import { lineGetter, type LinePage, readAt, readOne } from "../../chains/l1/contracts/Getters.ts"
import {
  gettersOf,
  proverGetters,
  registryGetters,
  stateUpdateGetters,
  vaultGetters
} from "../../chains/l1/contracts/Getters.ts"
import type { Governance } from "../../chains/l1/contracts/Governance.ts"
import { isWindDown, readResumeBlock } from "../../chains/l1/contracts/Successors.ts"
import type { Contracts } from "../../chains/l1/viem/Clients.ts"
import { type Address, type BlockHash, type CheckpointId, zeroAddress } from "../../domain/Hash.ts"

/** Times are in milliseconds, and amounts in wei. */
export interface WatchedState extends Governance {
  readonly stateUpdate: Address
  readonly headId: CheckpointId
  /** The number of hand-overs. */
  readonly epoch: bigint
  /** The validators' signature scheme, if this version cannot verify it (CP-8). */
  readonly unknownScheme: Address | null
  readonly reverts: number
  /** The tip at the last revert. */
  readonly floor: number
  readonly deployedAt: number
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
  readonly head: { readonly number: number; readonly registeredAt: number }
  readonly tip: number
  readonly tipHash: BlockHash
  /** Both are 0 if there is none. */
  readonly idleSince: number
  readonly revertDueAt: number
  readonly turn: { readonly isOn: boolean; readonly holder: Address | null; readonly endsAt: number }
  readonly idleFallback: number
  readonly turnLength: number
  readonly proofDeadline: number
  readonly hasVerifier: boolean
  readonly isWoundDown?: boolean
  /** The first registered provers. */
  readonly provers: ReadonlyArray<Address>
  /** The first booked runs. Undefined if the `StateUpdate` contract takes no bookings (ST-12), or has no verifier. */
  readonly line: LinePage | undefined
}

/** The maximum number of provers to read. L1 limits the answer to one request to 24 kB. */
export const mostProvers = 64

/** The verifier ids to probe. A successor numbers its verifiers anew, so the ids in `join.json` may be outdated. */
const verifierIds = [1, 2, 3, 4]

/** Converts seconds to milliseconds. */
export const millis = (seconds: bigint | number): number => 1_000 * Number(seconds)

/** Reads the rollup's head, last settled block, deadlines, balances, provers and governance at one L1 block. */
export const readWatchedState = async (
  client: PublicClient,
  contracts: Contracts & { readonly genesis: CheckpointId },
  block: bigint
): Promise<WatchedState> => {
  const registry = registryGetters(contracts)
  const vault = vaultGetters(contracts)
  const { count, proverAt } = proverGetters(contracts)
  const { genesis, successionDelay, successor, ...lasting } = await readAt(client, block, {
    ...Struct.pick(registry, ["stateUpdate", "headId", "successor", "successionDelay"]),
    ...Struct.pick(registry, ["governor", "pendingGovernor", "validatorCount", "floor", "epoch", "unknownScheme"]),
    genesis: registry.record(contracts.genesis),
    ...Struct.pick(vault, ["owed", "fund"]),
    reverts: registry.generation,
    proverCount: count,
    multiplier: gettersOf(feeSignalAbi, contracts.feeSignal)("multiplier"),
    reserve: vault.protocolReserve
  })
  const update = stateUpdateGetters(lasting.stateUpdate)
  const length = Math.min(lasting.proverCount, mostProvers)
  const { bookings, head, provers, tip, turn, verifiers, ...times } = await readAt(client, block, {
    ...Struct.pick(update, ["tip", "turn", "idleSince", "revertDueAt", "idleFallback", "turnLength", "proofDeadline"]),
    bookings: update.bookings,
    head: registry.record(lasting.headId),
    verifiers: verifierIds.map(update.verifierOf),
    provers: Array.from({ length }, (_, place) => proverAt(place, lasting.proverCount))
  })
  const skipsProofsTo = successor === null ? undefined : await readResumeBlock(client, successor.contract)
  const hasVerifier = times.idleSince !== 0n || verifiers.some((verifier) => verifier !== zeroAddress)
  // A wind-down points to the bookings of its predecessor.
  const isBooked = hasVerifier && bookings !== zeroAddress
  return {
    ...lasting,
    ...Record.map(times, millis),
    successor: successor && {
      contract: successor.contract,
      dueAt: millis(successor.dueAt),
      expiresAt: millis(successor.dueAt) + millis(successionDelay),
      ...skipsProofsTo === undefined ? {} : { skipsProofsTo }
    },
    deployedAt: millis(genesis.registeredAt),
    head: { number: head.number, registeredAt: millis(head.registeredAt) },
    tip: tip.number,
    tipHash: tip.hash,
    turn: { ...turn, endsAt: millis(turn.endsAt) },
    hasVerifier,
    isWoundDown: !hasVerifier && await isWindDown(client, lasting.stateUpdate),
    provers,
    line: isBooked ? await readOne(client, block, lineGetter(bookings, 0, mostProvers)) : undefined
  }
}
