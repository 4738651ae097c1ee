/**
 * Reads from L1 what the audit of a transaction needs: the rules of that time, and the vault's balances.
 *
 * The view reads no deposits, so it lacks the vault's balances before an update. Most updates are paid in full, and
 * their credits show that. For any other, the state of the block before does not suffice: a deposit by the poster, or
 * by anyone, can be in the update's own block. So the check also reads the earlier events of that block.
 */
import { Array, Effect, Option } from "effect"
import type { L1Event, L1Position } from "../../../chains/l1/logs/Events.ts"
import { type L1, L1Unavailable } from "../../../chains/l1/L1.ts"
import { type RewardedTransaction, maxRecentEntries, type RollupState } from "../../../chains/l1/RollupState.ts"
import { fetchPayingRules } from "../../../chains/l1/upgrades/ActiveParameters.ts"
import { onlyStoredValues } from "../../../chains/l1/view/StateMismatches.ts"
import { available, type Books, booksWith, type Difference, lapse, reserve } from "../../../domain/contracts/Audit.ts"
import type { ProtocolParameters } from "../../../domain/contracts/ProtocolParameters.ts"
import { isKnownRevision } from "../../../domain/contracts/Revision.ts"
import type { ExpectedCredit } from "../../store/Store.ts"
import { auditDeed, type VaultFound } from "./TransactionAudit.ts"

type DeedCheck = (
  seen: RollupState,
  deed: RewardedTransaction,
  expected: ReadonlyArray<ExpectedCredit>
) => Effect.Effect<ReadonlyArray<Difference>, L1Unavailable>

/** Returns the vault's books with one L1 event applied. An event that moves no balance leaves them unchanged. */
const afterEvent = (books: Books, event: L1Event): Books => {
  switch (event._tag) {
    case "Funded":
      return { ...books, funded: books.funded + event.amount }
    case "Credited":
      return { ...books, credited: books.credited + event.amount }
    case "Reserved":
      return reserve(books, event.reserve, event.amount)
    case "Released":
      return reserve(books, event.reserve, -event.amount)
    case "Lapsed":
      return lapse(books, event.amount)
    case "PotShort":
      return { ...books, debts: books.debts + event.proverFees - event.pot }
    case "DebtPaid":
      return { ...books, debts: books.debts - event.amount }
    default:
      return books
  }
}

/**
 * Reads the vault's balances just before a transaction. Undefined if no provider has that state any more, or if the
 * block has too many logs.
 */
const readVaultBefore = Effect.fnUntraced(
  function*(
    l1: L1["Service"],
    { block, transaction }: L1Position
  ): Effect.fn.Return<VaultFound | undefined, L1Unavailable> {
    const events = yield* l1.events(block, block)
    if (l1.factsAt === undefined || events[0]?._tag === "LogsSkipped") return undefined
    const [earlier, later] = Array.splitWhere(events, ({ at }) => at.transaction === transaction)
    const parent = Option.getOrUndefined(yield* l1.block(block - 1))
    if (parent === undefined || later.length === 0) {
      return yield* new L1Unavailable({ operation: "eth_getLogs", reason: `block ${block} lacks ${transaction}` })
    }
    const { debts, vault } = yield* l1.factsAt(parent, onlyStoredValues)
    // An update adds expired shares to the reserve before it splits the pots.
    const lapsed = later.filter(({ _tag, at }) => _tag === "Lapsed" && at.transaction === transaction)
    const books = [...earlier, ...lapsed].reduce(afterEvent, booksWith({ credited: 0n, claimed: 0n, debts }, vault))
    const { protocolReserve, settlementFund = 0n } = books
    return { unallocated: available(books), protocolReserve, settlementFund }
  },
  Effect.catchIf(({ historyMissing }) => historyMissing === true, () => Effect.undefined)
)

/**
 * Makes the function that compares the credits of one of this node's transactions with the rules. It reports no
 * difference if the contracts' revision is unknown, or if L1 no longer shows the balances that the comparison needs.
 */
export const makeDeedCheck = (l1: L1["Service"], configured: ProtocolParameters): DeedCheck => {
  /** Cached balances, by L1 block and transaction. */
  const found = new Map<string, VaultFound | undefined>()

  const vaultBefore = Effect.fnUntraced(function*(
    at: L1Position
  ): Effect.fn.Return<VaultFound | undefined, L1Unavailable> {
    const key = `${at.blockHash} ${at.transaction}`
    if (found.has(key)) return found.get(key)
    const vault = yield* readVaultBefore(l1, at)
    if (vault === undefined) {
      const reason = `L1 does not show what the vault held in block ${at.block}`
      yield* Effect.logWarning(`the rewards of ${at.transaction} are not the full ones, and are not audited: ${reason}`)
    }
    found.set(key, vault)
    if (found.size > maxRecentEntries) found.delete(found.keys().next().value!)
    return vault
  })

  return Effect.fnUntraced(function*(seen, deed, expected) {
    const possible = yield* fetchPayingRules(l1, seen, configured, deed)
    // Credits by rules that this version lacks are no loss. `RevisionWatch.ts` asks for an update.
    if (!possible.every(({ revision }) => isKnownRevision(revision))) return []
    const auditWith = (vault?: VaultFound): ReadonlyArray<Difference> =>
      possible
        .map((rules) => auditDeed({ ...rules, account: l1.account, vault }, deed, expected))
        .reduce((fewest, each) => each.length <= fewest.length ? each : fewest)
    const differences = auditWith()
    if (differences.length === 0 || deed.update === null || deed.update.unallocated !== undefined) return differences
    const vault = yield* vaultBefore(deed.at)
    return vault === undefined ? [] : auditWith(vault)
  })
}
