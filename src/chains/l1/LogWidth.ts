/**
 * How every reader of logs narrows its range of blocks.
 *
 * Providers limit the range or the number of logs, and share no error for that. So a reader narrows after any failure.
 * The steps are steep, because free plans allow only ten or five blocks.
 *
 * Example: behind a limit of five blocks, a reader asks for 2,000, 200, 10 and then 5 blocks.
 */

/** The widths that a reader tries, in blocks. */
export const widths = [2_000, 200, 10, 5, 2, 1] as const

/**
 * The width to try after a request for so many blocks has failed. Undefined if the width cannot be the cause.
 *
 * @param accepted the widest range that the provider has accepted. Up to that width, the step is only one half.
 */
export const narrowerThan = (blocks: number, accepted = 0): number | undefined => {
  const step = widths.find((width) => width < blocks)
  return step && Math.max(step, Math.min(Math.floor(blocks / 2), accepted))
}
