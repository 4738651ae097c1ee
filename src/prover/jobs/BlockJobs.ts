/**
 * Finds and deletes the jobs that concern some blocks.
 */
import { Effect, Option } from "effect"
import type { PlannerView } from "../../domain/planning/PlannerView.ts"
import { blocksTheTip } from "../../domain/settling/Stall.ts"
import { type Job, type JobId, type Jobs, JobState } from "./Jobs.ts"
import { aboutOf, firstBlockOf } from "./ProofJobs.ts"

/** Exceeds the number of jobs that are ever kept. */
export const noLimit = 100_000

/**
 * How long jobs of settled blocks survive a restart, in milliseconds. By then, a redundancy turn that needs one has
 * requested it again.
 */
export const turnGrace = 60_000

interface Blocks {
  readonly first: number
  readonly last: number
}

/**
 * Whether a job covers all of these blocks. Its id has only its last block, so its input is read. If that fails, it
 * counts as covering them.
 */
const covers = (jobs: Jobs["Service"], id: JobId, { first, last }: Blocks): Effect.Effect<boolean> => {
  const about = Option.getOrUndefined(aboutOf(id))
  if (about === undefined || about.block.number < last) return Effect.succeed(false)
  if (about.kind === "block" || about.kind === "ancestry") return Effect.succeed(about.block.number === first)
  const { kind } = about
  return jobs.input(id).pipe(
    Effect.flatMap((input) => firstBlockOf(kind, input)),
    Effect.match({ onSuccess: (itsFirst) => itsFirst <= first, onFailure: () => true })
  )
}

/** Whether a quarantined job blocks settlement. A merge does not, once a peer's proof has all of its blocks. */
export const isBlockingSettlement = (
  jobs: Jobs["Service"],
  id: JobId,
  planner: PlannerView
): Effect.Effect<boolean> => {
  const about = Option.getOrUndefined(aboutOf(id))
  if (about === undefined || !blocksTheTip({ ...about, block: about.block.number }, planner))
    return Effect.succeed(false)
  const last = about.block.number
  const piece = planner.heaviest.find(({ statement }) => statement.to.number >= last)
  if (about.kind !== "merge" || piece === undefined) return Effect.succeed(true)
  return covers(jobs, id, { first: piece.statement.from.number, last })
}

/** Stops and deletes the jobs, in any state, that cover all of these blocks and meet a condition. Returns them. */
export const dismissJobs = Effect.fnUntraced(function*(
  jobs: Jobs["Service"],
  blocks: Blocks,
  isMeant: (job: Job) => boolean,
  reason: string
): Effect.fn.Return<ReadonlyArray<JobId>> {
  const all = yield* jobs.list({ states: JobState.literals, most: noLimit })
  const found = yield* Effect.filter(all.filter(isMeant).map(({ id }) => id), (id) => covers(jobs, id, blocks))
  if (found.length > 0) yield* Effect.andThen(jobs.cancel(found, reason), jobs.forget(found))
  return found
})
