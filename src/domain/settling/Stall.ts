/**
 * Decides whether settling has stalled, and which quarantined job holds it up (ND-5). It is pure.
 *
 * Each step has a time of its own, which only progress in that step resets. So a long wait that is
 * in order does not count against the next step, and a loop over several steps is still noticed.
 */
import type { PlannerView } from "../planning/PlannerView.ts"
import type { WaitReason } from "./WaitReason.ts"
import type { SettlingPolicy } from "./Settling.ts"

/** What is known since the tip last moved. */
export interface StallMemory {
  /** By step: its furthest progress, and the milliseconds spent in the step since then. */
  readonly steps: ReadonlyMap<string, { readonly progress: number; readonly spent: number }>
  /** The last step that was no aside. */
  readonly last?: string | undefined
  /** The step that has run out of time, if one has. */
  readonly stalledAt: WaitReason | undefined
  /** The milliseconds since the node last waited for that step. */
  readonly awayFor: number
}

export const noStall: StallMemory = { steps: new Map(), stalledAt: undefined, awayFor: 0 }

/** The time within which a loop comes back to its step, in milliseconds. */
const longestLoop = 2 * 60_000

/** The steps that each attempt at an update passes, often too fast to be seen. To reach them is no progress. */
const firstSteps = ["assembly", "queue"]

/**
 * Counts some milliseconds of waiting. A stall ends with progress, or when its step is left for good.
 *
 * @param isAside whether the step is a transaction other than an update, such as a price vote. That is no progress,
 *   and the step before it waits meanwhile.
 */
export const afterWaiting = (
  memory: StallMemory,
  awaited: WaitReason,
  elapsed: number,
  isAside = false
): StallMemory => {
  const { allowed, progress, step } = awaited
  const known = memory.steps.get(step)
  const advances = known === undefined || progress > known.progress
  const record = advances ? { progress, spent: 0 } : { ...known, spent: known.spent + elapsed }
  const steps = new Map(memory.steps).set(step, record)
  const last = isAside ? memory.last : step
  const interrupted = last === undefined || last === step ? undefined : steps.get(last)
  if (interrupted !== undefined) steps.set(last!, { ...interrupted, spent: interrupted.spent + elapsed })
  const awayFor = memory.awayFor + elapsed
  const isProgress = advances && !isAside && !firstSteps.includes(step)
  const isInLoop = !isProgress && memory.stalledAt !== undefined && memory.stalledAt.step !== step &&
    awayFor <= longestLoop
  if (isInLoop) return { steps, last, stalledAt: memory.stalledAt, awayFor }
  return { steps, last, stalledAt: record.spent > allowed ? awaited : undefined, awayFor: 0 }
}

/** Whether the tip cannot pass a quarantined job's last block. Another prover's proof may replace it. */
export const blocksTheTip = (
  { block, kind }: { readonly kind: string; readonly block: number },
  { completeTo, provenTo, quarantined, tip }: Pick<PlannerView, "tip" | "provenTo" | "completeTo" | "quarantined">
): boolean =>
  kind === "block"
    ? block === provenTo.number + 1 && quarantined.some((number) => number === block)
    : block > (kind === "merge" ? completeTo : tip.number) && block <= provenTo.number

/** The time that an update takes after a node's patience has run out. */
const updateTime = 10 * 60_000

/**
 * How many milliseconds a checkpoint may wait before that is worth a warning, however many small updates come
 * meanwhile.
 * @param proofTime what the proof system states for one proof of each kind
 */
export const lateAfter = (
  { parameters, patience }: Pick<SettlingPolicy, "parameters" | "patience">,
  proofTime: number
): number => Math.max(1_000 * parameters.targetLag, proofTime + patience + updateTime)
