/**
 * Decides how many of its workers a node plans with, if its hosts differ much in speed (OC-3).
 *
 * A node has one pace, for itself and for its peers. If it always counted its slow hosts, it would take blocks that
 * they then hold up. If it never did, it would fall behind with capacity to spare. So a slow host counts while the
 * backlog would last for as long as that host needs for a block. That also times a host again that only
 * seems slow, because it has met a hard block.
 *
 * Example: a rig needs 16 s for a block, and each of a farm's eight workers 128 s. The node plans with one worker while
 * fewer than eight blocks wait, and with nine from then on.
 */

/** A host that needs much longer for a block than the operator's fastest. */
export interface SlowHost {
  readonly workers: number
  readonly busy: number
  /** Its milliseconds for a block. */
  readonly pace: number
  /** How many times as long as the fastest host it needs. */
  readonly slowness: number
}

/** The data about proving hosts that planning needs. */
export interface ProvingHosts {
  /** Number of concurrent proofs, on all hosts. */
  readonly capacity: number
  readonly slower?: ReadonlyArray<SlowHost> | undefined
}

/**
 * Returns the number of workers to plan with: those of the fast hosts, those of slow hosts that the backlog needs, and
 * the busy workers of the other slow hosts.
 *
 * @param backlog the blocks from the oldest one without a proof on
 * @param peersRate the blocks that all other provers can prove in a millisecond
 */
export const workersFor = ({ capacity, slower = [] }: ProvingHosts, backlog: number, peersRate: number): number => {
  const fast = slower.reduce((left, { workers }) => left - workers, capacity)
  const counted = ({ busy, pace, slowness, workers }: SlowHost): number => {
    const isNeeded = backlog >= slowness * fast + pace * peersRate
    // Work that it has begun must not keep a fast host idle.
    return isNeeded ? workers : Math.min(busy, workers)
  }
  return slower.reduce((sum, host) => sum + counted(host), fast)
}
