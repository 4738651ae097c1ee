/**
 * Forecasts the proving time of the costliest known blocks that users can make, and warns if it exceeds a timeout.
 */
import { gasText } from "../../domain/Gas.ts"
import type { Workload } from "../../domain/source/Sizing.ts"
import {
  assumedCostliestGas,
  type WorstCase,
  worstCase,
  type WorstProof,
  type WorstTerms
} from "../../domain/source/WorstCase.ts"
import { spanText } from "../../domain/SpanText.ts"
import { batchAboveCap } from "../config/CapWords.ts"
import type { Fact } from "../config/Fact.ts"

export interface WorstReview {
  readonly facts: ReadonlyArray<Fact>
  readonly warnings: ReadonlyArray<string>
}

/** Returns a suffix that says at which attempt a proof fits the time limit, if ever. Empty if that is unknown. */
const limitText = ({ attempt }: WorstProof): string => {
  if (attempt === undefined) return ""
  if (attempt === Infinity) return "; beyond every time limit"
  return attempt === 1 ? "; within the time limit" : `; within the time limit only at attempt ${attempt}`
}

const hour = 3_600_000

/** The time limit of an order in SP1's prover network and in its clusters. */
const longestOrder = 4 * hour

/**
 * Says which limit to lower so that the costliest batch fits.
 *
 * @param blockFits whether the costliest block alone keeps the limit that the batch exceeds
 */
const whatToLower = ({ batch, block }: WorstCase, blockFits: boolean): string => {
  if (blockFits) return "lower `blockGas`"
  return block.time < batch.time ? "lower the L2's gas limit and `blockGas`" : "lower the L2's gas limit"
}

/**
 * Yields a warning if the costliest batch exceeds the first attempt's timeout, or a proving service's limit of four
 * hours.
 */
function* deadlineWarnings(worst: WorstCase, wouldScheduleHelp: boolean): Generator<string> {
  const { batch, block } = worst
  const { attempt = 1, neededLimit, time } = batch
  const problem = `users can make a batch that takes one worker ${spanText(time)}`
  const hours = Math.ceil(neededLimit / hour)
  const cures = [
    `Set \`timeouts.prove\` to "${hours} ${hours === 1 ? "hour" : "hours"}" in the proving-key folder's manifest`,
    whatToLower(worst, block.attempt === 1),
    ...wouldScheduleHelp ? ["adopt a schedule, as docs/rollup/costly-blocks.md describes"] : []
  ].join(", or ")
  if (attempt === Infinity) yield `${problem}. Nodes end every attempt sooner, so settlement could stop there. ${cures}`
  else if (attempt > 1) yield `${problem}. Nodes end the first attempt sooner, and begin anew. ${cures}`
  else if (batch.attempt !== undefined && time > longestOrder) {
    const lower = whatToLower(worst, block.time <= longestOrder)
    yield `${problem}, and proving services may end an order after ${
      spanText(longestOrder)
    }. If provers buy their proofs, ${lower}`
  }
}

/**
 * Yields a warning if `blockGas` exceeds the cap that follows from witness sizes, but not the proof system's own cap.
 */
function* witnessWarnings({ speed, witnessCap = Infinity }: Workload, blockGas: number): Generator<string> {
  // Above the proving-key folder's own cap, the review of the sizes has warned.
  if (blockGas <= witnessCap || blockGas > speed.maxBlockGas) return
  const { cure, text } = batchAboveCap(blockGas, witnessCap)
  yield `${text}. ${cure}`
}

/** Returns the rows and warnings on the costliest block and batch. Has no rows if the L2's gas limit is unknown. */
export const reviewWorstCase = (workload: Workload, terms: Omit<WorstTerms, "gasLimit">): WorstReview => {
  const { speed, traffic: { gasLimit } } = workload
  const { costliest } = speed
  const hasSchedule = terms.schedule !== undefined
  const wouldScheduleHelp = !hasSchedule && (costliest === undefined || costliest.proverGas < costliest.gas)
  // `blockGas` alone can exceed a deadline. But a chain without a gas limit may be no EVM, so that needs a measured
  // load.
  const worst = worstCase(speed, { ...terms, gasLimit: gasLimit ?? 0 })
  const isKnown = gasLimit !== undefined || costliest !== undefined
  const warnings = [
    ...witnessWarnings(workload, terms.blockGas),
    ...isKnown ? deadlineWarnings(worst, wouldScheduleHelp) : []
  ]
  if (gasLimit === undefined) return { facts: [], warnings }
  const { batch, block } = worst
  const multiple = costliest === undefined ? `an assumed ${assumedCostliestGas}` : Math.round(costliest.gas)
  const work = `${gasText(gasLimit)} at ${multiple} times the usual work`
  const schedule = hasSchedule
    ? "with known work that the schedule does not count"
    : "because no schedule counts costly work"
  return {
    facts: [
      ["costliest block", spanText(block.time), `for one worker: ${work}${limitText(block)}`],
      ["costliest batch", spanText(batch.time), `${schedule}${limitText(batch)}`]
    ],
    warnings
  }
}
