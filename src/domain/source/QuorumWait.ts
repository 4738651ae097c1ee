/**
 * Says why validators have certified nothing, from their last answers. It guesses no cause, but puts those that say the
 * same side by side, so that the odd one shows:
 *
 *     a quorum of 3 to sign the same checkpoint after batch 4. Validators 1 and 2: offering batches 6, 8 (the first is
 *     0x5c1f09aa, of block 0x77e0c1d2). Validator 3: offering batch 8 (…). Validator 4: it cannot be reached
 */
import type { Checkpoint } from "../Checkpoint.ts"
import { quorumOf } from "../QuorumCertificate.ts"
import type { Offer } from "./OfferedCheckpoints.ts"

/** What a poster waits for. */
export interface Wait {
  /** Words that follow "waits for". */
  readonly text: string
  /** Whether all is well, and the chain just has nothing new. */
  readonly isIdle: boolean
  /** Whether blocks wait, and only a further block can end that. */
  readonly needsBlock?: boolean
  /** Whether the chain makes blocks that are not final yet. Only the watcher knows when that has lasted too long. */
  readonly awaitsFinality?: boolean
  /** The planned milliseconds between two checkpoints, if they can change. */
  readonly interval?: number
}

export interface LastAnswer {
  readonly name: string
  /** What it would sign after the poster's head. Undefined if it has not told. */
  readonly checkpoints?: ReadonlyArray<Checkpoint> | undefined
  /** The number of its newest batch, if it tells that. */
  readonly newest?: number | undefined
  readonly isOverdue?: boolean | undefined
  readonly unfinal?: Offer["unfinal"] | undefined
  readonly fault?: string | undefined
}

const shownNumbers = 3

/** Describes which batches a validator offers to sign, with the first checkpoint's shortened id and block hash. */
const offerText = ({ checkpoints = [], newest }: LastAnswer): string => {
  const [first] = checkpoints
  if (first === undefined) return `offering nothing${newest === undefined ? "" : `, at batch ${newest}`}`
  const numbers = checkpoints.slice(0, shownNumbers).map(({ number }) => number).join(", ")
  const batches = `batch${checkpoints.length > 1 ? "es" : ""} ${numbers}${
    checkpoints.length > shownNumbers ? ", …" : ""
  }`
  return `offering ${batches} (the first is ${first.id.slice(0, 10)}, of block ${first.blockHash.slice(0, 10)})`
}

/** Describes a validator's last answer by its offer and its fault, or says "no answer yet". */
const answerText = (answer: LastAnswer): string =>
  [answer.checkpoints && offerText(answer), answer.fault].filter(Boolean).join(", and ") || "no answer yet"

const list = new Intl.ListFormat("en-GB")

/**
 * Says what the poster waits for, from the validators' last answers.
 *
 * @param head the number of L1's newest checkpoint
 */
export const quorumWait = (answers: ReadonlyArray<LastAnswer>, head: number, checkpointInterval: number): Wait => {
  const quorum = quorumOf(answers.length)
  const due = checkpointInterval * (Math.floor(head / checkpointInterval) + 1)
  const sound = answers.filter(({ checkpoints, fault }) => checkpoints !== undefined && fault === undefined)
  const silent = sound.filter(({ checkpoints }) => !checkpoints?.length)
  // L1 refuses a reverted checkpoint, and a validator a second batch with one number (CP-6).
  const barred = silent.filter(({ isOverdue, newest = 0 }) => newest >= (isOverdue ? head + 1 : due))
  const needsBlock = barred.length > answers.length - quorum
  // One validator with a due batch may be the only one whose node still follows the chain.
  const isIdle = sound.length >= quorum && silent.length === sound.length && barred.length === 0
  const groups = [...Map.groupBy(answers, answerText)].map(([text, alike]) =>
    `Validator${alike.length > 1 ? "s" : ""} ${list.format(alike.map(({ name }) => name))}: ${text}`
  )
  const firsts = new Set(answers.flatMap(({ checkpoints }) => checkpoints?.[0]?.id ?? []))
  const hint = firsts.size > 1
    ? ["The offers differ: compare the validators' join.json, terms.json, versions and nodes"]
    : []
  const unfinal = sound.find((answer) => answer.unfinal !== undefined)?.unfinal
  if ((isIdle || needsBlock) && unfinal !== undefined) {
    const goal = `the chain to finalize its blocks ${unfinal.final + 1} to ${unfinal.head}`
    return { isIdle, awaitsFinality: isIdle, text: [goal, ...groups].join(". ") }
  }
  const goal = isIdle
    ? `the chain to complete batch ${due}`
    : needsBlock
    ? "a further block of the chain, because its last batch can get no checkpoint"
    : `a quorum of ${quorum} to sign the same checkpoint after batch ${head}`
  return { isIdle, needsBlock, text: [goal, ...groups, ...hint].join(". ") }
}
