/**
 * Reasons why a worker is idle (ND-5).
 */
import { Schema } from "effect"
import { BlockNumber } from "../Amount.ts"
import { type Decision, explain, Reason } from "./Strategy.ts"
import { blockUnit, rangeText, type Unit } from "../BatchWords.ts"

export const Idle = Schema.TaggedUnion({
  /** No host proves for this operator at the moment. */
  NoHost: {},
  /** Every host is about to stop and accepts no more jobs. */
  HostsStopping: {},
  /** The idle hosts are much slower than the operator's others, which keep up. */
  SlowHosts: {},
  /** Every block has a proof or is being proven here. */
  NothingWaits: {},
  /**
   * The planner skips all open atoms. `reason` is that of the first one, which covers the blocks after `from` up to
   * `to`.
   */
  PassedOver: { from: BlockNumber, to: BlockNumber, reason: Reason, others: Schema.Int }
})
export type Idle = typeof Idle.Type

/**
 * Returns why a worker is idle, from the atoms that the planner skips.
 *
 * @param passed the atoms that the planner skips, the most urgent first
 */
export const idleBeside = ([first, ...others]: ReadonlyArray<Decision>): Idle =>
  first === undefined
    ? { _tag: "NothingWaits" }
    : {
      _tag: "PassedOver",
      from: BlockNumber.make(first.atom.from),
      to: BlockNumber.make(first.atom.to),
      reason: first.reason,
      others: others.length
    }

/**
 * Says in a phrase why a worker is idle.
 *
 * @param waiting the jobs that no host has begun
 */
export const explainIdle = (idle: Idle, waiting = 0, unit: Unit = blockUnit): string => {
  switch (idle._tag) {
    case "NoHost":
      return "no host proves at the moment"
    case "HostsStopping":
      return "every host is about to stop"
    case "SlowHosts":
      return "slow hosts get work only while the faster ones cannot keep up"
    case "NothingWaits":
      if (waiting === 0) return `no ${unit.one} waits for a proof`
      return "jobs wait, but each host pauses after a failure, cannot do them, or leaves them to a faster one"
    case "PassedOver":
      return `${rangeText(idle, unit)}: ${explain(idle.reason, unit)}` +
        (idle.others === 0 ? "" : `; ${idle.others} more are skipped`)
  }
}
