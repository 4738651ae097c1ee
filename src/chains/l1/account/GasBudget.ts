/**
 * The budget of an account that sends without a node's database: what its transactions of the last
 * day count, by the rules of `domain/outbox/Budget.ts`.
 */
import { Clock, Effect, FileSystem, Schema } from "effect"
import { Address } from "../../../domain/Hash.ts"
import { countedCost, day } from "../../../domain/outbox/Budget.ts"
import { readConfigurationFile, writeJson } from "../../../platform/config/ConfigurationFile.ts"
import { L1StepFailed } from "./AccountSteps.ts"

const Amount = Schema.BigIntFromString.check(Schema.isGreaterThanOrEqualToBigInt(0n))

const Entry = Schema.Struct({
  account: Address,
  nonce: Schema.Int,
  /** The highest possible cost of anything that was signed with the nonce, in wei. */
  worst: Amount,
  /** What counts: the worst cost, until a receipt shows less. */
  cost: Amount,
  /** The limit under which it was paid, if that limit follows the rollup's terms. */
  limit: Schema.optionalKey(Amount),
  /** Milliseconds since 1970. */
  at: Schema.Int
})
type Entry = typeof Entry.Type

const SpendingsFile = Schema.Struct({ spendings: Schema.Array(Entry) })

/** A nonce of an account. */
export type Slot = Pick<Entry, "account" | "nonce">

export interface GasBudget {
  /** The maximum wei that gas may cost in 24 hours. */
  readonly daily: bigint
  readonly read: Effect.Effect<ReadonlyArray<Entry>, L1StepFailed>
  readonly write: (entries: ReadonlyArray<Entry>) => Effect.Effect<void, L1StepFailed>
}

/** Creates a gas budget that is lost when the process ends. */
export const budgetInMemory = (daily: bigint): GasBudget => {
  let kept: ReadonlyArray<Entry> = []
  return { daily, read: Effect.sync(() => kept), write: (entries) => Effect.sync(() => void (kept = entries)) }
}

/**
 * Opens a gas budget that is stored in a file, and so survives restarts. Programs that share the file must hold the
 * account's lock.
 */
export const budgetInFile = Effect.fnUntraced(function*(daily: bigint, path: string) {
  const fs = yield* FileSystem.FileSystem
  const onDisk = <A>(work: Effect.Effect<A, Error, FileSystem.FileSystem>) =>
    work.pipe(
      Effect.provideService(FileSystem.FileSystem, fs),
      Effect.mapError(({ message }) => {
        const reason = `${message}. Repair ${path}, or delete it to forget the last day's costs`
        return new L1StepFailed({ step: "counting gas against the daily budget", reason })
      })
    )
  const read = Effect.gen(function*() {
    return (yield* fs.exists(path)) ? (yield* readConfigurationFile(SpendingsFile, path)).spendings : []
  })
  return {
    daily,
    read: onDisk(read),
    write: (spendings) => onDisk(writeJson(path, Schema.encodeSync(SpendingsFile)({ spendings })))
  } satisfies GasBudget as GasBudget
})

/** Returns a predicate for the budget entry that has the slot's account and nonce. */
const isIn = (slot: Slot) => ({ account, nonce }: Entry) => account === slot.account && nonce === slot.nonce

/**
 * Returns the recorded costs of the account's other nonces. This nonce is left out, because L1 includes only one
 * transaction with it.
 */
export const readOtherSpendings = (
  budget: GasBudget | undefined,
  slot: Slot
): Effect.Effect<ReadonlyArray<Entry>, L1StepFailed> =>
  budget === undefined
    ? Effect.succeed([])
    : Effect.map(
      budget.read,
      (entries) => entries.filter((entry) => entry.account === slot.account && !isIn(slot)(entry))
    )

/** Replaces a nonce's entry in the budget, and drops the entries that are older than a day. */
const updateEntry = Effect.fnUntraced(
  function*(budget: GasBudget, slot: Slot, count: (worst: bigint) => Pick<Entry, "cost" | "limit" | "worst">) {
    const at = yield* Clock.currentTimeMillis
    const entries = (yield* budget.read).filter((entry) => Math.abs(at - entry.at) < day)
    const entry = { ...slot, ...count(entries.find(isIn(slot))?.worst ?? 0n), at }
    yield* budget.write([...entries.filter((other) => !isIn(slot)(other)), entry])
  }
)

/** Counts a transaction at its worst cost, before it is sent. */
export const countSigned = (
  budget: GasBudget,
  slot: Slot,
  cost: bigint,
  limit?: bigint
): Effect.Effect<void, L1StepFailed> =>
  updateEntry(budget, slot, (before) => {
    const worst = cost > before ? cost : before
    return { worst, cost: worst, ...limit !== undefined && { limit } }
  })

/** Counts a transaction by its receipt. */
export const countPaid = (budget: GasBudget, slot: Slot, paid: bigint): Effect.Effect<void, L1StepFailed> =>
  updateEntry(budget, slot, (worst) => ({ worst, cost: countedCost("done", paid, worst) }))
