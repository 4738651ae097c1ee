/**
 * Lets a program's own function choose among the jobs that the node may start (OC-3).
 *
 * The function does not replace the configured strategy, because the planner learns from that strategy's decisions:
 * it remembers which work was left to which peer, and notices a peer that never begins. So the configured strategy
 * decides first, and its decisions are replayed in the function's order. A function that returns the recommended
 * jobs therefore changes nothing.
 *
 * Example: the configured strategy leaves block 1 to Bob, and takes blocks 2 and 3. The function returns 3 and 1. The
 * node starts block 3 for the strategy's reason, starts block 1 as `Chosen`, and skips block 2 as `NotChosen`.
 */
import type { Piece } from "../forest/Forest.ts"
import type { Address } from "../Hash.ts"
import { type Atom, atomKey } from "./Atom.ts"
import type { Claim } from "./peers/Claims.ts"
import type { Decision, PlanningSituation, Strategy } from "./Strategy.ts"

/** A proof that is still needed, and that the node's budgets, prices and quarantine allow. */
export interface OpenJob {
  readonly kind: "block" | "merge"
  /** The proof covers the blocks after `from`, up to and including `to`. */
  readonly from: number
  readonly to: number
  /** The prover gas of those blocks. */
  readonly proverGas: bigint
  /**
   * The wei that L1 would pay for the proof if the blocks settled now, before it deducts the submitter's gas refund.
   */
  readonly pay: bigint
  /** The peers that say they are working on the job, the earliest first. */
  readonly claimedBy: ReadonlyArray<Address>
  /** Whether the configured strategy, `work.strategy`, would start the job. */
  readonly isRecommended: boolean
}

/**
 * Returns the jobs to start, the most urgent first. The node starts as many as it has free workers.
 * The function must be pure and fast, because the node calls it after every change.
 */
export type CustomStrategy = (jobs: ReadonlyArray<OpenJob>) => ReadonlyArray<OpenJob>

export interface CustomChoice {
  /** Returns only jobs that it was given, each at most once. */
  readonly choose: CustomStrategy
  readonly termsOf: (atom: Atom) => Pick<OpenJob, "proverGas" | "pay">
}

/**
 * Builds the description of an atom that a custom strategy sees: its range, prover gas, pay, claiming peers and
 * recommendation.
 */
const jobOf = (
  termsOf: CustomChoice["termsOf"],
  atom: Atom,
  claims: ReadonlyArray<Claim>,
  isRecommended: boolean
): OpenJob => ({
  kind: atom.kind,
  from: atom.from,
  to: atom.to,
  ...termsOf(atom),
  claimedBy: claims.map(({ prover }) => prover),
  isRecommended
})

/** Whether the function accepts one job that the node recommends. */
export const isChosen = ({ choose, termsOf }: CustomChoice, atom: Atom, claims: ReadonlyArray<Claim>): boolean => {
  return choose([jobOf(termsOf, atom, claims, true)]).length > 0
}

/**
 * Yields the configured strategy's decisions as the custom function changes them: its chosen jobs are taken in its
 * order, and all others are skipped.
 */
function* decide<P extends Piece>(
  configured: Strategy,
  { choose, termsOf }: CustomChoice,
  situation: PlanningSituation<P>
): Generator<Decision<P>> {
  const decisions = [...configured.choose(situation)]
  // A strategy may skip an atom, and take it later. Its last decision counts.
  const lastOf = new Map(decisions.map((decision) => [atomKey(decision.atom), decision]))
  const open = decisions.filter((one) =>
    lastOf.get(atomKey(one.atom)) === one && situation.obstacle(one.atom) === undefined
  )
  const jobs = open.map(({ atom, take }) => jobOf(termsOf, atom, situation.claims(atom), take))
  const chosen = new Set((jobs.length === 0 ? [] : choose(jobs)).map((job) => lastOf.get(atomKey(job))!))

  let replayed = 0
  function* skipsBefore(end: number): Generator<Decision<P>> {
    for (; replayed < end; replayed++) {
      const decision = decisions[replayed]!
      if (chosen.has(decision)) continue
      yield decision.take ? { atom: decision.atom, take: false, reason: { _tag: "NotChosen" } } : decision
    }
  }
  for (const decision of chosen) {
    yield* skipsBefore(decisions.indexOf(decision))
    const against = situation.claims(decision.atom).map(({ prover }) => prover)
    yield decision.take ? decision : { atom: decision.atom, take: true, reason: { _tag: "Chosen", against } }
  }
  yield* skipsBefore(decisions.length)
}

/**
 * Returns the configured strategy with a custom function that has the last word on which open jobs start, and in what
 * order.
 */
export const withCustomChoice = (configured: Strategy, choice: CustomChoice): Strategy => ({
  ...configured,
  choose: (situation) => decide(configured, choice, situation)
})
