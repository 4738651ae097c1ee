/**
 * Flags on L1 that the price of proving is too low, according to the operator's policy (FM-3). It flags once per epoch
 * of the signal and never twice (ND-3).
 *
 * Known limit: a node that gives up the pending transaction of a flag sends no other flag in that voting period.
 */
import { Effect, Option, Result } from "effect"
import type { Header } from "../../../domain/Block.ts"
import {
  type Flagging,
  type FlagPolicy,
  lateFlagIn,
  type LowMargin,
  petitionIn,
  wantsFlag
} from "../../../domain/fees/FlagPolicy.ts"
import { idleSince } from "../../../domain/settling/Settling.ts"
import { L1 } from "../../../chains/l1/L1.ts"
import { RollupView } from "../../../chains/l1/RollupView.ts"
import type { Alarms } from "../../../platform/telemetry/Alarms.ts"
import { Store } from "../../store/Store.ts"
import { makeCatchAsObstacle } from "../outbox/OrObstacle.ts"
import { Outbox } from "../outbox/Outbox.ts"
import { shortAmount } from "../../../domain/Ether.ts"
import type { Fence } from "../../store/Fence.ts"

/** The operator's flagging policy. */
export interface FlagOptions extends FlagPolicy {
  /** The maximum gas cost of a flag, in wei. Without it, only the stop-loss limits the cost. */
  readonly maxCost?: bigint
}

/**
 * Makes the step that the fee controller repeats. It offers a flag to the outbox if the policy and the signal both
 * demand one, and returns the state of flagging.
 *
 * The signal's address and epoch identify a flag. So despite crashes and parallel copies of the role, this node has at
 * most one pending flag per epoch, and sends none after one was counted. If L1 drops a flag in a reorganisation, the
 * same transaction is sent again while its epoch lasts.
 *
 * @param signalIdle the idle time from which L1 counts flags, in seconds (FM-7)
 */
export const makeFlagger = Effect.fnUntraced(function*(options: FlagOptions, signalIdle: number) {
  const l1 = yield* L1
  const store = yield* Store
  const outbox = yield* Outbox
  const rollup = yield* RollupView
  // The step runs with every block of the rollup, and providers count requests.
  const signal = rollup.onceABlock(l1.signal)

  const terms = { block: null, worth: options.maxCost ?? null, expiresAt: null, expected: [] }
  const orObstacle = makeCatchAsObstacle("vote for a higher price")
  const petition = Effect.fnUntraced(function*(round: bigint) {
    const key = `${l1.feeSignal}/petition/${round}`
    if (Option.isSome(yield* store.outgoing("flag", key))) return
    const subject = `the petition of round ${round}`
    yield* outbox.enqueue({ ...terms, call: { kind: "flag", petition: true }, key, subject })
    yield* Effect.logInfo("petitioning for a higher price: other provers settle on time, so L1 counts no price votes")
  })

  /** Since when the policy has wanted a flag, in L1's time, which may differ from the headers'. */
  let wantedSince: bigint | undefined
  const checkAndVote = Effect.fnUntraced(function*(low: LowMargin | undefined, header: Header) {
    // 1. Does the operator's policy want a flag?
    const wanted = wantsFlag(low, options)
    if (Result.isFailure(wanted)) {
      wantedSince = undefined
      return wanted.failure
    }

    // 2. Was a flag sent in this epoch that L1 has not counted?
    const signalState = yield* signal
    const key = `${l1.feeSignal}/${signalState.epoch}`
    const sent = yield* store.outgoing("flag", key)
    if (Option.isSome(sent) && !signalState.flagged) {
      return { _tag: "FlagSent", epoch: signalState.epoch, again: sent.value.state !== "pending" } satisfies Flagging
    }

    // 3. Would the signal count a flag now?
    const { beyond, block, updatedAt } = yield* rollup.present
    wantedSince ??= block.timestamp
    const clock = { signalIdle, now: block.timestamp, idleSince: idleSince({ open: beyond, updatedAt }) }
    const epoch = lateFlagIn(signalState, { ...clock, header }, options)
    if (Result.isFailure(epoch)) {
      const round = petitionIn(signalState, epoch.failure, { updatedAt, wantedSince })
      if (round !== undefined) yield* petition(round)
      return epoch.failure
    }
    const subject = `the price vote of period ${epoch.success}`
    yield* outbox.enqueue({ ...terms, call: { kind: "flag" }, key, subject })
    yield* Effect.logInfo(
      `voting for a higher price in period ${epoch.success}: the price leaves a margin of ${
        shortAmount(wanted.success.margin)
      } per prover gas, below ${shortAmount(options.minMargin)}`
    )
    return { _tag: "FlagSent", epoch: epoch.success, again: false } satisfies Flagging
  })

  return (low: LowMargin | undefined, newest: Header): Effect.Effect<Flagging, never, Alarms | Fence> =>
    orObstacle(checkAndVote(low, newest))
})
