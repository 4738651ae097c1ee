/**
 * Finds who was to settle an update that L1 has accepted, and until when (ST-12). The contracts keep no settled run's
 * booking, so the facts come from the logs before the update.
 */
import { Effect } from "effect"
import { endOfRun } from "../../../domain/contracts/Bookings.ts"
import { type Lead, leadAt } from "../../../domain/contracts/Lead.ts"
import { rulesOf } from "../../../domain/contracts/MarketRules.ts"
import type { ProtocolParameters } from "../../../domain/contracts/ProtocolParameters.ts"
import { withL1Client } from "../L1Client.ts"
import { openHistory } from "../logs/Commands.ts"
import type { EventKind, L1Event, StateUpdated } from "../logs/Events.ts"
import { filtersOfKinds } from "../logs/Filters.ts"
import { readNewest } from "../logs/Pages.ts"
import { makeActiveContractTracker } from "../upgrades/ActiveContract.ts"
import { ask } from "../viem/Clients.ts"
import type { RollupContracts } from "./Registration.ts"

type Events = ReadonlyArray<L1Event>

const leadEventKinds: ReadonlyArray<EventKind> = [
  "CheckpointRegistered",
  "CheckpointsReverted",
  "StateUpdated",
  "SuccessorInstalled",
  "RunBooked",
  "ProverRegistered",
  "ProverLeft"
]

const maxLogRequests = 20

/** Whether the events reach back to the booking of the update's run, and to the checkpoints before its blocks. */
const reachesBack = (events: Events, { from }: StateUpdated, lastBlock: number): boolean =>
  events.some((event) => event._tag === "RunBooked" && event.booking.lastBlock <= lastBlock) &&
  events.some((event) => event._tag === "CheckpointRegistered" && event.checkpoint.number <= from.number)

/**
 * Returns the lead that an update's run had when it began. Undefined if the run had no leader.
 *
 * @param events L1's events up to the update's block, oldest first
 */
export const leadBefore = (parameters: ProtocolParameters, events: Events, update: StateUpdated): Lead | undefined => {
  const before = events.slice(0, events.findIndex(({ at }) => at.transaction === update.at.transaction))
  const tip = update.from.number
  const lastBlock = endOfRun(tip + 1, rulesOf(parameters).updateBlocks)
  const lastIndexOf = (kind: EventKind): number => before.findLastIndex(({ _tag }) => _tag === kind)
  const lastTimeOf = (kind: EventKind): bigint => before[lastIndexOf(kind)]?.at.timestamp ?? 0n
  // An upgrade ends all bookings, and a revert all checkpoints beyond the tip.
  const booking = before.slice(lastIndexOf("SuccessorInstalled") + 1).filter((event) => event._tag === "RunBooked")
    .find(({ booking }) => booking.lastBlock === lastBlock)?.booking
  const registeredAt = before.slice(lastIndexOf("CheckpointsReverted") + 1)
    .find((event) => event._tag === "CheckpointRegistered" && event.checkpoint.number > tip)?.at.timestamp
  if (booking === undefined || registeredAt === undefined) return undefined

  const moves = before.filter((event) => event._tag === "ProverLeft" || event._tag === "ProverRegistered")
  const order = [booking.leader, ...booking.deputy === null ? [] : [booking.deputy]]
    .filter((each) => moves.findLast(({ prover }) => prover === each)?._tag !== "ProverLeft")
  const installedAt = lastTimeOf("SuccessorInstalled")
  const since = registeredAt > installedAt ? registeredAt : installedAt
  const facts = { tip, since, updatedAt: lastTimeOf("StateUpdated"), inFallback: false }
  const lead = leadAt(parameters, { ...facts, assignment: { order, among: 0 }, bookings: [booking] }, since)
  return lead?.leader === undefined ? undefined : lead
}

/**
 * Finds the lead of an update's run. Returns undefined if the run had no leader, and "unknown" if leaders rotate
 * without bookings, or if the providers do not return the logs back to the booking.
 */
export const findLead = Effect.fnUntraced(
  function*({ deployment }: RollupContracts, parameters: ProtocolParameters, update: StateUpdated) {
    const { leadTime, rotates, updateBlocks } = rulesOf(parameters)
    if (!leadTime) return undefined
    if (rotates) return "unknown" as const
    const { client, filtered } = yield* openHistory(deployment)
    const office = makeActiveContractTracker(client, deployment, ask)
    yield* office.present
    const filters = filtersOfKinds([deployment.registry, deployment.provers, ...office.known], leadEventKinds)
    const isEnough = (events: Events): boolean => {
      return reachesBack(events, update, endOfRun(update.from.number + 1, updateBlocks))
    }
    const search = { from: deployment.block, to: update.at.block, mostRequests: maxLogRequests, isEnough }
    const { events, from } = yield* readNewest((from, to) => filtered(client, filters, { from, to }), search)
    return from <= deployment.block || isEnough(events) ? leadBefore(parameters, events, update) : "unknown" as const
  },
  (find, contracts) => withL1Client(find, contracts)
)
