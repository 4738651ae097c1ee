/**
 * What a validator offers when its chain pauses, or is slower than planned (CP-6). Pure. Times are in milliseconds.
 *
 * Only later blocks close a batch, or bring the next multiple of `checkpointInterval`. So a clock must step in, but
 * clocks differ, and a pause looks like a node that lags. A clock therefore only proposes a *cut*: an early end of the
 * open batch. The validator neither serves the cut nor builds on it, until L1 has its checkpoint.
 *
 * A cut that no validator has signed is dropped when the chain goes on. A signed one cannot simply be dropped. If two
 * of four have signed batch 7 up to block 50, and block 51 is the chain's last, then no quorum can sign a batch 7 up to
 * block 51, and no batch 8 will come. So all four stand by the cut at block 50, and block 51 becomes batch 8.
 *
 * But a cut gives all later batches other numbers and hashes, which voids their proofs. So no later batch may exist
 * while a cut stands. Had the chain gone on until batch 8 was complete, the validators would keep that batch back for a
 * while. Then they would abandon the cut, close batch 8, and leave the number 7 out (`Detour.ts`).
 *
 * A validator proposes no cut if so many others have later blocks that the cut could get no quorum, because its own L2
 * node then only lags. A new validator finds L1's cuts again (`CutReader.ts`), or copies the batches from another
 * validator if its L1 provider has pruned those logs.
 */
import { Array, Duration, Order } from "effect"
import { quorumOf } from "../QuorumCertificate.ts"
import type { Cut, Offer } from "./OfferedCheckpoints.ts"

export interface PlannedPace {
  readonly blockTime: Duration.Duration
  readonly checkpointInterval: number
  readonly blocksPerUpdate?: number | undefined
}

/** Covers the delays between a chain and its validators. */
const slack = 30_000

/**
 * How long a final block waits for the usual checkpoint. It is longer than an update's batches take at the planned
 * pace, so a busy chain pays for no further checkpoint.
 */
export const overdueAfter = ({ blocksPerUpdate = 1, blockTime, checkpointInterval }: PlannedPace): number => {
  const batch = Duration.toMillis(blockTime)
  return Math.max(batch * Math.max(checkpointInterval, blocksPerUpdate) + Math.min(batch, slack), slack)
}

/** How long a chain must bring no final block to count as paused. A shorter gap may be within a batch. */
export const pausedAfter = ({ blockTime }: PlannedPace): number => Math.max(Duration.toMillis(blockTime), slack)

/** How long a signed cut stands although the chain goes on, so that its certificate can reach L1. */
export const cutStandsFor = 120_000

export interface Progress {
  /** The number of the validator's newest closed batch. */
  readonly closed: number
  /** For how long the next batch has had a final block. Undefined if it has none. */
  readonly openFor: number | undefined
  /** The newest batch of any other validator. Provers may have proven it. */
  readonly newestElsewhere: number
}

/**
 * The lowest number of a cut that can still stand. Closed batches are stored, so no restart revives a cut before them.
 */
export const lowestCut = ({ closed, newestElsewhere, openFor }: Progress): number => {
  const isSuperseded = openFor !== undefined && (openFor >= cutStandsFor || newestElsewhere > closed)
  return isSuperseded ? closed + 1 : closed
}

/** The time at which the node first showed a final height. */
export interface Arrival {
  readonly height: number
  readonly at: number
}

export interface Heights {
  /** The last block of the newest batch that has a checkpoint, or that gets the usual one. */
  readonly covered: number
  readonly final: number
}

/**
 * Keeps the arrivals of the blocks that wait, oldest first. Of those before `overdueAt`, one is enough, so the list
 * stays short while no checkpoint comes.
 */
export const noteArrival = (
  before: ReadonlyArray<Arrival>,
  { covered, final }: Heights,
  now: number,
  overdueAt: number
): ReadonlyArray<Arrival> => {
  // A chain that has rolled back is shorter than before.
  const known = before.filter(({ height }) => height <= final)
  const all = known.at(-1)?.height === final ? known : [...known, { height: final, at: now }]
  const waiting = all.filter(({ height }) => height > covered)
  return waiting.slice(Math.max(waiting.findLastIndex(({ at }) => at <= overdueAt), 0))
}

/** What a validator says of itself. */
export type Position = Pick<Offer, "finalHeight" | "signedCut">

export interface CutFacts {
  readonly seats: number
  readonly own: Position
  /** The other validators that answer, work, and see the same newest checkpoint on L1. */
  readonly others: ReadonlyArray<Position>
  /** By {@link lowestCut}. */
  readonly lowest: number
  /** The cut of the open batch, if blocks are overdue and the chain has paused. */
  readonly due: Cut | undefined
}

/** Orders groups of equal cuts by the most signers first, and then by the lowest height. */
const bySigners = Order.combine(
  Order.mapInput(Order.flip(Order.Number), (alike: ReadonlyArray<Cut>) => alike.length),
  Order.mapInput(Order.Number, (alike: ReadonlyArray<Cut>) => alike[0]!.height)
)

/**
 * The cut that a validator stands by. One faulty validator can neither bring a cut about nor prevent one, while the
 * others work: it takes so many that they leave no quorum.
 */
export const chooseCut = ({ due, lowest, others, own, seats }: CutFacts): Cut | undefined => {
  const all = [own, ...others]
  const signed = all.flatMap(({ signedCut }) => signedCut && signedCut.number >= lowest ? [signedCut] : [])
  if (signed.length > 0 && all.length - signed.length < quorumOf(seats)) {
    const alike = Map.groupBy(signed, ({ height, number }) => `${number} ${height}`)
    return Array.sort(alike.values(), bySigners)[0]![0]
  }
  const ahead = others.filter(({ finalHeight = 0 }) => finalHeight > (own.finalHeight ?? 0))
  return seats - ahead.length < quorumOf(seats) ? undefined : due
}
