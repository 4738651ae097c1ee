/**
 * Whether this machine's clock is wrong, by what L1 and other provers say. Each of them alone may lie, lag or be wrong
 * itself.
 */

/** Milliseconds by which the clocks of others are ahead of this one; negative where they are behind. */
export interface OtherClocks {
  /** By the newest L1 blocks; undefined before one has come. */
  readonly l1: number | undefined
  /** By the newest hint of each registered prover. */
  readonly provers: ReadonlyArray<number>
}

/**
 * The clock difference that counts as no error, in milliseconds. L1's blocks come every twelve seconds, and a node
 * polls every few.
 */
export const clockTolerance = 30_000

/**
 * The milliseconds by which this machine's clock is behind (negative: ahead), or undefined while it may be right. L1
 * has to say so, and at least half of the provers that were heard: so neither a provider whose node lags nor a few
 * liars make a clock look wrong, and fewer than half cannot make it look right.
 */
export const clockError = ({ l1, provers }: OtherClocks): number | undefined => {
  if (l1 === undefined || Math.abs(l1) <= clockTolerance) return undefined
  const agreeing = provers.filter((each) => Math.abs(each) > clockTolerance && Math.sign(each) === Math.sign(l1))
  return 2 * agreeing.length >= provers.length ? l1 : undefined
}
