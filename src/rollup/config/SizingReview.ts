/**
 * Says what a rollup's sizes lead to on its chain, what is wrong with them, and which ones are better. Pure.
 */
import {
  deriveSizes,
  type Forecast,
  forecast,
  largestBatch,
  provingTime,
  room,
  shortestWait,
  type Sizes,
  type Workload
} from "../../domain/source/Sizing.ts"
import { absenceFor } from "../../domain/source/LongRuns.ts"
import { meanGas, type Traffic } from "../../domain/source/Traffic.ts"
import { day, minutesText, spanText } from "../../domain/SpanText.ts"
import type { Fact } from "./Fact.ts"
import { gasText } from "../../domain/Gas.ts"
import { batchUnit, countText } from "../../domain/BatchWords.ts"

export interface SizingReview {
  readonly usual: Forecast
  readonly facts: ReadonlyArray<Fact>
  /** What other sizes would cure, the gravest first. */
  readonly problems: ReadonlyArray<string>
  readonly better: Sizes | undefined
  readonly warnings: ReadonlyArray<string>
}

/** Times are in milliseconds. */
export interface Wishes {
  readonly wait: number | undefined
  readonly targetLag: number
  /** False for a rehearsal, whose sizes are meant to be quick. */
  readonly mindsGas: boolean
}

/** The wait for which sizes are advised if a team states none, and its own sizes have none. */
const usualWait = 3_600_000

/** Formats a number as a rounded integer with thousands separators. */
export const count = (value: number): string => Math.round(value).toLocaleString("en")
/** Formats a number with at most three significant digits. */
const rough = (value: number): string => value.toLocaleString("en", { maximumSignificantDigits: 3 })
/** Formats milliseconds as seconds if they are below two minutes, and otherwise in larger units. */
const timeText = (time: number): string => time < 120_000 ? `${rough(time / 1_000)} s` : spanText(time)

/** Formats traffic as its mean gas per block and its block time. */
export const trafficText = (traffic: Traffic): string => {
  return `${gasText(meanGas(traffic))} every ${timeText(traffic.blockTime)}`
}

/** Formats sizes as `rollup.json` has them. */
export const sizesJson = ({ blockGas, blockTime, checkpointInterval, settling }: Sizes) => {
  const { blocksPerUpdate, maxBlocks } = settling
  return {
    blockGas,
    blockTime: `${blockTime / 1_000} seconds`,
    checkpointInterval,
    settling: { blocksPerUpdate, maxBlocks }
  }
}

/** What a new rollup with led runs can choose beside its sizes. */
export interface LeadChoices {
  /** The workload whose runs and `targetLag` grow with the time of the proofs. */
  readonly forSlowProofs?: Workload | undefined
  /** Raises a target until it is also met while a leader is absent. */
  readonly withAbsence?: ((target: number) => number | undefined) | undefined
}

/** Returns the remedy that names a latency target. `advisedTargetIn` reads it back. */
const setTarget = (target: number): string => `Set \`settleWithin\` to "${minutesText(target)}" or more`

/** Returns the latency target that a refusal advises, as a file states it. Undefined if it advises none. */
export const advisedTargetIn = (refusal: string): string | undefined => {
  return /Set `settleWithin` to "([^"]+)" or more/.exec(refusal)?.[1]
}

/** Names the shortest target that works well, and a shorter one that has a drawback. Undefined if none is in a day. */
const adviseTarget = (
  workload: Workload,
  stated: Partial<Sizes>,
  { forSlowProofs, withAbsence }: LeadChoices
): string | undefined => {
  const timely = forSlowProofs === undefined ? Infinity : shortestWait(forSlowProofs, stated)
  const shortest = Math.min(shortestWait(workload, stated), timely)
  if (shortest > day) return undefined
  const robust = withAbsence?.(shortest) ?? shortest
  const advised = timely <= day ? Math.max(robust, timely) : robust
  const drawback = advised > robust
    ? "only by runs that are too short for their leaders"
    : "only while no leader is absent"
  const risky = advised > shortest ? `. A target of ${spanText(shortest)} is met ${drawback}` : ""
  return `${setTarget(advised)}, or use faster proofs${risky}`
}

/** Says why `deriveSizes` has found nothing, and what helps. */
export const explainNoSizes = (
  workload: Workload,
  wait: number,
  stated: Partial<Sizes> = {},
  choices: LeadChoices = {}
): string => {
  const { lead, longestLead, speed, system } = workload
  const failure = `no values settle twice this chain's traffic within ${spanText(wait)}`
  const names = Object.keys(stated).map((name) => `\`${name}\``).join(", ")
  if ([workload, choices.forSlowProofs ?? workload].some((each) => deriveSizes(each, wait) !== undefined)) {
    return `beside the stated ${names}, ${failure}. Remove what is stated`
  }
  const anyLead = longestLead === undefined ? workload : { ...workload, longestLead: Infinity }
  const isLagOpen = choices.forSlowProofs?.longestLead === Infinity
  const raiseLag = "a lead time below `parameters.targetLag`. Raise that, or set `market.ledRuns` to false"
  if (!isLagOpen && deriveSizes(anyLead, wait) !== undefined) return `${failure}, with ${raiseLag}`
  if (lead !== undefined) {
    const shortest = shortestWait(workload)
    const cure = shortest <= day ? `${setTarget(shortest)}, or remove` : "Remove"
    return `${failure} if a leader is absent for its lead time of ${spanText(lead)}. ${cure} \`market.patience\` ` +
      "before the deployment"
  }
  const advice = adviseTarget(workload, stated, choices) ??
    adviseTarget(workload, {}, choices)?.concat(`. Also remove ${names}`)
  if (advice !== undefined) return `${failure}. ${advice}`
  if (!isLagOpen && shortestWait(anyLead) <= day) {
    return `${failure}. A target of ${spanText(shortestWait(anyLead))} fails only for ${raiseLag}`
  }
  return `${failure}, or within a day. An update has at most ${countText(system.maxBlocks, batchUnit)} of ${
    gasText(largestBatch(speed))
  }, ` +
    `and its final proof takes ${spanText(speed.encodeTime)}. The proof system must be faster, or allow a higher ` +
    "`maxBlocks`, `maxBlockGas` or `timeouts.prove` in its manifest"
}

/** Says how much of the chain's time the largest update covers, and how long that update takes. */
export const explainPace = ({ updateSpan, updateTime }: Forecast): string => {
  return `the largest update covers ${timeText(updateSpan)} of the chain, and takes ${timeText(updateTime)}`
}

/**
 * Yields the problems of a rollup's sizes: a proof that times out, settlement that lags or misses its target, and
 * batches that fill too fast or are too large.
 */
function* problemsOf(
  workload: Workload,
  sizes: Sizes,
  usual: Forecast,
  busy: Forecast,
  wait = Infinity
): Generator<string> {
  const { maxBlockGas, timeLimit = Infinity } = workload.speed
  const longest = provingTime(workload.speed, Math.max(sizes.blockGas, usual.batch.mostGas))
  if (longest > timeLimit) {
    yield `the largest batch takes ${spanText(longest)} to prove, and nodes end a first attempt after the manifest's ` +
      `\`timeouts.prove\` of ${spanText(timeLimit)}`
  }
  if (usual.wait === Infinity)
    yield `settlement falls behind for ever, however many provers join: ${explainPace(usual)}`
  else if (usual.needsRivals) yield `settlement keeps up only while several provers lead runs: ${explainPace(usual)}`
  else if (busy.wait === Infinity) yield `settlement falls behind at twice the traffic: ${explainPace(busy)}`
  else if (usual.wait > wait)
    yield `settlement latency reaches ${spanText(usual.wait)}, which is longer than \`settleWithin\``
  else if (usual.wait + absenceFor(workload.lead ?? 0) > wait) yield "an absent leader's run misses `settleWithin`"
  if (usual.batch.time < sizes.blockTime / room) {
    yield `batches reach \`blockGas\` every ${timeText(usual.batch.time)}, and the provers' budgets allow for one ` +
      `every ${timeText(sizes.blockTime)}`
  }
  if (sizes.blockGas > maxBlockGas)
    yield `\`blockGas\` is above the proof system's \`maxBlockGas\` of ${gasText(maxBlockGas)}`
}

/** Returns the forecast's rows on traffic, batches and L1 gas a day, settlement latency and workers. */
const factsOf = ({ traffic }: Workload, sizes: Sizes, usual: Forecast, busy: Forecast): ReadonlyArray<Fact> => {
  const waitText = ({ wait }: Forecast): string => wait === Infinity ? "for ever" : `up to ${spanText(wait)}`
  const limits = `at most ${timeText(sizes.blockTime)} or ${gasText(sizes.blockGas)}`
  const rhythm = `${count(usual.updatesADay)} updates, and a checkpoint every ${
    countText(sizes.checkpointInterval, batchUnit)
  }`
  return [
    ["traffic", gasText(meanGas(traffic)), `in a block, every ${timeText(traffic.blockTime)}`],
    ["batches a day", count(Math.ceil(day / usual.batch.time)), `each of ${limits}`],
    ["L1 gas a day", gasText(usual.gasADay), `for ${rhythm}`],
    ["settlement latency", waitText(usual), `and ${waitText(busy)} at twice the traffic`],
    [
      "around a pause",
      waitText({ ...usual, wait: usual.pauseWait }),
      "because a small update waits for its full refund"
    ],
    ["workers", count(usual.workers), `of all provers together, and ${count(busy.workers)} at twice the traffic`],
    ["  for the latency", count(usual.latencyWorkers), "prove each batch once"]
  ]
}

/** Yields the warnings that no other sizes would fix. */
function* limitsOf({ speed, traffic }: Workload, { delay }: Forecast, { targetLag }: Wishes): Generator<string> {
  const largest = Math.max(...traffic.gas)
  if (largest > speed.maxBlockGas) {
    yield `the chain has a block of ${gasText(largest)}, which is above the proof system's \`maxBlockGas\`. ` +
      "A batch has at least one block, so it may be unprovable: lower the chain's gas limit"
  }
  if (delay > targetLag && delay < Infinity) {
    yield `a checkpoint waits ${spanText(delay)} for its proofs, so the reserve pays a bonus for batches that are ` +
      "on time: raise `parameters.targetLag` above that"
  }
}

/** Forecasts a rollup's sizes at its traffic and at twice that, and returns the rows, the problems and better sizes. */
export const reviewSizes = (workload: Workload, sizes: Sizes, wishes: Wishes): SizingReview => {
  const usual = forecast(workload, sizes)
  const busy = forecast(workload, sizes, room)
  const problems = [...problemsOf(workload, sizes, usual, busy, wishes.wait)]
  const wait = wishes.wait ??
    (problems.length === 0 ? usual.wait : Math.min(Math.max(usualWait, shortestWait(workload)), day))
  const best = deriveSizes(workload, wait)
  const leastGas = best === undefined ? Infinity : forecast(workload, best).gasADay
  if ((wishes.mindsGas || problems.length > 0) && usual.gasADay > 1.5 * leastGas) {
    problems.push(`a day takes ${gasText(usual.gasADay)} on L1, and ${gasText(leastGas)} would do`)
  }
  const cure = (): string => {
    if (best === undefined) return `But ${explainNoSizes(workload, wait)}`
    return `For a settlement latency of ${spanText(wait)}, \`settleWithin\` derives these values: ` +
      JSON.stringify(sizesJson(best))
  }
  return {
    usual,
    facts: factsOf(workload, sizes, usual, busy),
    problems,
    better: problems.length === 0 ? undefined : best,
    warnings: [
      ...problems.length === 0 ? [] : [`${problems.join("; ")}. ${cure()}`],
      ...limitsOf(workload, usual, wishes)
    ]
  }
}
