/**
 * The petition for a higher price (FM-8).
 *
 * Flags count only while no prover settles (FM-7). A node that does not know its cost would always settle, and so veto
 * every raise. Counting a majority's flags at any time would end that veto, but also a cheaper rival's. So a petition
 * changes nothing on L1. It only tells the nodes without a cost to hold their updates back, too.
 */
import { Result } from "effect"
import type { Flagger } from "../fees/FeeSignal.ts"
import type { Address } from "../Hash.ts"
import type { Emission, Outcome } from "./Emission.ts"
import { type Refusal, refuse } from "./Refusal.ts"

/** The newest round with a petition. */
export interface Petition {
  readonly round: bigint
  readonly signers: ReadonlySet<Address>
  /** Their reputation. */
  readonly weight: bigint
  /** The L1 time at which they reached the quorum. */
  readonly carriedAt?: bigint | undefined
}

/** The weight that carries a petition, in basis points of the total reputation. */
const quorum = 6_000n

/** Returns the petition round of a voting epoch. A round lasts six epochs. */
export const roundOf = (epoch: bigint): bigint => epoch / 6n

/** Whether the prover has signed the price petition of the round that contains `epoch`. */
export const hasPetitioned = (petition: Petition | undefined, prover: Address, epoch: bigint): boolean =>
  petition?.round === roundOf(epoch) && petition.signers.has(prover)

/**
 * Adds a prover's reputation to this round's price petition, which is carried at 60 % of the total. Refuses a prover
 * that is unregistered, has too few updates or no reputation, or has signed already.
 */
export const signPetition = (
  before: Petition | undefined,
  { prover, registered, reputation, totalReputation: total, updates }: Flagger,
  { epoch, minUpdates, now }: { readonly epoch: bigint; readonly minUpdates: number; readonly now: bigint }
): Result.Result<Outcome<Petition>, Refusal> => {
  const round = roundOf(epoch)
  if (!registered) return refuse("FM3_NotRegistered", prover)
  if (updates < minUpdates) return refuse("FM3_NotActive", BigInt(updates), BigInt(minUpdates))
  if (hasPetitioned(before, prover, epoch)) return refuse("FM8_AlreadyPetitioned", round)
  if (reputation === 0n) return refuse("FM3_NoReputation")
  const open: Petition = before?.round === round ? before : { round, signers: new Set(), weight: 0n }
  const state = { ...open, signers: new Set(open.signers).add(prover), weight: open.weight + reputation }
  const signed: Emission = { _tag: "Petitioned", round, prover, gathered: state.weight, total }
  return open.carriedAt === undefined && state.weight * 10_000n >= total * quorum
    ? Result.succeed({ state: { ...state, carriedAt: now }, effects: [signed, { _tag: "PetitionCarried", round }] })
    : Result.succeed({ state, effects: [signed] })
}
