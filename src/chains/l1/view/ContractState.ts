/**
 * What the contracts store as of one L1 block. A view starts from it when the events are not
 * available, or too many.
 */
import type { BlockNumber } from "../../../domain/Amount.ts"
import type { BlockRef } from "../../../domain/Block.ts"
import type { VaultBalances } from "../../../domain/contracts/Audit.ts"
import type { Booking } from "../../../domain/contracts/Bookings.ts"
import type { CheckpointRecord } from "../../../domain/contracts/Registry.ts"
import type { FeeSignal } from "../../../domain/fees/FeeSignal.ts"
import type { Address, CheckpointId } from "../../../domain/Hash.ts"
import type { ValidatorSet } from "../../../domain/QuorumCertificate.ts"

/** What the registry stores of a checkpoint. All fields are zero if it was never registered. */
export type StoredCheckpoint = Pick<CheckpointRecord, "number" | "registeredAt" | "depth" | "generation">

/** Times are L1's, in seconds since 1970. Amounts are in wei. */
export interface ContractState {
  readonly tip: BlockRef
  /** The newest live checkpoint. */
  readonly headId: CheckpointId
  readonly head: StoredCheckpoint
  /** The number of reverts, and the tip's number at the last one (CP-4). */
  readonly generation: number
  readonly floor: BlockNumber
  readonly validators: ValidatorSet
  readonly updatedAt: bigint
  readonly revertDueAt: bigint | null
  /** When the active `StateUpdate` contract was installed (ST-10). Age bonuses count no time before it (RW-6). */
  readonly inOfficeSince: bigint
  readonly predecessors: number
  readonly successor: { readonly contract: Address; readonly dueAt: bigint } | null
  /** Ids of the deployment's proof systems for which the active contract has no verifier (ST-11). */
  readonly switchedOff: ReadonlyArray<number>
  /** In seconds (RW-4). */
  readonly redundancyWindow: number
  /** In the order of turns. */
  readonly provers: ReadonlyArray<Address>
  /** The number of provers at the last update. Assigned blocks and led runs rotate among that many (RW-13, ST-12). */
  readonly assignees: number
  /** The booked runs beyond the tip (ST-12). */
  readonly bookings: ReadonlyArray<Booking>
  readonly signal: Pick<FeeSignal, "epoch" | "raised" | "multiplier">
  readonly vault: VaultBalances
  /** The prover fees of all blocks up to the tip (RW-8). */
  readonly settledFees: bigint
  /** Their prover gas. */
  readonly settledGas: bigint
  /** The part of the fees that the vault could not pay yet (RW-9). */
  readonly debts: bigint
}
