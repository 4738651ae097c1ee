/**
 * Chooses the block of a ledger's next checkpoint (CP-1, CP-4).
 */

/** What reverts left behind. */
export interface Reverts {
  /**
   * The last settled block at each revert to the newest checkpoint that chose no multiple, and at the newest revert.
   * Oldest first.
   */
  readonly tips: ReadonlyArray<number>
  /** The newest revert's tip or, if later, the last block that the registry refuses as that checkpoint's child. */
  readonly floor: number
  /** Blocks that the registry refuses as that checkpoint's child. After a pause, they need be no multiples (CP-6). */
  readonly refused?: ReadonlyArray<number>
}

/**
 * Returns the block of the next checkpoint. Checkpoints are of the multiples of the interval. But the registry refuses
 * a reverted checkpoint for ever, and the multiple after it may be out of any proof's reach. Then the next checkpoint
 * is of the first block after the tip that cannot have had one: no multiple, and after those that earlier reverts
 * chose. With an interval of 1, it is of the block after `floor`.
 *
 * @param newest the block of the newest checkpoint
 */
export const nextCheckpointNumber = (
  interval: number,
  newest: number,
  { floor, refused = [], tips }: Reverts
): number => {
  const multipleAfter = (block: number) => interval * (Math.floor(block / interval) + 1)
  const tip = tips.at(-1)
  if (tip === undefined) return multipleAfter(newest)
  if (floor <= tip || interval === 1) return multipleAfter(floor)
  const otherAfter = (block: number) => block + ((block + 1) % interval === 0 ? 2 : 1)
  let next = tips.reduce((chosen, each) => otherAfter(Math.max(chosen, each)), newest)
  while (refused.includes(next)) next = otherAfter(next)
  return next
}
