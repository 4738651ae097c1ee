/**
 * Everything that a poster's next transactions follow from, as of one L1 block.
 */
import { Effect, Stream } from "effect"
import { explainDifference } from "../../domain/contracts/Audit.ts"
import { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import { L1, type L1Unavailable } from "../../chains/l1/L1.ts"
import { type Rollup, RollupView } from "../../chains/l1/RollupView.ts"
import { readAsOf } from "../../chains/l1/view/ReadAsOf.ts"
import { type HeadAndFees, PostingGetters } from "./PostingGetters.ts"
import { roundOf } from "../../chains/l1/view/Head.ts"
import { L1Account } from "../../chains/l1/account/L1Account.ts"

export interface PosterState extends HeadAndFees {
  /** The rollup as L1's logs show it. All other fields come from L1's state. */
  readonly seen: Rollup
  /** The account's next nonce, and its ether. */
  readonly nonce: number
  readonly balance: bigint
  readonly baseFee: bigint
}

/** Waits for a view that meets a condition. */
export const viewWhere = (holds: (seen: Rollup) => boolean): Effect.Effect<Rollup, never, RollupView> =>
  RollupView.use(({ changes }) => Stream.runHead(Stream.filter(changes, holds))).pipe(
    // The changes of the view have no end.
    Effect.flatMap((found) => Effect.orDie(Effect.fromOption(found)))
  )

/** Returns a key that changes with the signing round and with each L1 reorg. */
const versionOf = (seen: Rollup): string => `${roundOf(seen)} ${seen.reorganisations}`

/** Waits until other checkpoints or payments may be due than in a state. */
export const untilOutdated = ({ seen }: PosterState): Effect.Effect<void, never, RollupView> =>
  Effect.asVoid(viewWhere((now) => versionOf(now) !== versionOf(seen)))

export type StateServices = L1 | L1Account | PostingGetters | RollupView

/**
 * Reads the registry's head, the vault's totals, and the account's nonce and balance, all as of one L1 block. Fails if
 * the logs and the state disagree.
 */
export const readPosterState = Effect.fnUntraced(function*(): Effect.fn.Return<
  PosterState,
  L1StepFailed | L1Unavailable,
  StateServices
> {
  const l1 = yield* L1
  const account = yield* L1Account
  const getters = yield* PostingGetters
  const newest = yield* account.blockNumber
  const seen = yield* viewWhere(({ block }) => block.number >= newest)
  const [difference] = seen.differences
  if (difference !== undefined) {
    const reason = "its provider may have left out events, so it is not known what was paid: " +
      explainDifference(difference)
    return yield* new L1StepFailed({ step: "reading the payments to the vault", reason })
  }
  const { number } = seen.block
  const read = Effect.all([getters.stateAt(number), account.nonceAt(number), account.balanceAt(number)], {
    concurrency: 3
  })
  // With the nonce of the next block, or of another fork, a payment in that block would be made again.
  const [stored, nonce, balance] = yield* readAsOf(l1, seen.block, read)
  const { baseFee, hash } = yield* account.block(number)
  if (hash === seen.block.hash) return { ...stored, seen, nonce, balance, baseFee }
  return yield* new L1StepFailed({ step: "reading the registry's head", reason: `block ${number} was replaced` })
})
