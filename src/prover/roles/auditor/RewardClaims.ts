/**
 * Claims this node's credit when that is worth the gas, or when the operator asks for it.
 */
import { Context, Duration, Effect, Equal, Stream } from "effect"
import { ether } from "../../../domain/Ether.ts"
import { Claiming, claimWorth } from "../../../domain/settling/Claiming.ts"
import { L1 } from "../../../chains/l1/L1.ts"
import { runLoops } from "../../../platform/process/RoleFibers.ts"
import { Wakeup } from "../../../platform/time/Wakeup.ts"
import { type Failure, makeCatchAsObstacle } from "../outbox/OrObstacle.ts"
import { Outbox } from "../outbox/Outbox.ts"
import { makeGasAccountReader } from "./GasAccount.ts"
import { type Rollup, RollupView } from "../../../chains/l1/RollupView.ts"
import type { Fence } from "../../store/Fence.ts"

/** The operator's settings for claims. */
export interface AuditorOptions {
  /** The smallest amount to claim, in wei. */
  readonly claimAtLeast: bigint
  /** A credit must be at least this many times the gas cost of claiming it. */
  readonly claimGasShare: bigint
}

export const AuditorOptions = Context.Service<AuditorOptions>("lignum/AuditorOptions")

/** How often a claim that is due is offered again. The price of gas may have fallen. */
const claimInterval = Duration.seconds(2)

/** How often a claim is offered again that only a low balance calls for. Its gas may be too costly for days. */
const earlyClaimInterval = Duration.minutes(1)

/**
 * Creates `run`, the loop that claims credit when that is worth the gas, and `ask`, which requests a claim of any size.
 */
export const makeClaims = Effect.fnUntraced(function*(show: (claiming: Claiming) => Effect.Effect<void>) {
  const { claimAtLeast, claimGasShare } = yield* AuditorOptions
  const l1 = yield* L1
  const outbox = yield* Outbox
  const rollup = yield* RollupView
  const orObstacle = makeCatchAsObstacle("claim its credit")
  /** Whether the operator has asked for a claim that is not sent yet. */
  let isAsked = false
  const gasAccount = yield* makeGasAccountReader
  /**
   * The credit at the node's start. Unless the account is low, an early claim waits for a new credit, so that a start
   * costs no requests.
   */
  let creditedAtStart: bigint | undefined
  /**
   * Claims this node's credit if it is worth the gas or the operator asked for it, and returns the state of the claim.
   */
  const claim = Effect.fnUntraced(function*(seen: Rollup): Effect.fn.Return<Claiming, Failure, Fence> {
    const { block, own } = seen
    const claimable = own.credited - own.claimed
    if (claimable === 0n) isAsked = false
    creditedAtStart ??= own.credited
    const mayClaimEarly = claimable < claimAtLeast && own.credited !== creditedAtStart
    const needsBalance = claimable > 0n && (mayClaimEarly || gasAccount.isLow())
    const account = needsBalance ? yield* gasAccount.read(seen) : undefined
    const worth = isAsked ? null : claimWorth(claimable, { claimAtLeast, claimGasShare }, account)
    if (worth === undefined) return { _tag: "TooLittle", claimable, claimAtLeast }
    const subject = `the claim of ${ether(claimable)}`
    yield* outbox.enqueue({
      call: { kind: "claim", account: l1.account },
      key: `${l1.account} ${block.number}`,
      subject,
      block: null,
      worth,
      expiresAt: null,
      expected: []
    })
    isAsked = false
    return { _tag: "Drawing", claimable }
  }, (attempt) => orObstacle(attempt))

  let shown: Claiming = { _tag: "ReadingL1" }
  /** Makes one attempt to claim, and returns the maximum time until the next one. */
  const attemptClaim = Effect.gen(function*() {
    const seen = yield* rollup.present
    const state = yield* claim(seen)
    if (!Equal.equals(state, shown)) yield* show(state)
    shown = state
    // The settler leaves the outbox free only for a moment between two updates.
    if (state._tag === "Held" && state.hold._tag === "AnotherFirst") return Duration.seconds(1)
    if (state._tag === "TooLittle" && !gasAccount.isLow()) return Duration.infinity
    return isAsked || seen.own.credited - seen.own.claimed >= claimAtLeast ? claimInterval : earlyClaimInterval
  })

  const wakeup = new Wakeup()
  const credits = Stream.map(rollup.changes, ({ own }) => own.credited - own.claimed)
  const news = runLoops({
    "follow the credit": wakeup.follow(Stream.changes(credits)),
    "follow the account's balance": wakeup.follow(gasAccount.changes)
  })
  return {
    run: Effect.andThen(news, wakeup.loop(attemptClaim)),
    ask: Effect.andThen(Effect.sync(() => isAsked = true), wakeup.notify)
  }
})
