/**
 * The figures of a replay: wasted proving, and the lag of a central queue to compare with.
 */
import type { LoggedRequest } from "../rig/StandIn.ts"

/** A block's arrival, and how long one rig takes to prove it. Both are in milliseconds. */
export interface Job {
  readonly arrivesAt: number
  readonly work: number
}

/** The lag of each block if one queue gives the oldest block to the first free rig, and nothing else takes time. */
export const centralLags = (jobs: ReadonlyArray<Job>, rigs: number): ReadonlyArray<number> => {
  const freeAt = Array.from({ length: rigs }, () => Number.NEGATIVE_INFINITY)
  return jobs.map(({ arrivesAt, work }) => {
    const rig = freeAt.indexOf(Math.min(...freeAt))
    freeAt[rig] = Math.max(freeAt[rig]!, arrivesAt) + work
    return freeAt[rig] - arrivesAt
  })
}

/** The part of all proving time that did not make a block's first proof. Open requests count until `now`. */
export const wastedPart = (requests: ReadonlyArray<LoggedRequest>, now: number): number => {
  const proofs = requests.filter(({ request }) => request === "prove")
  const done = proofs.filter(({ outcome }) => outcome === "done").toSorted((a, b) => a.until! - b.until!)
  const first = [...Map.groupBy(done, ({ block }) => block).values()].map(([earliest]) => earliest!)
  const timeOf = (some: ReadonlyArray<LoggedRequest>) =>
    some.reduce((sum, { since, until = now }) => sum + until - since, 0)
  return 1 - timeOf(first) / timeOf(proofs)
}
