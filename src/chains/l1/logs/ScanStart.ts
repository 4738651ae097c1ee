/**
 * Finds where a check for missing logs can begin, if no provider keeps the state before the first block of interest.
 */
import { Effect } from "effect"
import type { L1Event } from "./Events.ts"
import type { ReadEvents } from "../L1.ts"
import { findGenesis, type LogSource } from "./LogRetention.ts"
import { type AskEvents, hasAny, readNewest } from "./Pages.ts"
import type { ScanStart } from "./VerifiedPages.ts"
import type { ContractTotals } from "./Completeness.ts"

/**
 * The maximum number of requests of a search. It covers two days if the provider accepts ranges of 2,000 blocks. If it
 * finds nothing, the first events stay unchecked.
 */
const maxSearchRequests = 8

/** Searches backwards for the newest event before `block`. `isNone` is true if there is none back to `oldest`. */
const searchBefore = (ask: AskEvents<L1Event>, oldest: number, block: number) =>
  Effect.map(
    readNewest(ask, { from: oldest, to: block - 1, mostRequests: maxSearchRequests, isEnough: hasAny }),
    ({ events, from }) => {
      return { newest: events.at(-1), isNone: events.length === 0 && from <= oldest }
    }
  )

/**
 * Finds the L2 block at which the last settlement before an L1 block has ended. If the provider omits that settlement,
 * the next one reveals a gap.
 */
export const tipBefore = Effect.fnUntraced(function*(events: ReadEvents, oldest: number, block: number) {
  const { isNone, newest } = yield* searchBefore(
    (from, to) => events(from, to, ["StateUpdated", "Resumed"]),
    oldest,
    block
  )
  return { isNone, tip: newest?._tag === "StateUpdated" || newest?._tag === "Resumed" ? newest.to : undefined }
})

/**
 * Returns the contracts' totals at their deployment. They are unknown unless the providers return the deployment's
 * logs, and so have all later ones.
 */
const atDeployment = (source: LogSource, latest: number): Effect.Effect<ContractTotals> =>
  Effect.map(Effect.orElseSucceed(findGenesis(source, latest), () => undefined), (genesis) => {
    const checkpoint = genesis?.event.checkpoint
    return checkpoint ? { tip: { number: checkpoint.number, hash: checkpoint.blockHash }, credit: 0n } : {}
  })

interface Search {
  /** The first L1 block of interest. */
  readonly block: number
  readonly latest: number
}

/**
 * Finds the last settled block before an L1 block, or returns the totals at the deployment if nothing was settled
 * before. `tip` is undefined if the search shows neither.
 */
export const tallyBefore = (source: LogSource, { block, latest }: Search): Effect.Effect<ContractTotals> =>
  Effect.flatMap(tipBefore(source.events, source.deployedAt, block), ({ isNone, tip }) => {
    return isNone ? atDeployment(source, latest) : Effect.succeed({ tip })
  })

/**
 * Finds where to start checking an account's credits: at its last claim before an L1 block, after which it had no
 * credit, or at the deployment if it never claimed. If the search shows neither, it starts at that block, with an
 * unknown credit.
 */
export const openingAtClaim = Effect.fnUntraced(function*(
  source: LogSource,
  claims: AskEvents<L1Event>,
  { block, latest }: Search
): Effect.fn.Return<ScanStart> {
  const { isNone, newest } = yield* searchBefore(claims, source.deployedAt, block)
  const { credit } = isNone ? yield* atDeployment(source, latest) : { credit: undefined }
  return credit === undefined
    ? { from: newest?.at.block ?? block, tally: {} }
    : { from: source.deployedAt, tally: { credit } }
})
