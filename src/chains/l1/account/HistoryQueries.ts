/**
 * Answers single questions about the rollup's history on L1, for any machine with its addresses. It fails if the
 * providers no longer have the logs, because an answer without them would look complete.
 */
import { Effect, Stream } from "effect"
import type { PublicClient } from "viem"
import { readOne, stateUpdateGetters } from "../contracts/Getters.ts"
import type { CheckpointRegistered, EventKind, L1Event, StateUpdated, UpdatedInTurn } from "../logs/Events.ts"
import type { ReadEvents } from "../L1.ts"
import { withL1Client } from "../L1Client.ts"
import { commandRetries, explainFailure, firstBlockSince, openHistory, requireAllLogs } from "../logs/Commands.ts"
import { filtersOfKinds } from "../logs/Filters.ts"
import { readNewest } from "../logs/Pages.ts"
import { tallyBefore } from "../logs/ScanStart.ts"
import { logsIncomplete, verifiedPages, makePageSources } from "../logs/VerifiedPages.ts"
import { makeActiveContractTracker } from "../upgrades/ActiveContract.ts"
import { ask } from "../viem/Clients.ts"
import { latestBlock } from "../viem/Reading.ts"
import type { RollupContracts } from "./Registration.ts"

/** Fails unless the providers have all logs since the deployment. */
export const checkHistory = Effect.fnUntraced(function*({ deployment }: RollupContracts) {
  yield* requireAllLogs(yield* openHistory(deployment), "the rollup's history")
}, withL1Client)

/** The update that settled a block, with its related events. */
export interface UpdateOnL1 {
  readonly update: StateUpdated
  /** The checkpoint that continues its last block (ST-2). */
  readonly checkpoint: CheckpointRegistered | undefined
  /** Absent if it was submitted in the race. */
  readonly turn: UpdatedInTurn | undefined
}

/** Finds the update that settled an L2 block among the events, with its checkpoint and turn. Undefined if none did. */
const updateAmong = (events: ReadonlyArray<L1Event>, block: number): UpdateOnL1 | undefined => {
  const update = events.filter((event) => event._tag === "StateUpdated")
    .find(({ from, to }) => from.number < block && block <= to.number)
  return update && {
    update,
    checkpoint: events.filter((event) => event._tag === "CheckpointRegistered")
      .find(({ checkpoint }) => checkpoint.id === update.continuedBy),
    turn: events.filter((event) => event._tag === "UpdatedInTurn")
      .find(({ at }) => at.transaction === update.at.transaction)
  }
}

/** The maximum time by which L1's clock may be behind the ledger's, in seconds. */
const clockSkew = 60n

/** The maximum number of requests for a checkpoint that is older than `clockSkew` allows. */
const maxCheckpointRequests = 2

const updateEventKinds: ReadonlyArray<EventKind> = ["CheckpointRegistered", "UpdatedInTurn", "StateUpdated", "Resumed"]

/**
 * Finds the update that settled a block. Returns undefined if L1 has none: not yet, or because it has resumed past it.
 *
 * @param madeAt the time of the block, in seconds since 1970
 */
export const findUpdate = Effect.fnUntraced(
  function*({ deployment }: RollupContracts, block: number, madeAt: bigint) {
    const history = yield* openHistory(deployment)
    const { client, filtered, latest, sources } = history
    const deployedAt = deployment.block
    const office = makeActiveContractTracker(client, deployment, ask)
    const getters = stateUpdateGetters(yield* office.present)
    const tip = yield* ask("StateUpdate.tip", () => readOne(client, latest.number, getters.tip))
    if (block > tip.number) return undefined
    const first = Math.min(
      (yield* firstBlockSince(history, madeAt - clockSkew, deployedAt)) ?? deployedAt,
      latest.number
    )

    const eventsIn = (source: PublicClient): ReadEvents => (from, to, kinds = updateEventKinds) =>
      filtered(source, filtersOfKinds([deployment.registry, ...office.known], kinds), { from, to })
    const pages = verifiedPages({
      witnesses: makePageSources(latestBlock(client), sources, eventsIn),
      provesSettlements: true,
      account: undefined,
      opening: (source) =>
        tallyBefore({ deployedAt, events: eventsIn(source) }, { block: first, latest: latest.number }).pipe(
          Effect.map((tally) => ({ from: first, tally }))
        ),
      to: latest.number,
      storedAt: (number) => Effect.succeed(number === latest.number ? { tip } : {}),
      retries: commandRetries
    })
    const isPast = (event: L1Event): boolean => {
      return (event._tag === "StateUpdated" || event._tag === "Resumed") && event.to.number >= block
    }
    const search = Effect.gen(function*() {
      const read = yield* Stream.runCollect(Stream.takeUntil(pages, ({ events }) => events.some(isPast)))
      const seen = read.flatMap(({ events }) => events)
      const found = updateAmong(seen, block)
      if (found !== undefined && found.checkpoint === undefined) {
        // The ledger's clock is ahead of L1's, so the checkpoint seems older than its block.
        const isEnough = (events: ReadonlyArray<L1Event>): boolean =>
          !!updateAmong([...events, ...seen], block)!.checkpoint
        const earlier = yield* readNewest(
          (from, to) => eventsIn(client)(from, to, ["CheckpointRegistered"]),
          { from: deployedAt, to: first - 1, mostRequests: maxCheckpointRequests, isEnough }
        )
        return updateAmong([...earlier.events, ...seen], block)
      }
      const isKnown = found !== undefined || read[0]?.before.tip !== undefined || seen.find(isPast)?._tag === "Resumed"
      return isKnown ? found : yield* logsIncomplete(`it shows no update of block ${block}, which L1 has settled`)
    })
    return yield* Effect.catch(search, explainFailure(history, first, `how block ${block} was settled`))
  },
  (find, contracts) => withL1Client(find, contracts)
)
