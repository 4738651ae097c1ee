/**
 * What `lignum watch --json` prints, and `/status` answers. Times and durations are in milliseconds, and `null` means
 * unknown or none. The names of all amounts end in `Wei`: JSON has them as decimal strings, and the page finds them so.
 */
import type { Booking } from "../../domain/contracts/Bookings.ts"
import type { Revival } from "../../domain/contracts/Revival.ts"
import type { Address } from "../../domain/Hash.ts"
import type { MissedRun } from "../../domain/settling/Leading.ts"
import type { ShownAlarm, Verdict } from "../../platform/monitor/Health.ts"

export type Program = "watch" | "post" | "validator"

/** The contracts' idle clock (ST-4), which runs while blocks wait, and starts again with each update. */
export interface Deadlines {
  readonly idleSince: number
  readonly turnsAt: number
  /** After this time, anyone can announce a revert (CP-4). */
  readonly deadlineAt: number
  /** The earliest time of a revert. It is at least one turn away until the revert is announced. */
  readonly revertAt: number
  readonly isAnnounced: boolean
}

/** By how many blocks the backlog has grown since it was lowest, and whether it is at its recent peak. */
export interface Growth {
  readonly blocks: number
  readonly since: number
  readonly isAtPeak: boolean
}

export interface Settling {
  /** `idle`: no block waits. `off`: all verifiers are switched off. */
  readonly phase: "idle" | "race" | "turn" | "off"
  /** Set once a decision has ended the rollup. */
  readonly isWoundDown?: true
  /** Set if each run has a leader, who may settle it before others (ST-12). */
  readonly hasLedRuns?: true
  readonly holder: Address | null
  readonly settledBlock: number
  /** Only with a source, whose batches are the blocks here: the L2's last settled block, as a validator reports it. */
  readonly settledHeight?: number | null
  readonly checkpointedBlock: number
  /** Until the first checkpoint, this is the time of the deployment, and `isNew` is set. */
  readonly lastCheckpointAt: number
  readonly isNew?: true
  readonly lastUpdateAt: number | null
  /** The age of the oldest checkpoint that waits. A lower bound if the window does not reach back to it. */
  readonly lag: number
  readonly isLagExact: boolean
  readonly growth: Growth | null
  /** From an update's last checkpoint to the update: the median of the newest five. */
  readonly usualDelay: number | null
  readonly deadlines: Deadlines | null
  readonly reverts: number
}

/** A prover's work in the window. */
export interface ProverRecord {
  readonly address: Address
  readonly isRegistered: boolean | null
  readonly blocks: number
  /** Its part of the blocks for which any prover was paid, from 0 to 1. */
  readonly share: number | null
  readonly updates: number
  readonly lastUpdateAt: number | null
  /** Without refunds of gas. */
  readonly earnedWei: bigint
}

/** A balance, and for how long it lasts at the window's rate without further deposits. */
export interface Runway {
  readonly balanceWei: bigint
  readonly perDayWei: bigint | null
  /** Also `null` if the balance does not shrink. */
  readonly days: number | null
}

/** The last block at each step of the way to L1. With a source, these are the chain's blocks, and not batches. */
export type Heights = Readonly<Record<"head" | "final" | "batched" | "checkpointed" | "settled", number | null>>

/** The progress of users' blocks, as opposed to the contracts' deadlines. */
export interface Progress {
  readonly heights: Heights
  /** The time for which the oldest unsettled block has been final. 0 if nothing waits. */
  readonly wait: number | null
  /** `false` if only L1's checkpoints show that block, which may have waited longer. */
  readonly isWaitExact: boolean
  readonly plannedWait: number
  /** That block, if there is one. With a source, `batch` is its batch, and `block` is its height in the chain. */
  readonly oldest: {
    readonly block: number | null
    readonly batch: number | null
    readonly stage: "unbatched" | "batched" | "checkpointed"
  } | null
  /** The time since the chain's newest final block became final. */
  readonly quietFor: number | null
  /** The age of the chain's newest block, and whether that is far more than usual. Absent if no validator tells it. */
  readonly newestBlock?: { readonly age: number; readonly isLate: boolean }
  /** The time until the oldest block should settle, as `lignum locate` estimates it. Negative if it is overdue. */
  readonly dueIn?: number
  /** The first batch of the next change of terms. */
  readonly termsChangeAt: number | null
}

/** How many of the window's updates a second prover has proven again (RW-4). */
export interface Redundancy {
  readonly updates: number
  readonly proven: number
  /** From 0 to 1. The newest updates count as unproven, although their proofs may still come. */
  readonly share: number | null
  /** The newest redundant proof that this program has seen, also from before the window. */
  readonly lastProofAt: number | null
}

export interface Summary {
  /** All times of the summary are by L1's clock, which shows `time`. */
  readonly l1: { readonly block: number; readonly time: number; readonly baseFeeWei: bigint }
  /** The time whose events all shares and estimates are from. */
  readonly window: {
    readonly from: number
    readonly to: number
    /** The number of L1 blocks that had too many logs to read. The provers' earnings lack their credits. */
    readonly skippedBlocks?: number
  } | null
  readonly settling: Settling
  readonly progress: Progress
  readonly redundancy: Redundancy
  /** The maximum number of waiting blocks, in each of equal parts of the window. */
  readonly backlog: ReadonlyArray<number>
  readonly registeredProvers: number
  /** The first registered provers, in L1's order. */
  readonly proverOrder: ReadonlyArray<Address>
  readonly provers: ReadonlyArray<ProverRecord>
  /** Under led runs: the registered provers that leave their runs to others (ST-12). */
  readonly absentLeaders: ReadonlyArray<Address>
  /** `null` unless provers book their runs (ST-12). */
  readonly bookedRuns: {
    readonly count: number
    /** The first unsettled run that has a leader. Any run before it is an open race. */
    readonly next: Booking | null
    /** The registered provers that have missed their last run in the window. The newest comes last. */
    readonly missed: ReadonlyArray<MissedRun>
  } | null
  /** Without a governor, a quorum of the validators decides (CP-5). */
  readonly governance: {
    readonly governor: Address | null
    readonly pendingGovernor: Address | null
    readonly validators: number
    readonly quorum: number
    /** The validators' signature scheme, if this version cannot verify it (CP-8). */
    readonly unknownScheme?: Address
  }
  /** For one unit of prover gas. `paidWei` is the mean of the newest checkpoint that added prover gas. */
  readonly price: {
    readonly paidWei: bigint | null
    readonly floorWei: bigint
    readonly multiplier: number
    /** The prover gas of a day, at the pace of the window's checkpoints. */
    readonly gasPerDay: number | null
  }
  /** `null` if the rollup has none. */
  readonly fund: Runway | null
  readonly reserve: Runway
  /** `isGuess`: no configuration states the account, or L1 shows another one to pay. Send no ether to it then. */
  readonly account: Runway & { readonly address: Address; readonly isGuess?: boolean } | null
  readonly owedWei: bigint
  readonly successor: {
    readonly contract: Address
    readonly dueAt: number
    /** The last time at which it can be installed. */
    readonly expiresAt?: number
    /** The block at which it resumes without proofs (ST-11). */
    readonly skipsProofsTo?: number
    /** Its verifiers that have the keys of one that is switched off. */
    readonly revivals?: readonly [Revival, ...Array<Revival>]
    /** Whether it has no verifier that is on, although it is no wind-down. */
    readonly isDisabled?: boolean
  } | null
}

export interface ValidatorState {
  /** `null` for a mirror. */
  readonly publicKey: string | null
  /** Whether L1's validator set has the key. */
  readonly isSeated: boolean
  readonly newestBatch: number
  readonly lastSigned: number | null
}

/** The longest wait in each of equal parts of a time, by this machine's clock. */
export interface WaitHistory {
  readonly from: number
  readonly step: number
  readonly waits: ReadonlyArray<number | null>
}

export interface Status {
  readonly program: Program
  readonly chainId: number
  readonly registry: Address
  /** Set if anyone can forge the rollup's proofs, as `join.json` says. */
  readonly mockProofs?: true
  readonly verdict: Verdict
  readonly alarms: ReadonlyArray<ShownAlarm>
  /** When `rollup` was read, by this machine's clock. */
  readonly readAt: number | null
  /** When L1 made the block that `rollup` is from, by this machine's clock. On an L1 without a block time, `readAt`. */
  readonly asOf?: number
  /** Whether the newest attempt to read L1 has failed, or has taken over 12 seconds, or whether L1 is frozen. */
  readonly isStale: boolean
  /** Set if L1 answers, but has shown no new block for five of its block times. */
  readonly isFrozen?: true
  readonly rollup: Summary | null
  /** Since the program's start, and for at most a day. */
  readonly history?: WaitHistory | undefined
  readonly validator?: ValidatorState | undefined
  /** Only of a validator: how far its batches and witnesses are behind the chain. */
  readonly sourceLag?: number | null
}

/** Serializes a status as JSON, with bigints as decimal strings. */
export const statusJson = (status: Status): string => {
  return JSON.stringify(status, (_, value: unknown) => typeof value === "bigint" ? `${value}` : value)
}

/** Parses a status for the page, which gets the text from the program that served it. */
export const parseStatus = (json: string): Status => {
  return JSON.parse(json, (name, value) => name.endsWith("Wei") && value !== null ? BigInt(value) : value)
}
