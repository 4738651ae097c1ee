/**
 * Turns a prover's events into entries of its statement, with the gas of their transactions.
 */
import { Effect } from "effect"
import { pad } from "viem"
import type { Address } from "../../../domain/Hash.ts"
import type { BlockRange } from "../../../domain/outbox/EarningsQuorum.ts"
import { nothing, type StatementEntry } from "../../../domain/Statement.ts"
import { proverGetters, readAt, readEach, vaultGetters } from "../contracts/Getters.ts"
import { topicsOf } from "../logs/EventDecoder.ts"
import type { EventKind, L1Event } from "../logs/Events.ts"
import type { History } from "../logs/Commands.ts"
import { filtersFor, type LogFilter } from "../logs/Filters.ts"
import { makeActiveContractTracker } from "../upgrades/ActiveContract.ts"
import { ask } from "../viem/Clients.ts"
import type { EventSelection } from "./AccountPages.ts"
import type { Gaps } from "./Gaps.ts"
import { accountsOf, requestOrUndefined, type Owner } from "./Holdings.ts"
import { openPayoutReceivers } from "./PayoutReceivers.ts"
import { countLacking, readPayments } from "./Receipts.ts"
import { bondEntry, gasEntry } from "./Unlogged.ts"

type Entries = ReadonlyArray<StatementEntry>

/** Returns an event's timestamp, L1 block and transaction hash, as the fields of a statement entry. */
const positionOf = ({ at }: L1Event) => ({ time: at.timestamp, l1Block: at.block, transaction: at.transaction })

/**
 * Whether an event is about the prover, or the account that votes for it. Only the vault's state says whose a debt is.
 */
const isOwnEvent = ({ payer, prover }: Owner) => (event: L1Event): boolean => {
  if (event._tag === "Flagged") return event.prover === payer
  if (event._tag === "RunBooked") return event.booking.leader === prover
  if ("prover" in event) return event.prover === prover
  return !("account" in event) || event.account === prover
}

/**
 * Selects the owner's events with two filters, because each filter costs a request for every page.
 *
 * The frequent events have the account in their second topic. The others are so rare, and so costly to cause, that
 * those of all provers are read. In a crowded block, paid debts are read apart from their credits.
 */
const selectEvents = ({ deployment }: History, owner: Owner, stateUpdates: Iterable<Address>): EventSelection => {
  const { feeSignal, provers, vault } = deployment
  const known = [...stateUpdates]
  const accounts = accountsOf(owner).map((each) => pad(each))
  const rare = topicsOf(["Claimed", "PotShort", "ProverRegistered", "ProverLeft", "BondReturned", "RunBooked"])
  const filtersWith = (...groups: ReadonlyArray<ReadonlyArray<EventKind>>): ReadonlyArray<LogFilter> => [
    ...groups.flatMap((kinds) => filtersFor([vault, feeSignal], [topicsOf(kinds), null, accounts])),
    ...filtersFor([vault, provers, ...known], [rare])
  ]
  return {
    filters: filtersWith(["Credited", "DebtPaid", "Flagged"]),
    splitFilters: filtersWith(["Credited", "Flagged"], ["DebtPaid"]),
    isWanted: isOwnEvent(owner)
  }
}

/** Returns the log filters of an owner's statement, and a function that turns their events into entries. */
export const openLoggedEntries = Effect.fnUntraced(
  function*(history: History, owner: Owner, period: BlockRange, gaps: Gaps) {
    const { client, deployment } = history
    const { prover } = owner
    const accounts = accountsOf(owner)
    const vault = vaultGetters(deployment)
    const office = makeActiveContractTracker(client, deployment, ask)
    yield* office.present
    const terms = yield* requestOrUndefined("the bond and the shares", () => {
      return readAt(client, "latest", { bond: proverGetters(deployment).bond, debtShare: vault.debtShare })
    })
    if (terms === undefined) gaps.note("bonds and debts: the provider does not give the contracts' terms")
    const { bond = 0n, debtShare = 0n } = terms ?? {}

    const receiverOf = yield* openPayoutReceivers(history, prover, period)

    const withoutForeignDebts = Effect.fnUntraced(function*(events: ReadonlyArray<L1Event>) {
      const blocks = events.flatMap((event) => event._tag === "PotShort" ? [event.block] : [])
      if (blocks.length === 0) return events
      const creditors = yield* requestOrUndefined(
        "the vault's creditors",
        () => readEach(client, "latest", blocks.map(vault.creditorOf))
      )
      if (creditors === undefined) gaps.note("some debts: the provider does not say whose they are")
      const own = new Set(blocks.filter((_, index) => creditors?.[index]?.to === prover))
      return events.filter((event) => event._tag !== "PotShort" || own.has(event.block))
    })

    const entriesOf = (event: L1Event, payees: ReadonlyMap<L1Event, Address | undefined>): Entries => {
      const position = positionOf(event)
      const debt = (kind: string, block: number, fees: bigint): Entries => {
        return [{ ...position, type: "debt", kind, block, change: { ...nothing, owed: fees * debtShare / 10_000n } }]
      }
      switch (event._tag) {
        case "Credited":
          return [{
            ...position,
            type: "credit",
            kind: event.kind,
            block: event.block,
            ...event.blocks !== undefined && { blocks: event.blocks },
            change: { ...nothing, vault: event.amount }
          }]
        case "PotShort":
          return debt("recorded", event.block, event.proverFees - event.pot)
            .map((entry) => ({ ...entry, ...event.blocks !== undefined && { blocks: event.blocks } }))
        case "DebtPaid":
          return debt("paid", event.block, -event.amount)
        case "Claimed": {
          const address = payees.get(event)
          if (address === undefined) {
            gaps.note(
              "the receiver of some payouts: the provider has neither the state nor the older logs that name it"
            )
            return [{
              ...position,
              type: "payout",
              kind: "to an unknown address",
              change: { ...nothing, vault: -event.amount }
            }]
          }
          const isOwn = accounts.includes(address)
          const change = { ...nothing, vault: -event.amount, account: isOwn ? event.amount : 0n }
          return [{
            ...position,
            type: "payout",
            kind: isOwn ? "to the account" : "to another address",
            address,
            change
          }]
        }
        case "ProverRegistered":
          return [bondEntry(position, bond)]
        case "BondReturned":
          return [bondEntry(position, -event.amount)]
        default:
          return []
      }
    }

    const read = Effect.fnUntraced(function*(all: ReadonlyArray<L1Event>) {
      const events = (yield* withoutForeignDebts(all)).filter(({ _tag }) => _tag !== "LogsSkipped")
      const payees = new Map<L1Event, Address | undefined>()
      for (const event of events) if (event._tag === "Claimed") payees.set(event, yield* receiverOf(event))
      const transactions = Map.groupBy(events, ({ at }) => at.transaction)
      const payments = yield* readPayments(history, transactions.keys())
      const entries: Entries = [...transactions].flatMap(([hash, ofTransaction]) => {
        const payment = payments.get(hash)
        const gas = payment && accounts.includes(payment.sender)
          ? [gasEntry(positionOf(ofTransaction[0]!), payment)]
          : []
        return gas.concat(ofTransaction.flatMap((event) => entriesOf(event, payees)))
      })
      return { entries, lackingReceipts: countLacking(payments) }
    })

    return { selection: selectEvents(history, owner, office.known), read }
  }
)
