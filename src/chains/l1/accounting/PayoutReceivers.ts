/**
 * Finds who received a prover's payouts. The log of a claim does not contain the receiver, which is the payee of that
 * moment.
 *
 * So the claims and the changes of the payee are replayed in L1's order. The payee before them comes from an archive's
 * state, from the newest state if no change lies in between, or from the last earlier change. Otherwise it is unknown.
 *
 * Example: the logs have a claim in block 90, and a change in block 95. No change lies between the deployment and block
 * 90, so the prover itself received that claim, whatever the vault stores today.
 */
import { Effect } from "effect"
import { getAbiItem, type Log, pad, slice, toEventSelector } from "viem"
import { type Address, toAddress, zeroAddress } from "../../../domain/Hash.ts"
import type { BlockRange } from "../../../domain/outbox/EarningsQuorum.ts"
import { rewardVaultAbi } from "../contracts/abi.ts"
import { readOne, vaultGetters } from "../contracts/Getters.ts"
import type { History } from "../logs/Commands.ts"
import { findGenesis } from "../logs/LogRetention.ts"
import { topicsOf } from "../logs/EventDecoder.ts"
import type { Claimed } from "../logs/Events.ts"
import { readLogs } from "../logs/Filters.ts"
import { type AskEvents, collectEvents, hasAny, retryingPageReader, readNewest } from "../logs/Pages.ts"
import { latestBlock } from "../viem/Reading.ts"
import { requestOrUndefined } from "./Holdings.ts"

/** The receiver of each claim, by the claim's transaction. */
type Receivers = ReadonlyMap<string, Address | undefined>

const changeTopic = toEventSelector(getAbiItem({ abi: rewardVaultAbi, name: "PayoutChanged" }))

/**
 * The maximum number of requests for the last change before a claim. With ranges of 2,000 blocks, they cover nearly
 * half a year.
 */
const maxSearchRequests = 600

/** The logs are read on to L1's newest block if that adds at most this number of blocks, or the period's own length. */
const maxExtraBlocks = 50_000

/** Whether a log is the vault's `PayoutChanged` event. */
const isChange = ({ topics }: Log): boolean => topics[0] === changeTopic

/** Returns the payee that a `PayoutChanged` log sets. The vault stores the zero address for the prover itself. */
const payeeAfter = ({ topics }: Log, prover: Address): Address => {
  const named = toAddress(slice(topics[2]!, 12))
  return named === zeroAddress ? prover : named
}

/** Returns each claim's receiver, given the payee before the logs. */
const replay = (payeeBefore: Address | undefined, logs: ReadonlyArray<Log>, prover: Address): Receivers => {
  const receivers = new Map<string, Address | undefined>()
  let payee = payeeBefore
  for (const log of logs) {
    if (isChange(log)) payee = payeeAfter(log, prover)
    else receivers.set(log.transactionHash!, payee)
  }
  return receivers
}

/** Returns a function that gives a claim's receiver, or undefined if that is unknown. Call it in the claims' order. */
export const openPayoutReceivers = Effect.fnUntraced(function*(
  history: History,
  prover: Address,
  period: BlockRange
): Effect.fn.Return<(claim: Claimed) => Effect.Effect<Address | undefined>> {
  const { client, deployment, latest, registry } = history
  const fetchPayeeAt = (block: number): Effect.Effect<Address | undefined> =>
    requestOrUndefined("the payee", () => readOne(client, block, vaultGetters(deployment).payeeOf(prover)))
  const logsWith = (kinds: ReadonlyArray<`0x${string}`>): AskEvents<Log> => (from, to) =>
    readLogs(client, [{ address: [deployment.vault], topics: [[...kinds], pad(prover)] }], { from, to })
  const events = logsWith([changeTopic, ...topicsOf(["Claimed"])])
  const reader = retryingPageReader({ latest: latestBlock(client), events }, { patience: "20 seconds" })
  const fetchLogs = (range: BlockRange) => Effect.orElseSucceed(collectEvents(reader, range), () => undefined)
  // The newest state may be pruned while a long period is read.
  const newestPayee = yield* fetchPayeeAt(latest.number)

  const searchPayeeBefore = Effect.fnUntraced(function*(block: number): Effect.fn.Return<Address | undefined> {
    const search = { from: deployment.block, to: block - 1, mostRequests: maxSearchRequests, isEnough: hasAny }
    const { events: changes, from } = yield* readNewest(logsWith([changeTopic]), { ...search, widest: Infinity })
    if (changes.length > 0) return payeeAfter(changes.at(-1)!, prover)
    if (from > deployment.block) return undefined
    // Some providers answer with no logs for blocks that they have pruned.
    const genesis = yield* Effect.orElseSucceed(findGenesis(registry, latest.number), () => undefined)
    return genesis && prover
  })

  /** Finds the receivers of all of the period's claims from a block on, without an old state. */
  const fromLogsAlone = Effect.fnUntraced(function*(from: number): Effect.fn.Return<Receivers> {
    const reachesNewest = latest.number - period.to <= Math.max(period.to - period.from, maxExtraBlocks)
    const logs = yield* fetchLogs({ from, to: reachesNewest ? latest.number : period.to })
    if (logs === undefined) return new Map()
    const isUnchanged = reachesNewest && !logs.some(isChange)
    return replay((isUnchanged ? newestPayee : undefined) ?? (yield* searchPayeeBefore(from)), logs, prover)
  })

  let rest: Receivers | undefined
  return Effect.fnUntraced(function*({ at: { block, transaction } }: Claimed) {
    const payeeBefore = rest === undefined ? yield* fetchPayeeAt(block - 1) : undefined
    if (payeeBefore !== undefined) {
      return replay(payeeBefore, (yield* fetchLogs({ from: block, to: block })) ?? [], prover).get(transaction)
    }
    rest ??= yield* fromLogsAlone(block)
    return rest.get(transaction)
  })
})
