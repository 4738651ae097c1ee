/**
 * The idle clock, the race, and whose turn it is (ST-4 to ST-6): the pure `Turns`.
 *
 * Known limits:
 * - The order of turns can be influenced. It depends on the hash of the newest checkpoint, which the validators can
 *   vary by their choice of blocks. It also depends on whose update came last, and on which provers leave.
 * - A missed turn halves the holder's reputation only at the next update or revert, so a prover that leaves before then
 *   keeps its reputation. The prover that moves into the vacant place also escapes the penalty for its missed turns.
 *
 * Known limit: bounties can be spoiled, or farmed. L1 pays a turn's bounty once, and at most what the reserve holds.
 * Anyone can send an update that names the holder as its submitter. So a rival can send a small update while the
 * reserve is low, and the holder gets only that small bounty. And if blocks have no fees, a sole registered prover can
 * wait for its turn, settle one block, and earn the bounty every 5 hours.
 *
 * Known limit: some pending Groth16 updates can be front-run from the mempool, such as those of a single block (ST-8).
 * Outside of turns, the copier then earns the submitter's share. The pay for the proofs themselves is safe.
 */
import { max } from "effect/BigInt"
import type { BlockNumber } from "../Amount.ts"
import { type Address, type BlockHash, type CheckpointId, zeroAddress } from "../Hash.ts"
import type { ProtocolParameters } from "./ProtocolParameters.ts"
import { noPlace, type Place, proverAt, type Provers } from "./Provers.ts"
import type { Registry } from "./Registry.ts"

/** The last settled block, and what an update leaves behind beside it. */
export interface Tip {
  readonly hash: BlockHash
  readonly number: BlockNumber
  /** L1 time of the last update. */
  readonly updatedAt: bigint
  /** Registered provers at the last update. */
  readonly proversThen: number
  /** The head checkpoint at the last update, or what a later revert fell back to. */
  readonly headThen: CheckpointId
  /** The turn in which the last update came. It goes on until its end (ST-6). */
  readonly running: RunningTurn | undefined
  /** L1 time of the last announcement of a revert; 0 after that revert (CP-4). */
  readonly revertAnnouncedAt: bigint
}

/** The idle clock (ST-4). A running turn cannot be moved, because it follows from the state at the clock's start. */
export interface IdleClock {
  /** Its start as L1 time in seconds; 0 while nothing is provable. */
  readonly since: bigint
  /** Registered provers at its start: who registers later waits for the next one (ST-6). */
  readonly among: number
}

/**
 * Returns the start of the idle clock: the last update, or the first checkpoint after it if none was waiting.
 * Without a verifier, nothing is provable (ST-11).
 */
export const idleClock = ({ registry, systems, tip }: Pick<TurnSources, "registry" | "systems" | "tip">): IdleClock => {
  if (systems.size === 0) return { since: 0n, among: 0 }
  const { continuedAmong, continuedAt, number } = registry.records.get(tip.headThen)!
  return number > tip.number
    ? { since: tip.updatedAt, among: tip.proversThen }
    : { since: continuedAt, among: continuedAmong }
}

/** Race or turn at a time (ST-5, ST-6). */
export interface Turn {
  readonly inFallback: boolean
  /** Index of the turn since the race ended, from zero. */
  readonly index: number
  /** The holder of the turn. The zero address in the race, without registered provers, and under open designation. */
  readonly holder: Address
  /** L1 time at which the race, or the turn, ends; 0 while nothing is provable. */
  readonly endsAt: bigint
}

/** A turn in which an update came. */
export interface RunningTurn extends Turn {
  /** Whether the holder can still earn the bounty. */
  readonly bountyOpen: boolean
}

/** The facts that determine the turns. */
export interface TurnSources {
  readonly parameters: ProtocolParameters
  readonly tip: Tip
  readonly registry: Registry
  readonly provers: Provers
  /** The proof systems whose verifiers are on. */
  readonly systems: ReadonlyMap<number, unknown>
}

/**
 * The holder of the turn with an index, and since when it has that position. The head's hash selects the first holder
 * (ST-6).
 */
const holderOf = (sources: TurnSources, index: number): Place =>
  sources.parameters.designation === "open"
    ? noPlace
    : proverAt(
      sources.provers,
      BigInt.asUintN(128, BigInt(sources.tip.headThen)) + BigInt(index),
      idleClock(sources).among
    )

/** Returns the turn in which the last update came, if it has not ended yet. */
export const runningAt = ({ running }: Tip, now: bigint): RunningTurn | undefined =>
  running !== undefined && now < running.endsAt ? running : undefined

/** Returns whether the race or a turn is on at a time, with its holder and its end (ST-5, ST-6). */
export const turnAt = (sources: TurnSources, now: bigint): Turn => {
  const { parameters, systems, tip } = sources
  const running = systems.size === 0 ? undefined : runningAt(tip, now)
  if (running !== undefined) return running
  const { since } = idleClock(sources)
  if (since === 0n) return { inFallback: false, index: 0, holder: zeroAddress, endsAt: 0n }
  // Turns do not overlap.
  const begin = max(since + BigInt(parameters.idleFallback), tip.running?.endsAt ?? 0n)
  if (now < begin) return { inFallback: false, index: 0, holder: zeroAddress, endsAt: begin }
  const length = BigInt(parameters.turnLength)
  const index = (now - begin) / length
  return {
    inFallback: true,
    index: Number(index),
    holder: holderOf(sources, Number(index)).prover,
    endsAt: begin + (index + 1n) * length
  }
}

/**
 * The bounty for an update in its submitter's own turn. It falls to zero until the turn's end, so that waiting does not
 * pay (ST-6).
 */
export const bountyAt = (
  { fallbackBounty, turnLength }: Pick<ProtocolParameters, "fallbackBounty" | "turnLength">,
  endsAt: bigint,
  now: bigint
): bigint => now >= endsAt ? 0n : fallbackBounty * (endsAt - now) / BigInt(turnLength)

/**
 * The maximum number of missed turns that an update or a revert punishes. Its work on L1 must be bounded after any idle
 * time.
 */
export const maxMissedTurns = 8

/**
 * The turns that have passed without an update at a time, oldest first, and who held them (ST-6). Only the last
 * `maxMissedTurns` count. If a place changed hands after its turn began, neither prover is blamed: the old one left,
 * and the new one had no whole turn.
 */
export const missedAt = (
  sources: TurnSources,
  now: bigint
): ReadonlyArray<{ readonly turn: number; readonly holder: Address }> => {
  const { endsAt, inFallback, index } = turnAt(sources, now)
  // The first update in the turn settled those before it.
  if (!inFallback || runningAt(sources.tip, now) !== undefined) return []
  const first = Math.max(0, index - maxMissedTurns)
  const beginsAt = (turn: number) => endsAt - BigInt(index + 1 - turn) * BigInt(sources.parameters.turnLength)
  return Array.from({ length: index - first }, (_, i) => first + i).flatMap((turn) => {
    const { prover, since } = holderOf(sources, turn)
    return prover === zeroAddress || since > beginsAt(turn) ? [] : [{ turn, holder: prover }]
  })
}

/**
 * L1 time after which the announced revert can be carried out; 0 if none is announced, or an update came since (CP-4).
 */
export const revertDueAt = ({ revertAnnouncedAt, updatedAt }: Tip, { turnLength }: ProtocolParameters): bigint =>
  revertAnnouncedAt > updatedAt ? revertAnnouncedAt + BigInt(turnLength) : 0n

/** Whether a revert was announced before the proof deadline, which only a governor can do (CP-7). */
export const isRevertEarly = (
  times: Record<"idleSince" | "proofDeadline" | "revertDueAt" | "turnLength", bigint>
): boolean => {
  return times.revertDueAt !== 0n && times.revertDueAt - times.turnLength <= times.idleSince + times.proofDeadline
}
