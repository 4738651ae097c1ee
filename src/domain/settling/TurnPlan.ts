/**
 * Decides which blocks the holder of a redundancy turn proves again (RW-4). The node, `price` and `simulate` share it.
 * Amounts are in wei, and times in milliseconds.
 *
 * An update has the size of the whole fleet, and a turn falls to one prover. The redundant proof must cover every
 * block, so its gas is that of the whole update. But L1 pays only for the holder's own leaves, and the rest are copies.
 * So the holder compares the gas with the pay for the blocks that fit into the window.
 *
 * Example: an update has 64 blocks, whose shares are 0.0001 ETH each. Two workers need 10 minutes for a block, so they
 * prove 10 within the hour. The turn is worth 0.001 ETH, and the holder starts nothing while gas costs more.
 *
 * A node plans with its hosts' measured times, and with the manifest's until it has some. It gives a turn up if the
 * proof stops paying, and falls back to the update's proof system if it cannot prove every block in another.
 *
 * Known limit: until L1 has estimated a redundant proof, the node guesses the gas, so its first turn after a start can
 * be in vain. It never sends a redundant proof at a loss.
 */

export interface ProvingSpeed {
  /** Each host's workers, and the time that one of them needs for a block. An unknown time is 0. */
  readonly hosts: ReadonlyArray<{ readonly workers: number; readonly pace: number }>
  /** The time for the turn's merges, which run one after the other, and for its final proof. */
  readonly assembly: number
}

/** The part of the window in which proofs must be ready. The rest is for L1. */
const provingShare = 0.9

/**
 * The most proofs of a turn that a node runs at once: half of its workers, rounded up, so that the chain goes on. The
 * limit is never below four.
 */
const turnQueue = (workers: number): number => Math.max(Math.ceil(workers / 2), 4)

/** What the workers of a turn's holder do. */
export interface HolderLoad {
  readonly workers: number
  /** Those for which no new block and no merge waits. */
  readonly idle: number
  /** The running proofs of turns. */
  readonly turnProofs: number
  /** Whether the newest block belongs to the holder's own run. */
  readonly isLeading: boolean
}

/** Whether a further proof of a turn may begin. It is optional, so it takes only a worker that nothing else needs. */
export const hasTimeForTurn = ({ idle, isLeading, turnProofs, workers }: HolderLoad): boolean => {
  return idle > 0 && !isLeading && turnProofs < turnQueue(workers)
}

/** The time for the proofs of blocks, when so much of the window is left. */
export const timeForBlocks = ({ assembly }: ProvingSpeed, left: number): number =>
  Math.max(provingShare * left - assembly, 0)

/** How many blocks a holder can prove when so much of the window is left. Its fastest workers get them. */
export const blocksThatFit = (speed: ProvingSpeed, left: number): number => {
  const time = timeForBlocks(speed, left)
  const paces = speed.hosts.flatMap(({ pace, workers }) => Array.from({ length: workers }, () => pace))
  const fastest = paces.toSorted((one, other) => one - other).slice(0, turnQueue(paces.length))
  return time === 0 ? 0 : fastest.reduce((sum, pace) => sum + Math.floor(time / pace), 0)
}

export interface TurnBlock {
  /** What L1 pays for the holder's own proof of it. */
  readonly pay: bigint
  readonly cost: bigint
  /** The best proof that the holder has: its own, or a copy of the one that L1 has paid. */
  readonly has: "own" | "copy" | "none"
}

export interface TurnPlan {
  /** The positions of the blocks to prove, the most important first. */
  readonly prove: ReadonlyArray<number>
  /** What is left for gas. Finished proofs cost nothing more. */
  readonly worth: bigint
}

const sum = (amounts: ReadonlyArray<bigint>): bigint => amounts.reduce((total, amount) => total + amount, 0n)

/**
 * Chooses the blocks to prove in a turn, and computes what it is worth. Undefined if some block would stay without any
 * proof.
 *
 * @param room from {@link blocksThatFit}
 */
export const planTurn = (blocks: ReadonlyArray<TurnBlock>, room: number): TurnPlan | undefined => {
  const all = blocks.map((block, position) => ({ ...block, position, gain: block.pay - block.cost }))
  const missing = all.filter(({ has }) => has === "none")
  if (missing.length > room) return undefined
  const paying = all.filter(({ gain, has }) => has === "copy" && gain > 0n)
  const chosen = [...missing, ...paying.toSorted((one, other) => Number(other.gain - one.gain))].slice(0, room)
  const earned = sum(all.map(({ has, pay }) => has === "own" ? pay : 0n))
  const worth = earned + sum(chosen.map(({ gain }) => gain))
  return { prove: chosen.map(({ position }) => position), worth: worth > 0n ? worth : 0n }
}
